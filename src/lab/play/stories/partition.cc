// A network partition. The expected answers are the rows of docs/operate/availability.md.

#include "play/crowd.h"
#include "play/stories/stories.h"

namespace distkv::play {
namespace {

constexpr Duration kCutSettlesIn = 10s;  // The permission of a home lapses after 8 s.
constexpr Duration kProbeWaits = 2500ms;

struct Column {
    const char* name;
    const char* level;  // Null: a write.
};
constexpr std::array<Column, 12> kColumns{{{"none", "none"},
                                           {"eventual", "eventual"},
                                           {"prefix", "prefix"},
                                           {"session", "session"},
                                           {"causal", "causal"},
                                           {"bounded", "bounded 2s"},
                                           {"quorum", "quorum"},
                                           {"strong", "strong"},
                                           {"bounded-ap", "bounded 2s ONPARTITION ap"},
                                           {"quorum-ap", "quorum ONPARTITION ap"},
                                           {"strong-ap", "strong ONPARTITION ap"},
                                           {"write", nullptr}}};

constexpr const char* kAll = "yes yes yes yes yes yes yes yes yes yes yes yes";
constexpr const char* kOwnCopy = "yes yes yes yes yes no no no stale stale stale no";
constexpr const char* kNoSnapshots = "yes yes no yes no no no no stale stale stale no";

constexpr const char* kModes[][2] = {{"scenario-semi-sync", "acknowledge=semi-sync"},
                                     {"scenario-async", "acknowledge=async"},
                                     {"scenario-global", "mode=global"}};
constexpr auto kHome = &Director::virginia;
constexpr auto kFar = &Director::tokyo;
struct MatrixRow {
    std::string Director::* cut_off;
    std::string Director::* client;
    std::array<const char*, std::size(kModes)> answers;
};
constexpr MatrixRow kMatrix[] = {{kFar, kHome, {kAll, kAll, kAll}},
                                 {kFar, kFar, {kOwnCopy, kOwnCopy, kNoSnapshots}},
                                 {kHome, kHome, {kNoSnapshots, kNoSnapshots, kNoSnapshots}},
                                 {kHome, kFar, {kAll, kOwnCopy, kAll}}};

Task<std::string> probe(Client& client, const Column& column, Duration patience) {
    if (column.level == nullptr) {
        co_return co_await client.ask("SET beside 1", patience) ? "yes" : "no";
    }
    const std::string_view name = column.name;
    const auto read = co_await client.read(column.level, "probe", patience);
    co_return !read                                      ? "no"
    : read->value != (name == "none" ? "" : "7")         ? "wrong"
    : name.ends_with("-ap") && read->level == "eventual" ? "stale"
                                                         : "yes";
}

// A "no" gets one chance to be answered. The others may wait for a failover, while the cut lasts.
Task<void> fill_cell(Director& director, std::string region, std::string keyspace,
                     const Column& column, std::string& cell) {
    const std::string expected = cell;
    static_cast<void>(co_await director.until([&]() -> Task<Result<void>> {
        Client client(director, region, keyspace);
        cell = co_await probe(client, column, expected == "no" ? kProbeWaits : kPatience);
        co_return holds_if(cell == expected || expected == "no" || cell == "wrong", "");
    }));
}

// "yes: none eventual; no: strong"
std::string row_text(const Words& cells) {
    std::string text;
    for (const std::string answer : {"yes", "stale", "no", "wrong"}) {
        std::string names;
        for (std::size_t i = 0; i < kColumns.size(); ++i) {
            names += cells[i] == answer ? std::string(" ") + kColumns.at(i).name : "";
        }
        text +=
            names.empty() ? "" : fmt::format("{}{}:{}", text.empty() ? "" : "; ", answer, names);
    }
    return text;
}

Task<void> check_row(Director& director, std::string region, const char* keyspace,
                     const char* answers) {
    const Words expected = words_of(answers);
    Words cells = expected;
    world::Scope probes(director.world.scheduler());
    for (std::size_t i = 0; i < kColumns.size(); ++i) {
        probes.spawn("probe", fill_cell(director, region, keyspace, kColumns.at(i), cells[i]));
    }
    co_await probes.join();
    director.check(cells == expected,
                   fmt::format("{} in {}: {}", keyspace, region, row_text(expected)),
                   row_text(cells));
}

// The matrix is that of a home which has logged a write since it was cut off.
Task<void> write_behind_the_cut(Director& director, std::string region, const char* keyspace) {
    Client client(director, std::move(region), keyspace);
    static_cast<void>(co_await client.ask("SET beside 1", kProbeWaits));
}

Task<Result<void>> cut_and_probe(Director& director, std::string region) {
    CO_TRY(co_await director.cause({Fault::Kind::kCut, {region}}));
    world::Scope rows(director.world.scheduler());
    for (const auto& [keyspace, setting] : kModes) {
        rows.spawn("write", write_behind_the_cut(director, region, keyspace));
    }
    co_await director.world.sleep_for(kCutSettlesIn);
    for (const MatrixRow& row : kMatrix) {
        for (std::size_t mode = 0; director.*row.cut_off == region && mode < std::size(kModes);
             ++mode) {
            rows.spawn("row", check_row(director, director.*row.client, kModes[mode][0],
                                        row.answers.at(mode)));
        }
    }
    co_await rows.join();
    CO_TRY(co_await director.heal());
    co_return co_await director.settle();
}

Task<Result<void>> two_cuts(Director& director) {
    director.act("The far region is cut off");
    CO_TRY(co_await cut_and_probe(director, director.tokyo));
    director.act("The home is cut off");
    CO_TRY(co_await cut_and_probe(director, director.virginia));
    co_return Result<void>();
}

}  // namespace

Task<Result<void>> play_partition(Director& director) {
    for (const auto& [keyspace, setting] : kModes) {
        CO_TRY(co_await director.create(keyspace, {"home=" + director.virginia, setting}));
    }
    CO_TRY(co_await director.settle());
    std::deque<Counters> counters;
    std::deque<Crowd> crowds;
    for (const auto& [keyspace, setting] : kModes) {
        Client client(director, director.virginia, keyspace);
        CO_TRY(co_await client.ask("SET probe 7"));
        CO_TRY(co_await until_all_agree(director, keyspace, "GET probe", Between{7}));
        counters.push_back({director, keyspace, "count"});
        for (const char* level : {"strong", "session", "bounded"}) {
            crowds.emplace_back(counters.back(),
                                Habits{.clients = 1, .level = level, .age_max = 2s});
        }
    }
    co_await director.world.sleep_for(3s);
    CO_TRY(co_await director.with_faults(two_cuts(director)));

    director.act("What did the clients see meanwhile?");
    for (Crowd& crowd : crowds) {
        static_cast<void>(co_await crowd.leave());
    }
    for (const Counters& each : counters) {
        co_await each.judge();
    }
    co_return Result<void>();
}

}  // namespace distkv::play
