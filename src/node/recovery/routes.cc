// A node's side of `distkv cluster recover`. The bodies are those of recovery.h.

#include "admin/api/operation.h"
#include "directory/splits.h"
#include "node/assembly.h"
#include "node/recovery/recovery.h"

namespace distkv::node {

using http::HttpReply;

namespace {

// A read of the directory takes two round trips, of at most 350 ms each.
constexpr Duration kMajorityAnswersWithin = std::chrono::seconds(1);

// Returns the replicas of this reactor that are not known to lack their data. One without a leader
// counts as whole, because after a restart its data may be in its log and not yet applied.
std::set<GroupId> whole_replicas(const Running& running) {
    std::set<GroupId> whole;
    for (const GroupId group : running.host.groups()) {
        const partition::StoreMachine* const here = running.store.find(group);
        if (here != nullptr && (running.host.find(group)->core.leader() == raft::kNobody ||
                                (here->now().state.is_decided() && here->now().has_copy()))) {
            whole.insert(group);
        }
    }
    return whole;
}

// Returns the last slots in the log of each replica. Even an entry that is not committed proves
// that the directory has decided the split.
Task<Result<directory::LoggedSlots>> logged_slots(Running& running) {
    directory::LoggedSlots all;
    for (const GroupId group : running.host.groups()) {
        const auto here = running.partitions.replicas.here(group);
        if (!here || running.host.log().find(group) == nullptr) {
            continue;
        }
        all[group] = here->machine.now().state.slots;
        const std::uint64_t last =
            std::min(here->group.core.log().last_index(), running.host.log().find(group)->last());
        for (std::uint64_t read = here->group.applied.at.index; read < last;) {
            const std::vector<raft::Entry> entries = CO_TRY(co_await running.host.read_log(
                group, {.first = read + 1, .last = last, .bytes_max = kRecoveryBytesMax}));
            for (const raft::Entry& entry : entries) {
                read = entry.index;
                if (entry.kind != raft::EntryKind::kNormal ||
                    !partition::is_steering(entry.body.view())) {
                    continue;
                }
                const auto decoded = CO_TRY(partition::decode_entry(entry.body.view(), {}));
                if (const auto* const next = std::get_if<partition::Configure>(&decoded.what)) {
                    all[group] = next->state.slots;
                }
            }
        }
    }
    co_return all;
}

// Returns the directory as it is after this node's whole log, committed or not. A node that has
// restarted may have acted on entries that it no longer knows to be committed, so they must be
// kept, as a new Raft leader would keep them.
Task<Result<SurvivorState>> survivor_state_of(Running& running) {
    std::optional<Recovery> taken = CO_TRY(co_await load_recovery(running.world));
    auto whole = co_await running.reactors.ask_all(&whole_replicas);
    auto logged = co_await running.reactors.ask_all(&logged_slots);
    if (std::min(whole.size(), logged.size()) < running.world.reactor_count()) {
        co_return fail(Errc::kRetry, "an event loop thread of this node does not answer");
    }
    const multiraft::GroupView* const group = running.host.find(directory::kDirectoryGroup);
    if (group == nullptr) {
        co_return fail(Errc::kRetry, "this node has no replica of the metadata group");
    }
    directory::State state = running.directory.state();
    SurvivorState survivor{
        .node = running.world.node(),
        .end = {.term = group->applied.at.term, .index = group->applied.at.index},
        .members = group->core.membership(),
        .taken = std::move(taken),
        .hears = running.probes.hears_of(),
        .whole = {}};
    for (std::set<GroupId>& some : whole) {
        survivor.whole.merge(some);
    }
    const std::uint64_t last =
        std::min(group->core.log().last_index(), running.host.log().find(group->id)->last());
    while (survivor.end.index < last) {
        const std::vector<raft::Entry> entries = CO_TRY(co_await running.host.read_log(
            directory::kDirectoryGroup,
            {.first = survivor.end.index + 1, .last = last, .bytes_max = kRecoveryBytesMax}));
        for (const raft::Entry& entry : entries) {
            if (entry.kind == raft::EntryKind::kNormal) {
                static_cast<void>(
                    state.apply(CO_TRY(directory::decode_command(entry.body.view()))));
            }
            survivor.end = {.term = entry.term, .index = entry.index};
        }
    }
    if (!state.exists()) {
        co_return fail(Errc::kRetry, "this node does not know its cluster yet");
    }
    survivor.directory = state.contents();
    for (directory::LoggedSlots& some : logged) {
        survivor.logged.merge(some);
    }
    std::erase_if(survivor.logged, [&state](const auto& at) {
        const directory::Branch* const branch = state.find(at.first);
        return branch == nullptr || at.second == model::SlotRange() ||
               directory::width_of(at.second) >= directory::width_of(branch->slots);
    });
    co_return survivor;
}

Task<Result<HttpReply>> show_survivor_state(Running& running) {
    const SurvivorState survivor = CO_TRY(co_await survivor_state_of(running));
    co_return HttpReply{.fields = {{"Content-Type", "application/octet-stream"}},
                        .body = encode(survivor)};
}

class RecoveryTaker {
public:
    RecoveryTaker(Running& running, std::function<void()> start_again)
        : running_(running), start_again_(std::move(start_again)) {}

