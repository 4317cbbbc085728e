// Drives the cores of all groups on one reactor, and does all their waiting, writing and sending.
//
//     frames ──► cores ──┐                       ┌──► one append to the shared log, one sync
//     timers ──► cores ──┼──► pass: all ready ───┼──► one frame a peer
//     callers ─► cores ──┘    groups, bounded    └──► machines
//
// A message for an unknown group creates no replica: higher layers decide where replicas live.
#pragma once

#include "multiraft/group_view.h"
#include "multiraft/machine.h"
#include "raft/entry.h"
#include "wal/log.h"
#include "world/signal.h"
#include "world/world.h"

namespace distkv::multiraft {

// The caller's end of a call to a replica. It is answered once, at the latest when the replica goes
// away. The caller may destroy it earlier, and is then skipped.
//
// Its number is also the ticket that the core gets.
struct Reply : world::PendingCalls::Call {
    explicit Reply(World& world) : Call(world.pending_calls()), changed(world.scheduler()) {}

    Task<Result<raft::Position>> wait();

    std::optional<Result<raft::Position>> outcome;
    world::Signal changed;
    // For a caller that has no task: this is called once `outcome` is set. The host is then in the
    // middle of its pass, so it must neither call the host nor destroy the reply.
    std::function<void()> then;
};

inline constexpr std::size_t kEntryBytesMin = 512;

struct HostOptions {
    raft::Options raft;  // The host sets the id and the timeouts for each group.
    wal::LogOptions log;
    std::string snapshots = "snapshots";  // The directory for snapshot files.

    // The followers of this group hear of each commit at once, not with the next heartbeat.
    GroupId urgent_group;

    // A leader puts its group to sleep after this much idle time.
    Duration sleep_after = 2s;

    // When all machines together have this many unflushed bytes, the host flushes them, largest
    // first, and cuts their logs. A start replays these bytes, which takes about two seconds.
    // (An entry counts as at least kEntryBytesMin: a smaller one takes as long.)
    std::size_t flush_bytes = std::size_t{64} << 20;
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

    // Whether the group's snapshot may be sent there; false if that node's disk is full.
    std::function<bool(GroupId, world::Address)> has_room = [](GroupId, world::Address) {
        return true;
    };

    // Whether this proposal is written even without room. See Host::set_room().
    std::function<bool(GroupId, ByteView)> is_essential = [](GroupId, ByteView) { return false; };

    // Returns a stamp at or below which the leaders on this host will stamp nothing more. Zero
    // promises nothing.
    std::function<Hlc()> close_time = [] { return Hlc{}; };

    // The highest ceiling to promise a leader there. If it asks for more, its clock must be wrong.
    std::function<Hlc(world::Address)> ceiling_max = [](world::Address) { return time::kHlcMax; };

    // Returns the wall time if the group's replica shall be guarded (raft::Core::set_guard).
    std::function<std::optional<WallTime>(GroupId)> guard = [](GroupId) { return std::nullopt; };

