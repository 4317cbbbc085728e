// Five simulated nodes with real partitions and coordinators, but without a control plane. They
// share one directory, and each group has one replica. So nothing moves unless a test moves it.
//
//     region "here"   node 1 leads the keys a and b, on two reactors; node 2 c; node 3 d
//     region "far"    node 4 has the branches, if there are any; node 5 has no data
//
// Time passes only while a test waits, so it can cause a fault between any two events.
#pragma once

#include <any>

#include <gtest/gtest.h>

#include "clock/ceiling_file.h"
#include "commands/table.h"
#include "coordinator/coordinator.h"
#include "directory/branch.h"
#include "memory_engine/memory_engine.h"
#include "model/slot.h"
#include "sim/planet.h"
namespace distkv::coordinator::test {

inline constexpr KeyspaceId kKeyspace{2};
inline constexpr model::RegionId kHere{1};
inline constexpr model::RegionId kFar{2};
inline constexpr world::Address kBranches{{4}, {0}};
inline constexpr world::Address kOutsider{{5}, {0}};

inline std::vector<ByteView> pieces_of(ByteView text, ByteView between) {
    std::vector<ByteView> pieces;
    for (std::size_t at = 0; at < text.size(); at += pieces.back().size() + between.size()) {
        pieces.push_back(text.substr(at, text.find(between, at) - at));
    }
    return pieces;
}

// Parses commands that are separated by a comma and a blank.
inline std::vector<model::Op> ops_of(ByteView lines) {
    commands::Plan plan;
    for (const ByteView line : pieces_of(lines, ", ")) {
        const std::vector<ByteView> words = pieces_of(line, " ");
        const commands::Command& row = *commands::row_for(words);
        if (const auto* const make = std::get_if<commands::MakePlan>(&row.how)) {
            EXPECT_TRUE((*make)(words, plan));
        } else {
            plan.ops.push_back(
                commands::call_of(words, row.flags, row.keys, wire::RespVersion::k2));
        }
    }
    return plan.ops;
}

// A final refusal is shown by its first word, such as "LOST".
inline std::string text_of(const Error& error) {
    return error.code == Errc::kUnknown ? "unknown"
           : error.code == Errc::kRetry ? "not done"
                                        : error.detail.substr(0, error.detail.find(' '));
}

// Returns the answers with blanks between them. A dash stands for no value.
inline std::string text_of(const Result<model::Reply>& reply) {
    if (!reply || reply->watched_changed) {
        return reply ? "watched key changed" : text_of(reply.error());
    }
    std::string text;
    for (const model::OpReply& each : reply->answers) {
        const auto* const bytes = std::get_if<model::MaybeBytes>(&each.answer);
        const auto* const error = std::get_if<Error>(&each.answer);
        text += text.empty() ? "" : " ";
        text += bytes != nullptr   ? bytes->value_or("-")
                : error != nullptr ? text_of(*error)
                                   : std::to_string(std::get<std::int64_t>(each.answer));
    }
    return text;
}

class SmallCluster {
public:
    enum class Branches : std::uint8_t { kNone, kAsync, kStandby, kActive };
    struct Reactor : Coordinator::Parts {
        Coordinator& coordinator;
        world::Scope& clients;    // The tasks of start() and send().
        std::any companion = {};  // What Options::companion has left here for the test.
    };
    struct Options {
        Branches branches = Branches::kNone;
        directory::Pin pin = {};
        std::uint32_t feature_level = model::kFeatureLevelKnown;
        multiraft::HostOptions host = {};
        std::function<Task<void>(Reactor&)> companion = {};  // It runs on each reactor.
    };
    struct Asking {
        model::Context context = {};  // Its keyspace and its budget are filled in.
        std::vector<model::Watched> watched = {};
        bool is_pipeline = false;  // If not, the operations are one atomic request.
        Duration timeout = 20s;
    };
    // It is empty until the task that it stands for has ended.
    template <class T>
    using Later = std::shared_ptr<std::optional<T>>;
    using Sent = Later<Result<model::Reply>>;

