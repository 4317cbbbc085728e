// Drives the cores of all groups on one reactor, and does all their waiting, writing and sending.
//
//     frames ──► cores ──┐                       ┌──► one append to the shared log, one sync
//     timers ──► cores ──┼──► pass: all ready ───┼──► one frame a peer
//     callers ─► cores ──┘    groups, bounded    └──► machines
//
// The store has no log of its own, so these rules must hold:
//   - The log is cut only below what the machine has flushed                        (retain.cc).
//   - An intent is logged before a snapshot is installed or a replica destroyed, so the next start
//     finishes the work after a crash                                    (install.cc, open.cc).
//   - A replica that may have forgotten a promise does not start: lost(). It must be destroyed, and
//     come back under a new id                                                       (open.cc).
//
// A group whose leader has nothing to do sleeps; hosts then vouch for each other  (sleep.cc).
//
// A message for an unknown group creates no replica: higher layers decide where replicas live.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <queue>
#include <set>
#include <string>
#include <vector>

#include "base/id_map.h"
#include "shard/group.h"
#include "shard/neighbour.h"
#include "storage_log/log.h"
#include "world/world.h"

namespace distkv::shard {

using namespace std::chrono_literals;

inline constexpr std::size_t kEntryBytesMin = 512;

struct HostOptions {
    raft::Options raft;  // The host sets the id and the timeouts for each group.
    storage_log::LogOptions log;
    std::string snapshots = "snapshots";  // The directory for snapshot files.

    // A leader puts its group to sleep after this much idle time.
    time::Duration sleep_after = 2s;

    // When all machines together have this many unflushed bytes, the host flushes them, largest
    // first, and cuts their logs. A start replays these bytes, which takes five seconds at most.
    // (An entry counts as at least kEntryBytesMin: a smaller one takes as long.)
    std::size_t flush_bytes = std::size_t{256} << 20;
    // The host also flushes when the logs of all groups together exceed this.
    std::size_t retained_bytes_max = std::size_t{512} << 20;
    // This much log stays uncut for lagging members: it is cheaper than a snapshot.
    std::size_t laggard_bytes_max = std::size_t{32} << 20;

    // The size of a snapshot's pieces; at most kChunkBytesMax.
    std::size_t chunk_bytes = kChunkBytesMax;

    // Limits how fast this host receives snapshots, so that other traffic goes on.
    std::size_t snapshot_bytes_per_second = std::size_t{64} << 20;

    // If true, run() ends when the world asks to stop. Otherwise only end() ends it, for an owner
    // that still needs the groups to hand something over first.
    bool ends_with_world = true;
};

// Callbacks through which the host finds replicas and makes machines.
struct HostServices {
    // Returns a replica's address, or nullopt if it is unknown. Messages to it are then dropped.
    std::function<std::optional<world::Address>(GroupId, raft::ReplicaId)> address_of;

    // Returns an unopened machine.
    std::function<std::unique_ptr<Machine>(GroupId, raft::ReplicaId)> make_machine;

    // Returns the geographic distance to an address.
    std::function<time::Span(world::Address)> distance_to = [](world::Address) {
        return time::Span{};
    };

    // Whether a snapshot may be sent there; false if that node's disk is full.
    std::function<bool(world::Address)> has_room = [](world::Address) { return true; };

    // Returns a stamp at or below which the leaders on this host will stamp nothing more. Zero
    // promises nothing.
    std::function<time::Hlc()> close_time = [] { return time::Hlc{}; };

    // The highest ceiling to promise a leader there. If it asks for more, its clock must be wrong.
    std::function<time::Hlc(world::Address)> ceiling_max = [](world::Address) {
        return time::kHlcMax;
    };

    // Called when a host stops answering pulses.
    std::function<void(world::Address)> fell_silent = [](world::Address) {};

