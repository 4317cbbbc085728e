// Puts the parts of a host together, and hands each request to the part that serves it.
#include "multiraft/host.h"

#include "multiraft/group.h"
#include "multiraft/quorum_reads.h"

namespace distkv::multiraft {

using raft::Position;
using world::Address;

namespace {

// The largest value plus its overhead: the entry's header, names, an answer.
constexpr std::size_t kBodyBytesMax = base::limits::kValueBytesMax + (std::size_t{640} << 10);

}  // namespace

// The parts refer to each other, so none may call another in its constructor.
struct Host::Parts : Context {
    Parts(World& its_world, HostOptions its_options, HostServices its_services)
        : Context{its_world, std::move(its_options), std::move(its_services)} {}

    Task<void> write_log() { loop.fail(co_await log->run()); }

    Task<void> end_with_world() {
        while (!world.stopping()) {
            co_await world.stop_signal().wait();
        }
        loop.end();
    }

    Task<void> pulse() {
        for (;;) {
            co_await world.sleep_aligned(sleep.pulse_interval());
            replicas.restart_damaged();
            elections.report();
            sleep.pulse();
        }
    }

    // Hands an item of a frame to the one part that has a take() for it.
    void take(Address from, auto& item) {
        if constexpr (requires { loop.take(from, item); }) {
            loop.take(from, item);
        } else if constexpr (requires { sleep.take(from, item); }) {
            sleep.take(from, item);
        } else if constexpr (requires { snapshots.take(from, item); }) {
            snapshots.take(from, item);
        } else {
            quorum_reads.take(from, item);
        }
    }

    // Whether the replica holds the lease, and has applied all committed entries.
    bool is_current(Group* group) {
        if (group == nullptr || group->loading) {
            return false;
        }
        sleep.update_core(*group);
        return group->applied.at.index >= group->core.commit() &&
               world.mono_now() < group->core.lease_until();
    }

