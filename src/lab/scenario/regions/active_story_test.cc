#include "scenario/regions/active_story_test.h"

#include <filesystem>

#include <gtest/gtest.h>

#include "backup/restore.h"
#include "backup/run.h"
#include "model/hidden.h"
#include "model/slot.h"
#include "scenario/regions/visitor_test.h"
#include "storage/key_change_test.h"
#include "storage/key_load.h"

namespace distkv::scenario::test {
namespace {

class ActiveStory {
public:
    explicit ActiveStory(Visitor& visitor) : visitor_(visitor) {}
    ~ActiveStory() { std::filesystem::remove_all(folder_); }

    Task<void> tell(std::string_view story) {
        co_await administer("POST", "/v1/keyspaces",
                            R"({"name":"carts","mode":"active","partitions":2})");
        for (const std::string& line : split(story, '\n')) {
            const TxnWords words = split(line);
            if (!words.empty()) {
                const bool is_of_backups =
                    words[0] == "save" || words[0] == "moment" || words[0] == "revive";
                auto step = words[0].ends_with(':')
                                ? ask(words[0][0], line.substr(line.find(':') + 1))
                            : is_of_backups ? use_backups(words)
                                            : act(words);
                co_await std::move(step);
            }
        }
    }

private:
    Task<void> administer(std::string method, std::string path, std::string body,
                          std::string wanted = "", int hundreds = 2, std::uint64_t at = 1) {
        admin::HttpQuestion question{
            .method = method, .target = path, .body = body, .is_json = !body.empty()};
        const auto answer = co_await ask_http(visitor_.node.world, at, std::move(question), 30s);
        EXPECT_EQ(answer.status / 100, hundreds) << answer.body;
        EXPECT_TRUE(answer.body.contains(wanted)) << wanted << " in " << answer.body;
    }

    // The client runs beside its node, so that no cut comes between them.
    Task<void> ask_there(std::uint64_t node, std::string commands, std::string& said) {
        const Visitor local{planet_, *planet_.running(node), 40s};
        said = co_await local.last(node, "SELECT carts," + spelled(commands));
    }

    Task<void> ask(char who, std::string line) {
        if (line.contains('$')) {
            line.replace(line.find('$'), 1, kept_);
        }
        const std::size_t arrow = std::min(line.find(" => "), line.find(" ~> "));
        for (const char node : who == '*' ? "123" : std::string{who}) {
            std::string said;
            planet_.spawn(node - '0', ask_there(node - '0', line.substr(0, arrow), said));
            while (said.empty()) {
                co_await visitor_.node.world.sleep_for(10ms);
            }
            if (arrow == std::string::npos) {
                EXPECT_FALSE(said.starts_with("failed")) << line << ": " << said;
                kept_ = line.contains("CONFLICTS")
                            ? said.substr(said.find_first_of("0123456789", said.find("id")), 28)
                        : line.contains("FEED") ? said.substr(9, said.find(',', 9) - 9)
                        : line.contains("SIBLINGS")
                            ? said.substr(said.rfind(' ') + 1, said.size() - said.rfind(' ') - 2)
                            : said;
            } else {
                const std::string wanted = line.substr(arrow + 4);
                EXPECT_TRUE(line[arrow + 1] == '=' ? said == wanted : said.contains(wanted))
                    << "node " << node << ":" << line << ", but " << said.substr(0, 600);
            }
        }
    }

    // MANY stands for 3,000 numbers.
    static std::string spelled(std::string commands) {
        std::string many;
        for (int i = 0; i < 3000 && commands.contains("MANY"); ++i) {
            many += fmt::format(" {}", i);
        }
        return many.empty() ? commands : commands.replace(commands.find("MANY"), 4, many);
    }