    // Called with every message that a core sends, for observers such as a simulator.
    std::function<void(GroupId, const raft::Message&)> sent = {};
};

struct GroupSpec {
    GroupId group;
    raft::ReplicaId replica;
    // The group's founding members; empty for a replica that joins an existing group.
    raft::Membership membership;
};

enum class ReadKind : std::uint8_t {
    kLease,      // Uses the leader's lease if there is one; otherwise like kReadIndex.
    kReadIndex,  // The leader asks a majority. A follower asks the leader.
    kQuorum,     // Asks a majority itself, and needs no leader.
};

// A replica that does not start, because it may have forgotten what it promised.
struct LostReplica {
    GroupId group;
    std::string why;
};

struct HostCounts {
    std::uint64_t passes = 0;
    std::uint64_t frames_sent = 0;
    std::uint64_t frames_dropped = 0;  // The peer's outbox was full.
    std::uint64_t frames_refused = 0;  // Malformed.
    std::uint64_t messages_sent = 0;
    std::uint64_t entries_applied = 0;
    std::uint64_t flushes = 0;
    std::uint64_t cuts = 0;
    std::uint64_t snapshots_sent = 0;
    std::uint64_t snapshots_installed = 0;
    std::uint64_t chunks_sent = 0;
    std::uint64_t elections_won = 0;
    time::Duration elections_took{};  // In total, each since this replica last knew a leader.
    std::uint64_t leaderships_lost = 0;
};

class Host {
public:
    // Opens the log and starts every group in it. Passes on the errors of the log and the machines.
    static world::Task<base::Result<std::unique_ptr<Host>>> open(world::World& world,
                                                                 HostOptions options,
                                                                 HostServices services);
    ~Host();
    Host(const Host&) = delete;
    Host& operator=(const Host&) = delete;

    // Runs until the host is ended. After an error the disk is untrustworthy: the process must end.
    world::Task<base::Result<void>> run();
    void end();

    // Takes a frame of format kGroups (world/switchboard.h). Call it only after run() has begun.
    void receive(const world::Frame& frame);

    // kInvalid: the group is here already (perhaps lost).
    world::Task<base::Result<void>> create(GroupSpec spec);

    // Also destroys a lost replica. Its pending proposals get kUnknown. May be repeated after any
    // error. kRetry: the replica is being created or destroyed right now.
    world::Task<base::Result<void>> destroy(GroupId group);

    // Returns when the entry is applied here. kRedirect: not the leader, the detail names it.
    // kRetry: nothing has happened. kUnknown: it may still happen.
    world::Task<base::Result<raft::Position>> propose(GroupId group, raft::Body body);

    // propose() in two steps, for a caller whose next proposal builds on this one. append() returns
    // the entry's position at once, and outcome() waits for its fate. Call outcome() before the
    // entry is applied, and while this node leads in the same term.
    base::Result<raft::Position> append(GroupId group, raft::Body body);
    world::Task<base::Result<void>> outcome(GroupId group, raft::Position at);

    // Adds to the entry that was appended last, if no pass has come since. Else it returns false.
    [[nodiscard]] bool extend(GroupId group, raft::Position at, base::ByteView more);
    world::Task<base::Result<raft::Position>> change(GroupId group, raft::Change change);

    // Returns the applied entries after that index: as many as fit, and at least one if any exist.
    // kNotFound: they are not in the log any more.
    world::Task<base::Result<std::vector<raft::Entry>>> committed(GroupId group,
                                                                  std::uint64_t after,
                                                                  std::size_t bytes_max);
    // Like committed(), but reads any durable entries, committed or not.
    world::Task<base::Result<std::vector<raft::Entry>>> read_log(GroupId id, raft::Fetch what);
    // Keeps the entries after `index` for a reader outside the group, as for a member that lags
    // that far. UINT64_MAX: there is no such reader.
    void keep_log(GroupId group, std::uint64_t index);
    // Keeps the entries after `index` here, whatever it costs. UINT64_MAX releases them.
    void pin_log(GroupId group, std::uint64_t index);

    // Whether this replica certainly leads, and has applied all committed entries.
    [[nodiscard]] bool is_current(GroupId group);

    // Waits until a read from the machine is linearizable, and returns the index that it needed.
    world::Task<base::Result<std::uint64_t>> read(GroupId group, ReadKind kind);

    // Like read(kLease), but returns nullopt instead of waiting. It succeeds if this replica holds
    // the lease and has applied all committed entries.
    [[nodiscard]] std::optional<std::uint64_t> read_now(GroupId group);

    // Returns when the transfer has begun.
    world::Task<base::Result<void>> transfer(GroupId group, raft::ReplicaId to);

    // On a follower of a sleeping group: returns a stamp up to which all writes that will ever
    // exist are applied here. Zero: not known.
    [[nodiscard]] time::Hlc closed(GroupId group) const;

    void want_ceiling(GroupId group, time::Hlc up_to);
    // Waits until the ceiling reaches `stamp`. kRedirect, kRetry: the replica no longer leads.
    world::Task<base::Result<void>> ceiling_reaches(GroupId group, time::Hlc stamp);
    void campaign(GroupId group);

