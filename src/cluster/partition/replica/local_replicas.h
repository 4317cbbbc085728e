// The replicas of partitions on this node, and what their leaders know. Reads, writes and the other
// parts of partitions.h all begin here. Pointers and references are valid until the caller waits.
#pragma once

#include "base/id_map.h"
#include "clock/durable_clock.h"
#include "commands/source.h"
#include "multiraft/host.h"
#include "partition/machine/machine.h"
#include "partition/replica/commit_wait.h"
#include "partition/replica/leading.h"
#include "partition/replica/try_result.h"
#include "partition/state/entry.h"
#include "time/offset.h"

namespace distkv::partition {

class Evaluation;

struct PartitionOptions {
    // A ceiling is requested this far ahead of the clock; the next leader begins above it. With a
    // longer window fewer reads wait for one, but stamps run further ahead after a leader change.
    Duration ceiling_window = std::chrono::milliseconds(500);

    // A new leader assumes that earlier leaders read keys at most this far ahead of its own clock.
    // A clock that was further ahead would have been refused.
    Duration looks_ahead_max = time::SkewLimits{}.refusal;

    // Names of superseded versions wait in memory up to this size per partition, then on disk.
    std::size_t past_names_bytes_max = std::size_t{1} << 20;

    std::uint64_t work_at_once = commands::kWorkAtOnce;

    // While the leaders of a reactor hold more than this in large entries, they add no large one.
    std::size_t large_entries_bytes_max = std::size_t{16} << 20;

    // Requests from that node with a later stamp in their id are refused: its clock must be wrong.
    std::function<Hlc(NodeId)> latest_from = [](NodeId) { return time::kHlcMax; };

    // Whether another node could lead the group. Asked only while this node's stamps are ahead.
    std::function<bool(GroupId)> has_other_leader = [](GroupId) { return false; };

    // The letters of notify-keyspace-events. The view is valid until the caller waits.
    std::function<ByteView()> notified = [] { return ByteView(); };

    // Whether the directory has lately named that group as the home of that epoch.
    std::function<bool(GroupId, std::uint64_t epoch)> directory_permits =
        [](GroupId, std::uint64_t) { return true; };

    // Whether the directory has confirmed, since this node started, that the group has no voter
    // but this replica.
    std::function<bool(const multiraft::GroupView&)> confirms_only_voter =
        [](const multiraft::GroupView&) { return true; };

    // The level of the formats that all nodes can read. It never falls.
    std::function<std::uint64_t()> feature_level = [] { return model::kFeatureLevelKnown; };

    // Whether that origin of the partition may have been dropped while it was active.
    std::function<bool(const GroupState&, const model::Origin&)> may_be_dropped =
        [](const GroupState&, const model::Origin&) { return true; };
};

// A replica that may answer.
struct LocalReplica {
    const multiraft::GroupView& group;
    const StoreMachine& machine;
};

class LocalReplicas {
public:
    LocalReplicas(World& world, multiraft::Host& host, Store& store, clock::DurableClock& clock,
                  PartitionOptions options);

    // kRedirect: the group has no replica here. kRetry: the replica is receiving its state.
    [[nodiscard]] Result<LocalReplica> here(GroupId id) const;

    // kRedirect: another replica leads. kRetry: this one leads, but is not ready yet.
    Result<Leading*> lead(GroupId id, const LocalReplica& here);
    Result<Leading*> lead_now(GroupId id);

    // Returns what lead() last returned, which may be out of date; null if there is nothing.
    [[nodiscard]] Leading* last_led(GroupId id) { return leading_.find(id); }

    // Counts the requests evaluated here since this node began to lead the group.
    [[nodiscard]] std::uint64_t requests_of(GroupId id) const;

    // Both return nullopt unless the branch is led here, and has heard from its home.
    [[nodiscard]] std::optional<consistency::Freshness> freshness_of(GroupId id) const;
    [[nodiscard]] std::optional<Duration> age_of(GroupId id) const;

    // Copies a home that is led here, for a branch that follows it.
    Task<Result<StoreMachine::Copy>> copy(GroupId id, const TakeRow& take);

    // Appends an entry that no client has asked for, and that has no stamp.
    Result<raft::Position> append_control(GroupId id, decltype(Entry::what) what);

    [[nodiscard]] Hlc expiry_time(Leading& leading, const time::ClockReading& reading);
    [[nodiscard]] Hlc expiry_time(Leading& leading) {
        return expiry_time(leading, clock_.read_clocks());
    }
    // If a wrong clock has left that time ahead, returns when the wall will have caught up; else 0.
    [[nodiscard]] Hlc ahead_until(GroupId id) const;
    [[nodiscard]] Hlc ceiling_for(GroupId id, Hlc moment);
    [[nodiscard]] bool ceiling_covers(GroupId id, const LocalReplica& here, Leading& leading,
                                      Hlc since);
    // Requests the next ceiling if `moment` is close to the present one, so that no read waits.
    void renew_ceiling(GroupId id, Leading& leading, Hlc ceiling, Hlc moment);
    // Call this before a planned change of the leader or the home. The successor begins its time at
    // the ceiling, so keys and locks would expire early by as much as the ceiling is ahead of the
    // clock. So the groups that are led here request their ceilings much less far ahead for a
    // while, and this returns when the clock has reached the present ones. Clients are served
    // meanwhile.
    //
    // It does not wait for a ceiling that only a wrong clock explains. It returns earlier by
    // `change_takes`, the time until the successor begins.
    Task<void> wind_down(std::vector<GroupId> ids, Duration change_takes = {});