    Task<void> act(TxnWords words) {
        const auto node = [&](std::size_t i) { return NodeId{std::stoull(words.at(i))}; };
        World& world = visitor_.node.world;
        if (words[0] == "wait") {
            co_await world.sleep_for(1s * std::stoi(words[1]));
        } else if (words[0] == "cut" && words.size() > 1) {
            planet_.cut(node(1), node(2));
        } else if (words[0] == "mend") {
            planet_.mend(node(1), node(2));
        } else if (words[0] == "cut" || words[0] == "heal") {
            co_await world.sleep_for(1s);
            for (std::uint64_t one = 1; one <= 3; ++one) {
                words[0] == "cut" ? planet_.cut({one}, {one % 3 + 1})
                                  : planet_.mend({one}, {one % 3 + 1});
            }
            const auto pause = words[0] == "cut" ? 0s : 15s;
            co_await world.sleep_for(pause);
        } else if (words[0] == "regions") {
            const directory::State& state = visitor_.node.directory.state();
            directory::SetRegions command{.keyspace = *state.keyspace_named("carts")};
            command.expected_version = state.find(command.keyspace)->policy_version;
            for (const std::string& name : split(words[1], ',')) {
                command.regions.push_back(*state.region_named(name));
            }
            co_await ThreeNodes::submit(visitor_.node, command, 10s);
            co_await world.sleep_for(10s);
        } else if (words[0] == "set") {
            co_await administer("PUT", "/v1/keyspaces/carts/" + words[1] + "?forced=true",
                                fmt::format(R"({{"{}":"{}"}})", words[1], joined(words, 2)));
            co_await world.sleep_for(2s);
        } else if (words[0] == "pause") {
            co_await administer("POST", "/v1/regions/" + words[1] + "/pause?keyspace=carts", "");
        } else if (words[0] == "get") {
            co_await administer("GET", words[1], "", joined(words, 2));
        } else if (words[0] == "PUT" || words[0] == "POST" || words[0] == "DELETE") {
            const std::string body = words.size() > 2 ? words[2] : "";
            const std::string wanted = words.size() > 3 ? joined(words, 3) : "";
            co_await administer(words[0], words[1], body, wanted);
        } else if (words[0] == "refused") {
            co_await administer("PUT", words[1], words[2], joined(words, 3), 4);
        } else if (words[0] == "away" || words[0] == "back" || words[0] == "crash" ||
                   words[0] == "start") {
            act_on_each(words[0], words[1]);
            const auto pause = words[0] == "back" ? 20s : 1s;
            co_await world.sleep_for(pause);
        } else if (words[0] == "until") {
            const directory::State& state = visitor_.node.directory.state();
            const KeyspaceId id = *state.keyspace_named("carts");
            const auto is_sealed = [&](GroupId home) { return state.find(home)->is_sealed; };
            while (words[1] == "sealed" ? !std::ranges::all_of(state.branches_in(id), is_sealed)
                                        : state.find(id)->changing > 0) {
                co_await world.sleep_for(1ms);
            }
        } else if (words[0] == "remains") {
            EXPECT_EQ(remains_on(*planet_.running(node(1).value)), std::stoi(words[2]));
        } else if (words[0] == "losses") {
            EXPECT_EQ(visitor_.node.coordinator.losses().all.size(), std::stoull(words[1]));
        } else if (words[0] == "rot") {
            planet_.spawn(node(1).value, rot(planet_.running(node(1).value)->store, words[2]));
            co_await world.sleep_for(100ms);
        } else if (words[0] == "differences") {
            EXPECT_GT(planet_.running(node(1).value)->partitions.merger.counts().backlogs, 2U);
        } else if (words[0] == "clean") {
            co_await world.sleep_for(25s);
            co_await expect_no_rows();
        } else {
            co_await disturb(words);
        }
    }

    Task<void> use_backups(TxnWords words) {
        World& world = visitor_.node.world;
        admin::Calls calls(world,
                           [&](admin::HttpQuestion one) -> Task<Result<admin::HttpCallResult>> {
                               co_return co_await ask_http(world, 1, std::move(one), 30s);
                           });
        if (folder_.empty()) {
            folder_ = testing::TempDir() + "backupXXXXXX";
            ::mkdtemp(folder_.data());
        }
        const backup::Archive archive{backup::directory_store(folder_)};
        const backup::Reporter teller;
        if (words[0] == "moment") {
            co_await world.sleep_for(1s);
            moment_ = Hlc::at(world.wall_now());
            co_await world.sleep_for(1s);
        } else if (words[0] == "save") {
            const auto outcome = (co_await backup::run(calls, archive, {"carts"}, teller)).value();
            EXPECT_EQ(outcome.lacks, "");
            EXPECT_EQ(outcome.saved.at(0).is_full, words[1] == "base");
        } else {
            const backup::RestoreOptions what{"carts", words[1], std::exchange(moment_, {})};
            const auto restored = co_await backup::restore(calls, archive, what, teller);
            EXPECT_TRUE(restored) << restored.error().detail;
        }
    }