    Elections elections{*this};
    Loop loop{*this, elections, sleep, snapshots, retention, replicas};
    QuorumReads quorum_reads{*this, loop, sleep};
    Sleep sleep{*this, loop};
    Retention retention{*this, loop};
    Snapshots snapshots{*this, loop, sleep, retention};
    Replicas replicas{*this, loop, sleep, snapshots, tasks};
    world::Scope tasks{world.scheduler()};  // Last, so its tasks end before the parts they use.
};

Host::Host(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}

// The groups go first, because their tasks still use the parts as they end.
Host::~Host() {
    parts_->groups.clear();
}

Task<Result<std::unique_ptr<Host>>> Host::open(World& world, HostOptions options,
                                               HostServices services) {
    std::unique_ptr<Host> host(
        new Host(std::make_unique<Parts>(world, std::move(options), std::move(services))));
    Parts& parts = *host->parts_;
    parts.log = CO_TRY(co_await wal::Log::open(world, parts.options.log));
    parts.tasks.spawn("log", parts.write_log());
    CO_TRY(co_await parts.replicas.start_all());
    co_return host;
}

Task<Result<void>> Host::run() {
    if (parts_->options.ends_with_world) {
        parts_->tasks.spawn("stop", parts_->end_with_world());
    }
    parts_->tasks.spawn("pulse", parts_->pulse());
    parts_->tasks.spawn("retain", parts_->retention.run());
    co_return co_await parts_->loop.run();
}

void Host::end() {
    parts_->loop.end();
}

void Host::receive(const world::Frame& frame) {
    Result<std::vector<Item>> items = decode_frame(frame.payload);
    if (!items) {
        parts_->world.mark(world::Mark::kFrameMalformed);
        return;
    }
    for (Item& item : *items) {
        std::visit([&](auto& what) { parts_->take(frame.from, what); }, item);
    }
}

Task<Result<void>> Host::create(GroupSpec spec) {
    return parts_->replicas.create(std::move(spec));
}

Task<Result<void>> Host::destroy(GroupId id) {
    return parts_->replicas.destroy(id);
}

// ---- proposals

Result<Position> Host::append(GroupId id, raft::Body body) {
    Group* const group = parts_->find(id);
    if (group == nullptr) {
        return not_here(id);
    }
    if (body.size() > kBodyBytesMax) {
        return fail(Errc::kInvalid, "an entry of {} bytes; at most {} are allowed", body.size(),
                    kBodyBytesMax);
    }
    if (!parts_->has_room && !parts_->services.is_essential(id, body.view())) {
        return fail(Errc::kRetry, "the leader's disk is full");
    }
    return parts_->loop.propose(*group, std::move(body));
}

bool Host::extend(GroupId id, Position at, ByteView more) {
    Group* const group = parts_->find(id);
    return group != nullptr && parts_->has_room && group->core.extend(at, more);
}

void Host::watch(GroupId id, Position at, Reply& reply) {
    Group* const group = parts_->find(id);
    CHECK(group != nullptr);
    group->calls.add_proposal(at, reply.number());
}

Task<Result<void>> Host::outcome(GroupId id, Position at) {
    Reply reply(parts_->world);
    watch(id, at, reply);
    static_cast<void>(CO_TRY(co_await reply.wait()));
    co_return Result<void>();
}

Task<Result<Position>> Host::propose(GroupId id, raft::Body body) {
    const Position at = CO_TRY(append(id, std::move(body)));
    CO_TRY(co_await outcome(id, at));
    co_return at;
}

Task<Result<Position>> Host::change(GroupId id, raft::Change change) {
    Group* const group = parts_->find(id);
    if (group == nullptr) {
        co_return not_here(id);
    }
    Reply reply(parts_->world);
    group->calls.add_change(reply.number());
    parts_->loop.request(*group, raft::ProposeChange{reply.number(), std::move(change)});
    co_return co_await reply.wait();
}

Task<Result<void>> Host::transfer(GroupId id, raft::ReplicaId to) {
    Group* const group = parts_->find(id);
    if (group == nullptr) {
        co_return not_here(id);
    }
    Reply reply(parts_->world);
    group->calls.add_transfer(reply.number());
    parts_->loop.request(*group, raft::Transfer{.ticket = reply.number(), .to = to});
    static_cast<void>(CO_TRY(co_await reply.wait()));
    co_return Result<void>();
}

// ---- reads and time

bool Host::is_current(GroupId id) {
    return parts_->is_current(parts_->find(id));
}

std::optional<std::uint64_t> Host::lease_index(GroupId id) {
    Group* const group = parts_->find(id);
    if (!parts_->is_current(group)) {
        return std::nullopt;
    }
    parts_->sleep.keep_awake(*group);
    return group->applied.at.index;
}

Task<Result<std::uint64_t>> Host::read(GroupId id, ReadKind kind) {
    Group* const group = parts_->find(id);
    if (group == nullptr) {
        co_return not_here(id);
    }
    if (kind == ReadKind::kQuorum) {
        co_return co_await parts_->quorum_reads.read(*group);
    }
    Reply reply(parts_->world);
    group->calls.add_read(reply.number());
    parts_->loop.request(
        *group, raft::Read{.ticket = reply.number(), .may_use_lease = kind == ReadKind::kLease});
    const Position at = CO_TRY(co_await reply.wait());
    co_return at.index;
}

void Host::want_ceiling(GroupId id, Hlc up_to) {
    if (Group* const group = parts_->find(id)) {
        parts_->loop.step(*group, raft::WantCeiling{up_to});
    }
}

Task<Result<void>> Host::ceiling_reaches(GroupId id, Hlc stamp) {
    Group* const group = parts_->find(id);
    if (group == nullptr) {
        co_return not_here(id);
    }
    parts_->loop.step(*group, raft::WantCeiling{stamp});
    Reply reply(parts_->world);
    group->calls.add_ceiling(stamp, reply.number());
    static_cast<void>(CO_TRY(co_await reply.wait()));
    co_return Result<void>();
}

Hlc Host::closed(GroupId id) const {
    const Group* const group = parts_->find(id);
    return group == nullptr ? Hlc{} : parts_->sleep.closed(*group);
}

// ---- the log

Task<Result<std::vector<raft::Entry>>> Host::committed(GroupId id, std::uint64_t after,
                                                       std::size_t bytes_max) {
    const Group* const group = parts_->find(id);
    if (group == nullptr || after >= group->applied.at.index) {
        co_return std::vector<raft::Entry>();
    }
    co_return co_await read_log(
        id, {.first = after + 1, .last = group->applied.at.index, .bytes_max = bytes_max});
}

Task<Result<std::vector<raft::Entry>>> Host::read_log(GroupId id, raft::Fetch what) {
    return read_entries(*parts_->log, id, what);
}

void Host::keep_log(GroupId id, std::uint64_t index) {
    if (Group* const group = parts_->find(id)) {
        parts_->retention.keep_log(*group, index);
    }
}

void Host::flush_soon(GroupId id) {
    if (Group* const group = parts_->find(id)) {
        parts_->retention.flush_soon(*group);
    }
}

void Host::pin_log(GroupId id, std::uint64_t index) {
    if (Group* const group = parts_->find(id)) {
        Retention::pin_log(*group, index);
    }
}

void Host::set_room(bool has_room) {
    if (std::exchange(parts_->has_room, has_room) && !has_room) {
        parts_->retention.after_disk_filled();
    }
}

// ---- what the host knows

const GroupView* Host::find(GroupId id) const {
    return parts_->find(id);
}

const Machine* Host::machine(GroupId id) const {
    const Group* const group = parts_->find(id);
    return group == nullptr ? nullptr : group->machine.get();
}

std::vector<GroupId> Host::groups() const {
    std::vector<GroupId> all;
    for (const auto& [id, group] : parts_->groups) {
        all.push_back(id);
    }
    return all;
}

std::vector<GroupId> Host::leftovers() const {
    return parts_->replicas.leftovers();
}

const std::vector<LostReplica>& Host::lost() const {
    return parts_->replicas.lost();
}

const HostCounts& Host::counts() const {
    return parts_->counts;
}

const wal::Log& Host::log() const {
    return *parts_->log;
}

void Host::renew_log() {
    parts_->log->renew();
}

std::uint64_t Host::flushed(GroupId id) const {
    const Group* const group = parts_->find(id);
    return group == nullptr ? 0 : group->retention.flushed;
}

std::size_t Host::sleeping() const {
    return parts_->sleep.sleeping();
}

world::Signal& Host::leads_more() {
    return parts_->loop.leads_more();
}

void Host::spare_pulses(std::optional<std::vector<Address>> watched) {
    parts_->sleep.spare_pulses(std::move(watched));
}

Link Host::link_to(Address there) const {
    return parts_->sleep.link_to(there, true);
}

void Host::borrow_links(std::map<Address, Link> links) {
    parts_->sleep.borrow_links(std::move(links));
}

bool Host::is_silent(Address there) const {
    return parts_->sleep.link_to(there).is_silent;
}

Duration Host::round_trip(Address to) const {
    return parts_->sleep.link_to(to).round_trip;
}

std::optional<Duration> Host::measured_round_trip(Address to) const {
    return link_to(to).measured;
}

std::optional<Address> Host::detour_to(Address silent, const MayRelay& may_relay) {
    return parts_->sleep.detour_to(silent, may_relay);
}

}  // namespace distkv::multiraft
