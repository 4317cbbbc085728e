// One group's replica on this host, and what the host has to remember about it.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "raft/core.h"
#include "shard/frame.h"
#include "shard/machine.h"
#include "shard/pending.h"
#include "world/disk.h"
#include "world/network.h"
#include "world/scope.h"
#include "world/signal.h"

namespace distkv::shard {

// A fully received snapshot file that waits to be installed, or is being installed.
struct Staged {
    std::string path;
    std::uint64_t size = 0;
    std::uint32_t crc = 0;
    Mark mark;

    bool operator==(const Staged&) const = default;
};

// A snapshot that is on its way to us.
struct Incoming {
    world::Address from;
    SnapshotOffer offer;
    std::uint64_t have = 0;  // Bytes written to the file, perhaps not synced yet.
    std::map<std::uint64_t, base::Bytes> arrived;
    time::MonoTime offered{};       // When the sender last offered it.
    std::shared_ptr<void> counted;  // Counts it in Host::incoming_ while it exists.
};

// A snapshot that we saved for the members that need one.
struct Outgoing {
    std::uint64_t transfer = 0;
    std::string path;
    std::uint64_t size = 0;
    std::uint32_t crc = 0;
    Mark mark;
    std::shared_ptr<world::File> file;
    time::MonoTime wanted{};                               // When a member last wanted it.
    std::map<raft::ReplicaId, std::optional<bool>> taken;  // Each receiver's answer.
    int offers = 0;                                        // Offers in progress.
};

// Another replica of a sleeping group, and its address.
struct SleepingPeer {
    world::Address at;
    raft::ReplicaId replica;
};

struct Group {
    Group(world::Scheduler& scheduler, GroupId group_id, raft::Core the_core)
        : id(group_id),
          core(std::move(the_core)),
          machine_idle(scheduler),
          came(scheduler),
          tasks(scheduler) {}

    GroupId id;
    raft::ReplicaId replica;
    std::uint64_t life = 0;  // Tells apart successive Group objects with the same id.
    raft::Core core;
    std::unique_ptr<Machine> machine;

    std::size_t under_way = 0;  // Submissions to the log that are not yet answered.
    bool leads = false;         // As of the last pass.
    bool reopening = false;     // Damage was found; the group is frozen until it has restarted.

    bool ready = false;                               // In the host's queue.
    time::MonoTime timer_at = time::MonoTime::max();  // Its earliest timer in the host.
    time::MonoTime active_at{};                       // Its last request or log write.
    time::Timeouts timeouts;
    struct TimedFor {  // What `timeouts` was last computed for.
        raft::ReplicaId leader;
        bool is_leader_found = false;  // Its address is known.
        std::uint64_t membership_index = 0;

        bool operator==(const TimedFor&) const = default;
    };
    TimedFor timed_for;

    std::uint64_t led_term = 0;  // The term in which this replica leads; 0: it does not.
    std::optional<time::MonoTime> leaderless_since;

    bool tells_damage = false;  // Its next write to the log records which entries it has lost.

    // The Note::kPromises values that were last handed to the log; nullopt if they are unknown.
    std::optional<time::Hlc> ceiling_written;
    std::optional<raft::Position> repair_written;

    Mark applied;               // How far the machine has applied.
    std::uint64_t flushed = 0;  // How far the machine's state is durable.
    std::deque<raft::Entry> to_apply;
    time::MonoTime apply_again{};
    std::size_t unflushed_bytes = 0;         // Bytes applied since the last flush.
    std::size_t log_bytes = 0;               // Approximate bytes of the entries after the cut.
    std::uint64_t kept_from = UINT64_MAX;    // See Host::keep_log().
    std::uint64_t pinned_from = UINT64_MAX;  // See Host::pin_log().
    bool machine_busy = false;               // Flushing, saving or loading.
    bool loading = false;                    // Nothing is applied meanwhile.
    world::Signal machine_idle;

    std::multimap<time::Hlc, CallNumber> ceilings;  // Calls that wait for a ceiling.
    std::map<std::uint64_t, CallNumber> changes;    // Pending calls, by ticket.
    std::map<std::uint64_t, CallNumber> transfers;  // Pending calls, by ticket.
    PendingProposals pending;
    std::set<CallNumber> reads_told;  // Reads that the core has not answered yet.
    PendingReads reads;

    bool asleep = false;
    time::MonoTime asleep_since{};
    std::uint64_t asleep_term = 0;
    bool asleep_leads = false;
    std::vector<SleepingPeer>
        sleeping_peers;  // On the leader: the other members. Else only the leader.

    std::optional<Staged> staged;
    std::optional<Incoming> incoming;
    std::optional<Outgoing> outgoing;
    bool saving = false;
    bool damaged = false;  // The machine's last save() failed with kCorrupt.
    world::Signal came;    // Woken by any progress of a snapshot.

    world::Scope tasks;  // Declared last, so its tasks end before the members they use.
};

}  // namespace distkv::shard