    explicit SmallCluster(Options options) : options_(std::move(options)) {
        add_members();
        add_keyspace();
        planet_.run([this] { return reactors_.size() == 6; });
        pass(2s);
    }

    // ---- Time

    // Returns right after the event that makes the condition true.
    void pass_until(const std::function<bool()>& holds) {
        while (!holds()) {
            CHECK(planet_.stage().events.run_next(planet_.ends_at()), "the test waits in vain");
        }
    }
    void pass(Duration length) {
        bool has_passed = false;
        planet_.stage().events.schedule_in(length, [&has_passed] { has_passed = true; });
        pass_until([&has_passed] { return has_passed; });
    }
    template <class T>
    Later<T> start(world::Address where, Task<T> task) {
        const auto keep = [](Task<T> work, Later<T> end) -> Task<void> {
            *end = co_await std::move(work);
        };
        const auto end = std::make_shared<std::optional<T>>();
        at(where).clients.spawn("client", keep(std::move(task), end));
        // No event has woken the reactor, so the task would wait for its next timer.
        planet_.stage().events.schedule_in({}, [&node = planet_.node(where.node)] {
            if (!node.paused()) {
                node.pause();
                node.resume();
            }
        });
        return end;
    }
    template <class T>
    T await(const Later<T>& end) {
        pass_until([&end] { return end->has_value(); });
        return **end;
    }

    // ---- Requests

    Sent send(world::Address from, std::vector<model::Op> ops, Asking how) {
        how.context.keyspace = kKeyspace;
        how.context.budget = time::Budget::starting(at(from).world.mono_now(), how.timeout);
        return start(from, ask(at(from).coordinator, std::move(ops), std::move(how)));
    }
    Sent send(ByteView lines) { return send(kOutsider, ops_of(lines), {}); }
    std::string hear(const Sent& sent) { return text_of(await(sent)); }
    std::string say(world::Address from, ByteView lines, Asking how) {
        return hear(send(from, ops_of(lines), std::move(how)));
    }
    std::string say(ByteView lines) { return hear(send(lines)); }

    // ---- Places

    // Waits until the reactor has started.
    Reactor& at(world::Address where) {
        pass_until([&] { return reactors_.contains(where); });
        return *reactors_.at(where);
    }
    [[nodiscard]] GroupId group_of(ByteView key, model::RegionId region = kHere) const {
        return directory_.branch_of(kKeyspace, model::slot_of(key), region).value();
    }
    [[nodiscard]] world::Address leader_of(GroupId group) const {
        const directory::Replica& only = directory_.find(group)->replicas.begin()->second;
        return {only.node, only.reactor};
    }
    [[nodiscard]] world::Address home_of(ByteView key) const { return leader_of(group_of(key)); }
    const partition::Record& record_of(ByteView key, model::RegionId region = kHere) {
        const GroupId group = group_of(key, region);
        return at(leader_of(group)).partitions.replicas.store().find(group)->now();
    }
    [[nodiscard]] const directory::Branch& branch_of(ByteView key) const {
        return *directory_.find(group_of(key));
    }
    void change(const directory::Command& command) {
        const auto answer = directory_.apply(command);
        CHECK(answer.has_value(), answer.error().detail);
    }

    // ---- Faults

