// A keyspace's settings for the loss of a region, and the record of its failovers.
#pragma once

#include "model/origin.h"
#include "time/hlc.h"

namespace distkv::directory {

// Which other regions must have a write before it is acknowledged.
enum class Acknowledge : std::uint8_t {
    kAsync = 0,     // None.
    kSemiSync = 1,  // One; none while no other region keeps up.
    kSync = 2,      // All that keep up, and always at least one.
};

// When another region takes over from a silent home without being asked to.
enum class FailoverRule : std::uint8_t {
    kLossless = 0,  // Only if no acknowledged write can be lost.
    kAlways = 1,
    kManual = 2,
};

// What becomes of an orphan: a write that a former home has, and its successor never received.
enum class OrphanRule : std::uint8_t {
    kReview = 0,
    kNewest = 1,
    kFirstWrite = 2,
    kSum = 3,
    kMinimum = 4,
    kUnion = 5,
    kSaga = 6,  // Runs Policy::compensation for it.
};

struct Protection {
    Acknowledge acknowledge = Acknowledge::kSemiSync;
    model::RegionId standby;  // The preferred one; 0: the nearest.
    FailoverRule failover = FailoverRule::kLossless;
    bool fails_back = false;  // A region that returns becomes the home again.
    OrphanRule orphans = OrphanRule::kReview;
    // Only strong writes must survive. Some branch has each of them, so the keyspace also fails
    // over without a standby, if all its branches answer. Lists of orphans are such keyspaces.
    bool strong_only = false;

    bool operator==(const Protection&) const = default;
};

// The branches that must have a write before the home of a partition acknowledges it. The home
// copies `wanted` into its own log, and obeys that. Both lists ascend, and may name a branch whose
// region the keyspace has left.
struct Standbys {
    std::uint64_t version = 0;  // The version of `wanted`.
    std::vector<GroupId> wanted;
    // A subset of `wanted`. Each has every acknowledged write, and the home waits for it.
    std::vector<GroupId> confirmed;

    bool operator==(const Standbys&) const = default;
};

// A deposed home has lost its epoch, and has no successor yet.
enum class Deposed : std::uint8_t {
    kNo = 0,
    kLossless = 1,  // The successor needs every acknowledged write, unless the rule is kAlways.
    kAtAnyCost = 2,
};

enum class FailoverCause : std::uint8_t {
    kSilence = 0,  // The cluster decided it.
    kForced = 1,   // An operator did, and accepted loss.
    kPlanned = 2,  // An operator did, while the region lived: its homes hand over by themselves.
    kOldDisk = 3,  // The home lacked writes that a branch had from it.
    kCannotWrite = 4,  // The home's disks hung, were full, or had lost its replicas.
};

// One failover of one keyspace.
struct Failover {
    std::uint64_t id = 0;  // The directory's revision; the same for keyspaces that moved together.
    FailoverCause cause = FailoverCause::kSilence;
    model::RegionId from;
    model::RegionId to;           // The region of the first home that moved; `from` if none did.
    std::uint64_t silent_ms = 0;  // How long the home was silent before the decision.
    Hlc decided;
    Hlc finished;  // When the last of `settled` got its home.
    std::uint64_t partitions = 0;
    std::uint64_t settled = 0;  // Partitions that have a home again.
    std::uint64_t lossy = 0;    // Settled ones that may have lost acknowledged writes.
    Hlc kept_until;             // If any is lossy: no write up to this stamp was lost.
    bool is_cut = false;        // All settled partitions keep exactly the writes up to that stamp.
    // Set if a standby has taken over from a home that did not hand over. It has every protected
    // write, but may lack those at the level quorum above this stamp.
    std::optional<Hlc> quorum_kept_until = {};
    std::uint64_t loss_revision = 0;  // The directory's revision when the loss last grew.
    // The standby has not caught up with the home since it started. If it was started on an older
    // copy of its disk, protected writes are lost too, and no survivor can tell.
    bool is_unverified = false;

    [[nodiscard]] bool is_finished() const { return settled >= partitions; }
    // Whether it only records writes that an old disk has lost. `from` is the region that had them.
    [[nodiscard]] bool is_of_forgotten_writes() const {
        return cause == FailoverCause::kOldDisk && from == to && lossy > 0;
    }
    bool operator==(const Failover&) const = default;
};
inline constexpr std::size_t kFailoversMax = 16;  // A keyspace remembers the latest ones.

}  // namespace distkv::directory