    // Returns a host that gets pulses, and is about as far away as this one, which gets none.
    std::function<std::optional<world::Address>(world::Address)> as_far_as = [](world::Address) {
        return std::nullopt;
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

// What the pulses say about the way to another host.
struct Link {
    bool is_silent = false;
    bool needs_detour = false;  // It is silent, and has had its time to answer.
    Duration round_trip{};
    std::optional<Duration> measured = {};
    bool is_assumed = false;  // No pulses say whether it answers. See Host::spare_pulses().
};

struct HostCounts {
    std::uint64_t frames_sent = 0;
    std::uint64_t messages_sent = 0;
    std::uint64_t entries_applied = 0;
    std::uint64_t flushes = 0;
    std::uint64_t cuts = 0;
    std::uint64_t snapshots_sent = 0;
    std::uint64_t snapshots_installed = 0;
    std::uint64_t elections_won = 0;
    Duration elections_took{};  // In total, each since this replica last knew a leader.
    std::uint64_t leaderships_lost = 0;
};

class Host {
public:
    // Opens the log and starts every group in it. Passes on the errors of the log and the machines.
    static Task<Result<std::unique_ptr<Host>>> open(World& world, HostOptions options,
                                                    HostServices services);
    ~Host();
    Host(const Host&) = delete;
    Host& operator=(const Host&) = delete;

    // Runs until the host is ended. After an error the disk is untrustworthy: the process must end.
    Task<Result<void>> run();
    void end();

    // Takes a frame of format kGroups (world/switchboard.h). Call it only after run() has begun.
    void receive(const world::Frame& frame);

    // kInvalid: the group is here already (perhaps lost).
    Task<Result<void>> create(GroupSpec spec);

    // Also destroys a lost replica. Its pending proposals get kUnknown. May be repeated after any
    // error. kRetry: the replica is being created or destroyed right now.
    Task<Result<void>> destroy(GroupId id);

    // Returns when the entry is applied here. kRedirect: not the leader, the detail names it.
    // kRetry: nothing has happened. kUnknown: it may still happen.
    Task<Result<raft::Position>> propose(GroupId id, raft::Body body);

    // propose() in two steps, for a caller whose next proposal builds on this one. append() returns
    // the entry's position at once, and outcome() waits for its fate. Call outcome() before the
    // entry is applied, and while this node leads in the same term.
    Result<raft::Position> append(GroupId id, raft::Body body);
    Task<Result<void>> outcome(GroupId id, raft::Position at);
    // As outcome(), without a task: `reply` gets the fate of the entry.
    void watch(GroupId id, raft::Position at, Reply& reply);

    // Adds to the entry that was appended last, if no pass has come since. Else it returns false.
    [[nodiscard]] bool extend(GroupId id, raft::Position at, ByteView more);
    Task<Result<raft::Position>> change(GroupId id, raft::Change change);

    // Returns the applied entries after that index: as many as fit, and at least one if any exist.
    // kNotFound: they are not in the log any more.
    Task<Result<std::vector<raft::Entry>>> committed(GroupId id, std::uint64_t after,
                                                     std::size_t bytes_max);
    // Like committed(), but reads any durable entries, committed or not.
    Task<Result<std::vector<raft::Entry>>> read_log(GroupId id, raft::Fetch what);
    // Makes what the group has applied durable in its machine, in the background.
    void flush_soon(GroupId id);
    // Returns the index up to which the machine is durable; 0 if the group is not here.
    [[nodiscard]] std::uint64_t flushed(GroupId id) const;
    // Keeps the entries after `index` for a reader outside the group, as for a member that lags
    // that far. UINT64_MAX: there is no such reader.
    void keep_log(GroupId id, std::uint64_t index);
    // Keeps the entries after `index` here, whatever it costs. UINT64_MAX releases them.
    void pin_log(GroupId id, std::uint64_t index);

    // Whether this replica certainly leads, and has applied all committed entries.
    [[nodiscard]] bool is_current(GroupId id);

    // Waits until a read from the machine is linearizable, and returns the index that it needed.
    Task<Result<std::uint64_t>> read(GroupId id, ReadKind kind);

    // Like read(kLease), but returns nullopt instead of waiting. It succeeds if this replica holds
    // the lease and has applied all committed entries.
    [[nodiscard]] std::optional<std::uint64_t> lease_index(GroupId id);

    // Returns when the transfer has begun.
    Task<Result<void>> transfer(GroupId id, raft::ReplicaId to);

    // On a follower of a sleeping group: returns a stamp up to which all writes that will ever
    // exist are applied here. Zero: not known.
    [[nodiscard]] Hlc closed(GroupId id) const;

    void want_ceiling(GroupId id, Hlc up_to);
    // Waits until the ceiling reaches `stamp`. kRedirect, kRetry: the replica no longer leads.
    Task<Result<void>> ceiling_reaches(GroupId id, Hlc stamp);

    // Both return null if the group has no running replica here.
    [[nodiscard]] const GroupView* find(GroupId id) const;
    [[nodiscard]] const Machine* machine(GroupId id) const;
    [[nodiscard]] std::vector<GroupId> groups() const;
    // Groups whose creation or destruction failed half-way. They can only be destroyed (again).
    [[nodiscard]] std::vector<GroupId> leftovers() const;
    [[nodiscard]] const std::vector<LostReplica>& lost() const;
    [[nodiscard]] const HostCounts& counts() const;
    [[nodiscard]] const wal::Log& log() const;
    void renew_log();  // See wal::Log::renew().
    [[nodiscard]] std::size_t sleeping() const;

    [[nodiscard]] Link link_to(world::Address there) const;
    // For a large cluster. From now on pulses go only to these hosts, and to those with which a
    // group is shared. They slow to two a second unless such a group is awake. nullopt ends that.
    void spare_pulses(std::optional<std::vector<world::Address>> watched);
    // Only a node's first reactor pulses the nodes that share no group. The rest take its links.
    void borrow_links(std::map<world::Address, Link> links);
    // Whether that host answers no pulses: it is dead, or the link is cut. Others may hear it.
    [[nodiscard]] bool is_silent(world::Address there) const;
    // The round-trip time (p99) that the timeouts for that host assume; 0: not known.
    [[nodiscard]] Duration round_trip(world::Address to) const;
    // The raw median of the latest round trips; nullopt if too few pulses were answered lately.
    [[nodiscard]] std::optional<Duration> measured_round_trip(world::Address to) const;

    // Returns a host that may reach `silent`; nullopt if `silent` is heard, or no other host is.
    using MayRelay = std::function<bool(world::Address)>;
    [[nodiscard]] std::optional<world::Address> detour_to(world::Address silent,
                                                          const MayRelay& may_relay);

    // Tells whether the disk has room. Without room, groups accept only essential proposals, here
    // or from their leaders, and logs are cut early. Votes, membership changes and elections go on.
    void set_room(bool has_room);

    // Woken when a replica here becomes the leader of its group.
    [[nodiscard]] world::Signal& leads_more();

private:
    struct Parts;

    explicit Host(std::unique_ptr<Parts> parts);

    std::unique_ptr<Parts> parts_;
};

// Begins a group anew from a given state, while no host runs on the disk.
//
// The replica forgets its log and its promises, and starts from what `machine` holds now. All
// members must be given the same state, and must never hear the former group again. After an error
// or a crash this must be repeated before a host opens the log.
Task<Result<void>> refound(World& world, GroupSpec spec, Machine& machine);

}  // namespace distkv::multiraft