    Task<void> disturb(TxnWords words) {
        const NodeId node{std::stoull(words.at(1))};
        World& world = visitor_.node.world;
        if (words[0] == "skew") {
            planet_.planet().node(node).clock().jump(1s * std::stoi(words[2]));
        } else if (words[0] == "status") {
            const auto answer = co_await ask_http(world, node.value, {.target = words[2]}, 5s);
            EXPECT_EQ(answer.status, std::stoi(words[3])) << words[2] << ": " << answer.body;
        } else if (words[0] == "release") {
            const std::string agreed =
                R"(,"release":[{"name":{"text":"seats"},"units":)" + words[3] + "}]";
            const std::string body =
                R"({"keyspace":"carts")" + (words[3] == "?" ? "" : agreed) + "}";
            co_await administer("POST", "/v1/regions/" + words[2] + "/release", body,
                                joined(words, 5), std::stoi(words[4]) / 100, node.value);
        } else if (words[0] == "plant") {
            plant(planet_.running(node.value)->store);
        } else if (words[0] == "mute") {
            for (const NodeId to : {NodeId{node.value % 3 + 1}, NodeId{(node.value + 1) % 3 + 1}}) {
                planet_.planet().fabric().cut(node, to);
                planet_.at(1s * std::stoi(words[2]),
                           [=](ThreeNodes& its) { its.planet().fabric().mend(node, to); });
            }
        } else if (words[0] == "reap") {
            planet_.spawn(node.value, reap(*planet_.running(node.value), words[2]));
        } else if (words[0] == "interrupt") {
            const auto has_piece = [](const auto& at) {
                const partition::Peering::Backlog& backlog = at.second->now().peering.backlog;
                return backlog.first < backlog.end;
            };
            const NodeId sender{std::stoull(words[2])};
            planet_.mend(node, sender);
            while (std::ranges::none_of(planet_.running(node.value)->store.machines(), has_piece)) {
                co_await world.sleep_for(10ms);
            }
            planet_.cut(node, sender);
        } else {
            planet_.at(0s, [this, verb = words[0], &its = planet_.planet().node(node)](
                               ThreeNodes&) { handle(verb, its); });
            const auto pause = words[0] == "backup" ? 1s : 8s;
            co_await world.sleep_for(pause);
        }
    }

    void act_on_each(const std::string& verb, const std::string& digits) {
        for (const char digit : digits) {
            const NodeId one{static_cast<std::uint64_t>(digit - '0')};
            if (verb == "crash" || verb == "start") {
                planet_.at(0s, [verb, &its = planet_.planet().node(one)](ThreeNodes&) {
                    verb == "crash" ? its.crash() : its.start();
                });
                continue;
            }
            for (const auto& [other, member] : visitor_.node.directory.state().contents().members) {
                if (!digits.contains(to_string(other))) {
                    verb == "away" ? planet_.cut(one, other) : planet_.mend(one, other);
                }
            }
        }
    }

    static std::ptrdiff_t remains_on(node::Running& node) {
        return std::ranges::count_if(node.host.groups(), [&node](GroupId group) {
            return group != directory::kDirectoryGroup &&
                   node.directory.state().find(group) == nullptr;
        });
    }

    static std::string joined(const TxnWords& words, std::size_t from) {
        return words.at(from) + (from + 1 < words.size() ? " " + joined(words, from + 1) : "");
    }