    // These two change only one direction of a link.
    void cut(world::Address from, world::Address to) { planet_.fabric().cut(from.node, to.node); }
    void mend(world::Address from, world::Address to) { planet_.fabric().mend(from.node, to.node); }
    sim::Node& machine(world::Address where) { return planet_.node(where.node); }
    void crash(world::Address where) {
        std::erase_if(reactors_, [&](const auto& each) { return each.first.node == where.node; });
        machine(where).crash();
    }
    void restart(world::Address where) {
        crash(where);
        machine(where).start();
    }
    // A node's copy of the directory is empty while its replica loads a snapshot.
    void pass_without_directory(Duration length) {
        directory::State kept = std::exchange(directory_, {});
        pass(length);
        directory_ = std::move(kept);
    }
    // From now on nothing can be sent to that node, as if the others had started after its removal.
    void forget_address_of(world::Address gone) {
        planet_.stage().peers_are_strangers = true;
        for (const auto& [from, reactor] : reactors_) {
            for (const auto& [to, other] : reactors_) {
                if (to.node != gone.node) {
                    EXPECT_TRUE(
                        reactor->world.network().introduce(to, fmt::format("node-{}:1", to.node)));
                }
            }
        }
    }

private:
    // The answers of a pipeline are gathered in one reply, where each may be an error. Operations
    // that were left for another round have none.
    static Task<Result<model::Reply>> ask(Coordinator& coordinator, std::vector<model::Op> ops,
                                          Asking how) {
        if (!how.is_pipeline) {
            co_return co_await coordinator.execute(
                {.context = how.context, .watched = how.watched, .ops = ops});
        }
        model::Reply all;
        const auto results = co_await coordinator.execute_each(how.context, ops);
        for (const auto& done : results) {
            if (model::is_left(done)) {
                continue;
            }
            all.answers.push_back(done ? done->reply : model::OpReply{.answer = done.error()});
            all.at = std::max(all.at, done ? done->at : Hlc{});
        }
        co_return all;
    }

    void add_members() {
        const auto info_of = [](std::uint64_t node) {
            return directory::MemberInfo{.endpoints = {.peer = fmt::format("node-{}:1", node)},
                                         .feature_level = model::kFeatureLevelKnown,
                                         .reactors = node == 1 ? 2U : 1U};
        };
        change(directory::Bootstrap{.cluster = {1},
                                    .name = "small",
                                    .created = {1},
                                    .feature_level = options_.feature_level,
                                    .region = "here",
                                    .incarnation = {{1}},
                                    .info = info_of(1),
                                    .partitions = 2});
        for (std::uint8_t node = 2; node <= 5; ++node) {
            change(directory::Join{{{node}}, node <= 3 ? "here" : "far", info_of(node), {1}});
            change(directory::StartServing{{node}});
        }
    }

    // By their slots, the keys have the order b, c, d, a.
    void add_keyspace() {
        using Nodes = std::vector<NodeId>;
        const bool has_branches = options_.branches != Branches::kNone;
        change(directory::CreateKeyspace{
            .name = "tested",
            .policy = {.level = model::Level::kSession,
                       .protection = {.acknowledge = options_.branches == Branches::kStandby
                                                         ? directory::Acknowledge::kSemiSync
                                                         : directory::Acknowledge::kAsync},
                       .mode_setting = options_.branches == Branches::kActive
                                           ? directory::ModeSetting(directory::Active{})
                                           : directory::Primary{},
                       .pin = options_.pin},
            .created = {1},
            .placement = {Nodes{{1}}, Nodes{{2}}, Nodes{{3}}, Nodes{{1}}},
            .regions = has_branches ? std::vector{kHere, kFar} : std::vector{kHere}});
        if (has_branches) {
            change(directory::OpenBranches{kKeyspace, kFar, {4, Nodes{kBranches.node}}});
        }
        for (const GroupId group : directory_.branches_in(kKeyspace)) {
            const raft::ReplicaId only = directory_.find(group)->initial.front();
            change(directory::ReportMembers{group, 1, 1, {{only, directory::Role::kVoter}}});
        }
        CHECK(home_of("a") != home_of("b"));
    }