    [[nodiscard]] const Group* find(GroupId group) const;
    [[nodiscard]] std::vector<GroupId> groups() const;
    // Groups whose creation or destruction failed half-way. They can only be destroyed (again).
    [[nodiscard]] std::vector<GroupId> remains() const;
    [[nodiscard]] const std::vector<LostReplica>& lost() const { return lost_; }
    [[nodiscard]] const HostCounts& counts() const { return counts_; }
    [[nodiscard]] const storage_log::Log& log() const { return *log_; }
    [[nodiscard]] std::size_t sleeping() const { return sleeping_; }

    // Whether that host answers no pulses: it is dead, or the link is cut. Others may hear it.
    [[nodiscard]] bool is_silent(world::Address there) const;
    // The round-trip time (p99) that the timeouts for that host assume; 0: not known.
    [[nodiscard]] time::Duration round_trip(world::Address to) const;
    // The raw median of the latest round trips; nullopt if too few pulses were answered lately.
    [[nodiscard]] std::optional<time::Duration> measured_round_trip(world::Address to) const;

    // Returns a host that may reach `silent`; nullopt if `silent` is heard, or no other host is.
    [[nodiscard]] std::optional<world::Address> detour_to(world::Address silent);

    // Tells whether the disk has room. Without room, groups accept no proposals, here or from their
    // leaders, and logs are cut early. Votes, membership changes and elections' writes go on.
    void set_room(bool there_is);

    // Woken when a replica here becomes the leader of its group.
    [[nodiscard]] world::Signal& leads_more() { return leads_more_; }

private:
    struct Batch;
    struct Promise;
    struct Landed;
    struct Reply;
    struct Busy;
    struct QuorumCall;
    struct Coming;
    struct Elected {
        time::MonoTime at{};
        GroupId group;
        std::uint64_t term = 0;
        time::Duration took{};
    };
    using Due = std::pair<time::MonoTime, GroupId>;

    Host(world::World& world, HostOptions options, HostServices services);

    // host.cc: the loop
    world::Task<void> watch_log();
    world::Task<void> watch_stop();
    world::Task<base::Result<void>> wait_for_work();
    void fire_timers();
    void schedule(Group& group);
    void touch(Group& group);
    void step(Group& group, raft::Input input);
    void stepped(Group& group);
    void fail(base::Error why);
    [[nodiscard]] Group* at(GroupId group);
    [[nodiscard]] Group* at(GroupId group, std::uint64_t life);

    // elections.cc
    void note_leader(Group& group);
    void tell_elections();

    // pass.cc: the effects of cores
    void pass();
    void take_landed();
    void drain(Group& group, Batch& batch);
    void obey(Group& group, raft::Effects effects, Batch& batch);
    void persist(Group& group, const raft::Persist& persist, Batch& batch);
    void submit(Batch& batch);
    void apply(Group& group);
    world::Task<void> fetch(Group& group, raft::Fetch what);

    // requests.cc
    void take_proposed(Group& group, const raft::Proposed& proposed);
    void take_read(Group& group, const raft::ReadReady& read);
    void tell_ceiling(Group& group);
    void settle(CallNumber call, base::Result<raft::Position> outcome);
    void settle_all(std::vector<Settled>& settled);
    world::Task<base::Result<std::uint64_t>> read_from_quorum(GroupId group);
    world::Task<base::Result<void>> ask_quorum(Group& group, QuorumCall& call);
    void abandon(Group& group, const std::string& why);

    // receive.cc
    void take(world::Address from, GroupMessage& item);
    void take(world::Address from, Pulse& item);
    void take(world::Address from, PulseAnswer& item);
    void take(world::Address from, Rouse& item);
    void take(world::Address from, QuorumAsk& item);
    void take(world::Address from, QuorumAnswer& item);
    void take(world::Address from, SnapshotOffer& item);
    void take(world::Address from, SnapshotWant& item);
    void take(world::Address from, SnapshotChunk& item);
    void take(world::Address from, SnapshotTaken& item);
    void refuse_future(world::Address from, const Group& group, raft::Message& message);
    [[nodiscard]] bool finds_room(const Group& group, raft::Message& message) const;
    void send(Group& group, const raft::Message& message);
    void send(world::Address to, const Item& item);
    base::Encoder& outbox(world::Address to, std::size_t bytes);
    void flush(world::Address to, base::Encoder& frame);
    void flush_outboxes();

    // sleep.cc
    Neighbour& neighbour(world::Address address);
    [[nodiscard]] time::Timeouts timeouts_of(const Group& group);
    world::Task<void> pulse_loop();
    void send_pulse(world::Address to, Neighbour& there);
    void heed_silence(Neighbour& there);
    void renew_timeouts(Neighbour& there);
    void renew_timeouts();  // Of all groups.
    void renew_timeouts(Group& group);
    void maybe_sleep(Group& group);
    void note_sleep(Group& group);
    void fall_asleep(Group& group);
    void unlist_sleeper(Group& group);
    void wake(Group& group);
    void tell_contacts(Group& group);
    void take_list(world::Address from, Neighbour& there, const PulseAnswer& answer);