    Task<Result<HttpReply>> operator()(admin::Call& call) {
        Result<Recovery> recovery = decode_recovery(call.turn.request.body);
        if (!recovery) {
            co_return fail(Errc::kInvalid,
                           "the body is not a recovery; use `distkv cluster recover`");
        }
        CO_TRY(co_await take(*std::move(recovery)));
        co_return http::http_json(wire::Json::Object());
    }

private:
    Task<Result<void>> take(Recovery recovery) {
        World& world = running_.world;
        if (co_await running_.directory.catch_up(world.budget(kMajorityAnswersWithin))) {
            co_return fail(Errc::kInvalid, "a majority of the metadata group's voters answers");
        }
        if (!start_again_) {
            co_return fail(Errc::kInvalid, "only nodes of `distkv server` can be recovered");
        }
        const SurvivorState here = CO_TRY(co_await survivor_state_of(running_));
        if (here.taken != recovery) {
            CO_TRY(check_recovery(recovery, here));
            if (std::exchange(saves_, true)) {
                co_return fail(Errc::kInvalid,
                               "this node has begun another recovery; restart it if it does "
                               "not restart by itself");
            }
            CO_TRY(co_await save_recovery(world, std::move(recovery)));
        }
        start_again_();
        world.ask_to_stop();
        co_return Result<void>();
    }

    Running& running_;
    std::function<void()> start_again_;
    bool saves_ = false;
};

}  // namespace

std::vector<http::HttpRoute> recovery_routes(Running& running, std::function<void()> start_again) {
    constexpr admin::Endpoint kShow{
        "getRecovery", "GET", kRecoveryPath, admin::Permission::kClusterAdmin,
        "Returns this node's copy of the cluster's metadata to `distkv cluster recover`; binary."};
    constexpr admin::Endpoint kTake{
        "takeRecovery",
        "POST",
        kRecoveryPath,
        admin::Permission::kClusterAdmin,
        "Takes new metadata from `distkv cluster recover`, and restarts the node.",
        "",
        kRecoveryBytesMax};
    const http::Schema bytes = http::schema_of<http::schema::Octets>;
    return {http::HttpRoute(kShow, {}, {{200, {bytes}}}, admin::answer_by([&running](admin::Call&) {
                                return show_survivor_state(running);
                            })),
            http::HttpRoute(kTake, {.body = bytes}, {{200, {http::schema_of<http::schema::Empty>}}},
                            admin::answer_by(RecoveryTaker(running, std::move(start_again))))};
}

}  // namespace distkv::node