    static Task<void> reap(node::Running& running, std::string key) {
        for (const auto until = running.world.mono_now() + 10s; running.world.mono_now() < until;
             co_await running.world.sleep_for(50us)) {
            for (const GroupId group : running.host.groups()) {
                const partition::StoreMachine* const machine = running.store.find(group);
                if (machine != nullptr && machine->now().state.rules().has_peers &&
                    machine->now().state.holds(model::slot_of(key))) {
                    static_cast<void>(co_await running.partitions.upkeep.remove_keys(
                        group, machine->now().state, std::vector(1, key)));
                }
            }
        }
    }

    static void plant(partition::Store& store) {
        const crdt::Effect effect{
            .cell = {.dot = {{1}, {{1}, 1}}, .kind = crdt::Kind::kValue, .value = "stray"}};
        storage::Batch batch;
        for (const auto& [group, machine] : store.machines()) {
            if (const partition::GroupState& state = machine->now().state;
                state.rules().has_peers) {
                storage::add_to(batch, {.name = {state.space(), state.slots.from, "stray"},
                                        .effects = {effect}});
            }
        }
        EXPECT_TRUE(store.engine().apply(batch));
    }

    void handle(std::string_view verb, sim::Node& node) {
        if (verb == "backup") {
            backup_ = node.disk().back_up();
            return;
        }
        node.crash();
        if (verb == "restore") {
            node.disk().restore(backup_);
        }
        node.start();
    }

    // Only the conflict log may be left on node 1.
    Task<void> expect_no_rows() {
        partition::Store& store = visitor_.node.store;
        for (const auto& [group, machine] : store.machines()) {
            const partition::GroupState& state = machine->now().state;
            for (auto rows = storage::slots(state.space(), state.slots);
                 state.may_have_conflicts();) {
                const storage::First first = store.engine().first(rows.from, rows.until).value();
                if (first.presence == storage::Presence::kAbsent) {
                    break;
                }
                if (first.presence == storage::Presence::kWouldBlock) {
                    EXPECT_TRUE(co_await store.load_rows(std::vector(1, rows)));
                    continue;
                }
                const storage::VersionKey row = storage::decode_version_key(first.key).value();
                const auto kind = model::hidden_kind(row.name.key);
                EXPECT_TRUE(kind == model::Hidden::kConflicts || kind == model::Hidden::kLateMerges)
                    << row.name.key << ", tag " << static_cast<int>(row.field.tag);
                rows.from = storage::behind(storage::key_prefix(row.name));
            }
        }
    }

    Visitor& visitor_;
    ThreeNodes& planet_ = visitor_.planet;
    std::string kept_;
    std::string folder_;  // For backups.
    std::optional<Hlc> moment_;
    sim::DiskImage::Backup backup_;
};

}  // namespace

Task<void> rot(partition::Store& store, std::string key) {
    for (const auto& [group, machine] : store.machines()) {
        const partition::GroupState& state = machine->now().state;
        const auto rows = storage::everything_below(
            storage::key_prefix({state.space(), model::slot_of(key), key}));
        EXPECT_TRUE(co_await store.load_rows(std::vector(1, rows)));
        const storage::First first = store.engine().first(rows.from, rows.until).value();
        if (first.presence == storage::Presence::kFound) {
            storage::Batch batch;
            batch.put(Bytes(first.key), Bytes(first.value.substr(0, first.value.size() - 1)) + "X");
            EXPECT_TRUE(store.engine().apply(batch));
            store.pool().forget(state.slots);
        }
    }
}

void tell_active(std::string_view story) {
    tell_active({}, story);
}

void tell_active(const Regions& more, std::string_view story) {
    Regions regions = regions_of(1);
    regions.insert(regions.end(), more.begin(), more.end());
    ThreeNodes planet(1, 900s, regions, true);
    planet.keep_defaults();
    planet.configure = [story](node::AssemblyOptions& options) {
        if (story.contains("differences") || story.contains("gap") ||
            (story.contains("interrupt") && options.enrolment.region == "asia-pac")) {
            options.host.flush_bytes = 16 << 10;
            options.host.laggard_bytes_max = 16 << 10;
        }
        options.compare_regions_every = 20s;
    };
    visit_from(planet, regions.size(), 1, [story](Visitor& visitor) -> Task<void> {
        co_await ActiveStory(visitor).tell(story);
    });
}

}  // namespace distkv::scenario::test