    // Whether any key of the group is locked, or has an intent.
    [[nodiscard]] static bool has_locks(const Leading& leading, const Record& record) {
        return !leading.locks.empty() || !record.transactions.intents().empty();
    }
    // Returns an attempt that has a lock or an intent on the key. A lapsed lock is freed first.
    std::optional<AttemptId> holder_of(GroupId id, Leading& leading, const Record& record,
                                       ByteView key);
    // The same for a reader, which passes shared locks.
    std::optional<AttemptId> writer_of(GroupId id, Leading& leading, const Record& record,
                                       ByteView key);
    // Frees the attempt's locks. wake() lets the requests go on that wait for these keys.
    void unlock(GroupId id, Leading& leading, const AttemptId& attempt);
    void wake(GroupId id, const std::vector<Bytes>& keys);

    // The driver runs a request as a transaction, with this group as its decider.
    struct Drive {
        bool is_large = false;
        // A driver's lists are not serializable, because it cannot lock keys that do not exist yet.
        // If the request lists the keys of its only partition, the driver may return it: nothing
        // has happened, and the result is nullopt.
        bool may_return = false;
    };
    using Driven = Result<std::optional<model::Reply>>;
    using Driver = std::function<Task<Driven>(GroupId id, const model::Request&, Drive)>;
    void set_driver(Driver driver) { driver_ = std::move(driver); }
    Task<Driven> drive(GroupId id, const model::Request& request, Drive how);
    // Returns the work after which the request goes to the driver; UINT64_MAX if it cannot.
    [[nodiscard]] std::uint64_t work_at_once(const GroupState& state, const model::Request& request,
                                             const LockWaits& waits) const;

    struct LockCounts {
        std::uint64_t waits = 0;
        Duration waited{};
    };
    [[nodiscard]] const LockCounts& lock_counts() const { return lock_counts_; }

    // Waits for what the try needs before the next one.
    Task<Result<void>> wait(GroupId id, TryResult& tried, const model::Context& context);
    // Commit-wait for an answer that shows the writes up to that stamp.
    Task<Result<void>> await_true_time(GroupId id, const model::Context& context, Hlc stamp);
    // Adds a step to the explanation, if the client asked for one.
    void explain(GroupId id, const model::Context& context, MonoTime began, model::Step step) const;

    // Under a memory limit: notes that keys were used, so that eviction spares them.
    void note_read(Leading& leading, const Record& record, ByteView key);
    void note_read(Leading& leading, const Record& record, Evaluation& evaluation);

    [[nodiscard]] World& world() const { return world_; }
    [[nodiscard]] multiraft::Host& host() const { return host_; }
    [[nodiscard]] Store& store() const { return store_; }
    [[nodiscard]] clock::DurableClock& clock() const { return clock_; }
    [[nodiscard]] CommitWait& commit_wait() { return commit_wait_; }
    [[nodiscard]] const PartitionOptions& options() const { return options_; }

private:
    [[nodiscard]] Duration ceiling_lead(GroupId id) const;

    void compare_with_peers(GroupId id, ActiveLead& lead, const Record& record);
    [[nodiscard]] bool winds_down(GroupId id) const;
    void begin_tenure(Leading& leading, const LocalReplica& here);
    Task<Result<void>> load_rows_once(GroupId id, std::vector<storage::Range> rows);

    World& world_;
    multiraft::Host& host_;
    Store& store_;
    clock::DurableClock& clock_;
    PartitionOptions options_;
    base::IdMap<GroupId, Leading> leading_;
    MonoTime started_at_ = world_.mono_now();
    std::set<GroupId> compared_;  // The active branches that need no stand-in here.
    Driver driver_;
    LockCounts lock_counts_;
    CommitWait commit_wait_{world_, clock_};
    std::set<GroupId> loading_;  // Groups that are loading rows for eviction.
    world::Signal loaded_{world_.scheduler()};
};

// The base of the classes in partitions.h. They all work on the same replicas, with the same means.
class OnReplicas {
public:
    explicit OnReplicas(LocalReplicas& replicas) : replicas_(replicas) {}

protected:
    LocalReplicas& replicas_;
    World& world_ = replicas_.world();
    multiraft::Host& host_ = replicas_.host();
    Store& store_ = replicas_.store();
    clock::DurableClock& clock_ = replicas_.clock();
    const PartitionOptions& options_ = replicas_.options();
};

// The tries at one request, with a wait between two. If it needs very many, something is wrong
// with the store or the network, and the client may retry.
class Tries {
public:
    Tries(LocalReplicas& replicas, GroupId group) : replicas_(replicas), group_(group) {}

    // Waits for what the try needs before the next one. kRetry: there were too many.
    Task<Result<void>> wait(TryResult& tried, const model::Context& context = {});

    [[nodiscard]] int failed() const { return failed_; }
    // For work in several steps: one is done, so the count begins again.
    void note_progress() { failed_ = 0; }

private:
    LocalReplicas& replicas_;
    GroupId group_;
    int failed_ = 0;
};

}  // namespace distkv::partition