    [[nodiscard]] partition::GroupState state_of(GroupId group) const {
        const directory::Branch& branch = *directory_.find(group);
        partition::GroupState state{.keyspace = kKeyspace,
                                    .policy_version = directory_.policy_version_of(branch),
                                    .lineage = group.value,
                                    .epoch = branch.epoch,
                                    .slots = branch.slots,
                                    .own_space = model::space_of(group)};
        if (branch.rules().has_peers) {
            const GroupId peer = directory_.peers_of(group).front();
            state.origin = directory::origin_of(group, branch);
            state.peers = {directory::origin_of(peer, *directory_.find(peer))};
            state.is_founder = true;
            return state;
        }
        state.follows = branch.follows;
        state.has_branches = options_.branches != Branches::kNone;
        if (options_.branches == Branches::kStandby && branch.is_home()) {
            state.has_standbys = true;
            state.standbys_version = 1;
            state.standbys = directory_.others_of(group);
        }
        return state;
    }

    Task<void> found_groups(Reactor& here) {
        for (const GroupId group : directory_.branches_on(here.world.node())) {
            const directory::Branch& branch = *directory_.find(group);
            if (branch.keyspace != kKeyspace || leader_of(group) != here.world.address() ||
                here.host.find(group) != nullptr) {
                continue;
            }
            multiraft::GroupSpec spec{.group = group, .replica = branch.initial.front()};
            spec.membership.voters.push_back({.id = spec.replica});
            EXPECT_TRUE(co_await here.host.create(spec));
            while (!co_await here.partitions.writes.configure(group, state_of(group))) {
                co_await here.world.sleep_for(10ms);
            }
        }
    }

    Task<void> serve(World& world) {
        const std::string folder = world::folder_of(world.reactor());
        clock::CeilingFile file(world, folder + "clock");
        const auto floor = co_await file.load();
        clock::DurableClock clock(world, std::move(file), *floor, 500ms);
        co_await clock.catch_up();
        auto engine =
            co_await memory_engine::MemoryEngine::open(world, {.directory = folder + "rows"});
        partition::Store store(world, std::move(engine).value(), std::size_t{1} << 20);
        multiraft::HostOptions own = options_.host;
        own.log.directory.insert(0, folder);
        own.log.zeros_ahead = 4096;
        own.snapshots.insert(0, folder);
        const multiraft::HostServices services{
            .address_of = [this](GroupId group, raft::ReplicaId) { return leader_of(group); },
            .make_machine =
                [&store](GroupId group, raft::ReplicaId) {
                    return std::make_unique<partition::StoreMachine>(store, group);
                }};
        const auto host = (co_await multiraft::Host::open(world, own, services)).value();
        partition::Partitions partitions(world, *host, store, clock, {});
        world::Switchboard switchboard(world);
        peer::Calls calls(world, switchboard);
        const Coordinator::Parts parts{
            world, calls, *host, partitions, clock, [this]() -> const auto& { return directory_; }};
        Coordinator coordinator(parts);
        world::Scope actors(world.scheduler());
        const peer::Calls::Serving serving(calls);
        world::Scope clients(world.scheduler());
        Reactor here{parts, coordinator, clients};
        actors.spawn("clock", clock.keep());
        actors.spawn("host", [](multiraft::Host& its) -> Task<void> {
            EXPECT_TRUE(co_await its.run());
        }(*host));
        if (options_.companion) {
            actors.spawn("companion", options_.companion(here));
        }
        actors.spawn("frames", switchboard.run());
        co_await found_groups(here);
        reactors_[world.address()] = &here;
        co_await actors.join();
    }

    Options options_;
    directory::State directory_;
    std::map<world::Address, Reactor*> reactors_;
    sim::Planet planet_{{.seed = 1,
                         .sites = std::vector<sim::Site>(5),
                         .length = 10min,
                         .heal_percent = 99,
                         .weather = sim::Weather::calm(),
                         .reactors_per_node = 1,
                         .reactors = {2}},
                        [this](World& world) { return serve(world); }};
};

}  // namespace distkv::coordinator::test