    // retain.cc
    world::Task<void> retain_loop();
    [[nodiscard]] Group* wants_flush();
    [[nodiscard]] bool is_over() const;
    world::Task<void> flush_alone(Group& group, std::shared_ptr<void> turn);
    world::Task<base::Result<void>> flush(Group& group);
    void take_flushed(Group& group, std::uint64_t index);
    [[nodiscard]] bool keeps_for(const Group& group, std::uint64_t held) const;
    [[nodiscard]] static std::size_t bytes_each(const Group& group);
    void cut(Group& group);

    // send_snapshot.cc
    world::Task<void> send_snapshot(Group& group, raft::ReplicaId to);
    world::Task<base::Result<void>> have_outgoing(Group& group);
    world::Task<base::Result<void>> save(Group& group);
    world::Task<bool> offer(Group& group, raft::ReplicaId to, SnapshotOffer offer);
    world::Task<void> send_chunk(Group& group, world::Address to, SnapshotWant want,
                                 std::shared_ptr<void> counted);
    world::Task<void> drop_outgoing(Group& group);
    world::Task<void> drop_unwanted(Group& group);

    // install.cc
    world::Task<void> receive_snapshot(Group& group);
    void give_to_core(Group& group, world::Address from, const SnapshotOffer& offer);
    world::Task<base::Result<void>> pull(Group& group, std::string path);
    world::Task<void> want_more(Group& group);
    void put_install(Group& group, Batch& batch);
    world::Task<void> load_staged(Group& group);
    world::Task<base::Result<void>> load(Group& group, const Staged& staged);

    // open.cc
    struct Found;
    world::Task<base::Result<void>> start_groups();
    world::Task<base::Result<void>> find_parts();
    world::Task<base::Result<void>> start_group(GroupId id);
    world::Task<base::Result<Found>> find_state(GroupId id);
    world::Task<base::Result<void>> close_holes(Found& found);
    world::Task<base::Result<void>> read_entries(Found& found);
    world::Task<base::Result<void>> redo(GroupId id, Found& found);
    world::Task<base::Result<void>> forget(GroupId id, Machine& machine);
    world::Task<void> remove_snapshots(GroupId id);
    void add(Found found);
    void heed_damage();
    void begin_anew(Group& group);
    world::Task<void> reopen(GroupId id, std::uint64_t life);
    void lose(GroupId id, std::string why);
    void settle_damage();

    world::World& world_;
    HostOptions options_;
    HostServices services_;
    std::unique_ptr<storage_log::Log> log_;
    base::IdMap<GroupId, std::unique_ptr<Group>> groups_;
    std::vector<LostReplica> lost_;
    std::map<world::Address, Neighbour> neighbours_;
    std::map<world::Address, base::Encoder> outboxes_;
    std::map<std::uint64_t, QuorumCall*> quorum_calls_;
    std::deque<GroupId> ready_;
    std::priority_queue<Due, std::vector<Due>, std::greater<>> timers_;
    std::deque<Landed> landed_;
    std::set<GroupId> coming_;              // Being created, restarted or destroyed.
    std::map<GroupId, std::string> parts_;  // Paths of partly received snapshots.
    std::size_t damaged_ = 0;               // Groups whose damage is not yet recorded in a note.
    std::size_t damage_seen_ = 0;
    std::uint64_t lives_ = 0;
    std::uint64_t tickets_ = 0;
    std::uint64_t first_pulse_ = 0;
    std::size_t sleeping_ = 0;
    time::MonoTime snapshots_paid_until_{};
    std::size_t chunks_under_way_ = 0;
    std::size_t incoming_ = 0;         // Snapshots being received.
    std::size_t unflushed_bytes_ = 0;  // Approximate sum over all groups.
    time::MonoTime complain_again_{};
    bool flushing_ = false;
    bool last_flush_failed_ = false;  // The last flush failed for lack of room.
    bool there_is_room_ = true;
    bool ended_ = false;
    world::Signal work_;
    world::Signal retain_;
    world::Signal leads_more_;
    std::optional<base::Error> failed_;
    HostCounts counts_;
    std::vector<Elected> elected_;  // Elections that are not logged yet.
    world::Scope tasks_;            // Declared last, so its tasks end before the members they use.
};

}  // namespace distkv::shard
