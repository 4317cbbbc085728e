// Marks on rare paths. A swarm of simulations proves little about code that it never reached, so
// each path that matters and is seldom taken is marked here, counted in the world, and the swarm's
// report says which were never hit.
//
// To add one: a line below, and `world.mark(Mark::k...)` on the path. The area says which swarms
// can be expected to get there.
#pragma once

#include "base/prelude.h"

namespace distkv::world {

#define DISTKV_MARK_LIST(X)                                                                       \
    X(kHlcWaitedForCeiling, kClocks, "a stamp had to wait until its ceiling was durable")         \
    X(kHlcCeilingWriteFailed, kClocks, "the disk refused a new ceiling")                          \
    X(kHlcRestartAboveWall, kClocks, "a restarted clock started above its own wall clock")        \
    X(kWallJumpSeen, kClocks, "a node noticed that its own wall clock had jumped")                \
    X(kWallDoubted, kClocks, "a node did not trust a jump of its wall clock at once")             \
    X(kClockNamed, kClocks, "a clock was reported as off")                                        \
    X(kOutboxFull, kNetwork, "a frame was not sent because the peer's outbox was full")           \
    X(kFrameMalformed, kNetwork, "a frame could not be decoded")                                  \
    X(kStaleIncarnation, kClocks, "a frame from before a peer's restart arrived after it")        \
    X(kGroupSlept, kGroups, "a group fell asleep")                                                \
    X(kGroupWokenBySilence, kGroups, "a group woke because a neighbour was silent")               \
    X(kGroupWokenByList, kGroups,                                                                 \
      "a group woke because two nodes disagreed on which groups sleep")                           \
    X(kSnapshotResumed, kGroups, "a snapshot transfer resumed")                                   \
    X(kSnapshotCorrupt, kGroups, "a received snapshot failed its checksum")                       \
    X(kSnapshotInstalled, kGroups, "a snapshot was installed")                                    \
    X(kInstallRedone, kGroups, "a restart finished the installation of a snapshot")               \
    X(kDestructionRedone, kGroups, "a restart finished the destruction of a replica")             \
    X(kLogHoleFound, kGroups, "a restart found damaged log entries")                              \
    X(kReplicaLost, kGroups, "a replica did not start, because it may have forgotten a promise")  \
    X(kPersistRefused, kGroups, "the log refused a write of a group")                             \
    X(kEntryShared, kPartitions, "two requests shared a log entry")                               \
    X(kLockTaken, kTransactions, "an older transaction took the locks of a younger one")          \
    X(kLockLapsed, kTransactions, "the locks of a silent driver lapsed")                          \
    X(kTxnBatch, kTransactions, "several requests shared one transaction")                        \
    X(kFetchedInRun, kTransactions, "a large request fetched a key in the middle of its run")     \
    X(kIntentAborted, kTransactions, "an owner learned from the primary that an attempt aborted") \
    X(kDecisionResumed, kTransactions, "a leader finished a decision that it had found")          \
    X(kSagaResumed, kTransactions, "a leader took up a saga that it had found")                   \
    X(kWritesTakenBack, kRegions, "a branch rolled back its latest writes")                       \
    X(kCutGivenUp, kRegions, "a successor could not roll back the writes above its cut")

enum class MarkArea : std::uint8_t {
    kNetwork,
    kClocks,
    kGroups,
    kPartitions,
    kRegions,
    kTransactions
};

enum class Mark : std::uint8_t {
#define X(name, area, what) name,
    DISTKV_MARK_LIST(X)
#undef X
};

inline constexpr std::string_view kMarkNames[] = {
#define X(name, area, what) #name,
    DISTKV_MARK_LIST(X)
#undef X
};
inline constexpr MarkArea kMarkAreas[] = {
#define X(name, area, what) MarkArea::area,
    DISTKV_MARK_LIST(X)
#undef X
};
inline constexpr std::string_view kMarkMeanings[] = {
#define X(name, area, what) what,
    DISTKV_MARK_LIST(X)
#undef X
};
inline constexpr std::size_t kMarkCount = sizeof(kMarkNames) / sizeof(kMarkNames[0]);

using MarkCounts = std::array<std::uint64_t, kMarkCount>;

}  // namespace distkv::world
