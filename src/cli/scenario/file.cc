#include "cli/scenario/file.h"

#include <algorithm>
#include <set>
#include <sstream>

#include <toml++/toml.h>

#include "admin/api/keyspaces.h"
#include "admin/calls.h"
#include "base/format.h"
#include "cli/arguments.h"
#include "cli/dev/plan.h"
#include "play/own.h"

namespace distkv::cli {

using play::OwnScenario;
using wire::Json;
using namespace std::chrono_literals;

namespace {

constexpr std::size_t kOwnPlacesMax = 12;
constexpr std::size_t kOwnBytesMax = std::size_t{64} << 10;
constexpr std::ptrdiff_t kOwnDotsMax = 1000;

Result<void> demand(bool holds, std::string otherwise) {
    return holds ? Result<void>() : base::fail(Errc::kInvalid, std::move(otherwise));
}

template <class T>
Result<T> located(const std::string& where, Result<T> read) {
    return read ? std::move(read) : base::fail(Errc::kInvalid, where + ": " + read.error().detail);
}

// Refuses names that would silently be ignored. `lists` are those that the caller reads itself.
Result<void> read_toml_table(const Json& table, const admin::Fields& fields,
                             std::vector<std::string> lists = {}) {
    for (const admin::Field& field : fields) {
        lists.emplace_back(field.name);
    }
    TRY(http::check_members(table, lists));
    return admin::read_object(table, fields);
}

class ScenarioFile {
public:
    explicit ScenarioFile(Plays where) : is_on_dev_(where == Plays::kOnDev) {}

    Result<play::Scenario> read(const Json& file) {
        std::vector<std::string> places;
        std::string length = "60s";
        TRY(read_toml_table(file,
                            {{"places", places},
                             admin::maybe({"nodes_per_region", scenario_.nodes_per_region}),
                             admin::maybe({"for", length})},
                            {"keyspace", "load", "fault"}));
        TRY(demand(!places.empty() && places.size() <= kOwnPlacesMax, "places: name 1 to 12"));
        TRY(demand(scenario_.nodes_per_region >= 1 && scenario_.nodes_per_region <= 5,
                   "nodes_per_region: use 1 to 5"));
        own_.length = TRY(located("for", parse_span(length, {1s, 24h})));
        for (const std::string& place : places) {
            TRY(located("places", add_place(place)));
        }
        TRY(demand(
            !is_on_dev_ ||
                std::ranges::equal(scenario_.regions, kDevRegions, {}, &play::Region::name),
            R"(places: `distkv dev` has ["us-east", "eu-west", "asia-pac"]; only the simulator )"
            "builds other planets"));
        TRY(demand(!is_on_dev_ || file.find("nodes_per_region") == nullptr,
                   "nodes_per_region: `distkv dev` has its own; start it with --nodes-per-region"));
        TRY(read_each(file, "keyspace", &ScenarioFile::add_keyspace));
        TRY(read_each(file, "load", &ScenarioFile::add_load));
        TRY(read_each(file, "fault", &ScenarioFile::add_fault));
        TRY(demand(file.find("load") != nullptr, "nothing would be checked; add a [[load]]"));
        scenario_.story = [own = own_](play::Director& director) {
            return play_own(director, own);
        };
        return scenario_;
    }

private:
    Result<void> read_each(const Json& file, const char* name,
                           Result<void> (ScenarioFile::*add)(const Json&)) {
        const Json* const list = file.find(name);
        if (list == nullptr) {
            return {};
        }
        TRY(demand(list->items() != nullptr && !list->items()->empty(),
                   fmt::format("{0} is no list of tables; write [[{0}]]", name)));
        for (std::size_t i = 0; i < list->items()->size(); ++i) {
            TRY(located(fmt::format("{} {}", name, i + 1), (this->*add)((*list->items())[i])));
        }
        return {};
    }

    // "frankfurt", "47.4,8.5" or "lab@47.4,8.5".
    Result<void> add_place(const std::string& text) {
        if (text.contains(',') && !text.contains('@')) {
            return add_place(fmt::format("place-{}@{}", scenario_.regions.size() + 1, text));
        }
        const std::size_t at = text.find('@');
        const std::string name = text.substr(0, at);
        const auto known = geo::find_place(name);
        TRY(demand(known || at != std::string::npos, known ? "" : known.error().detail));
        TRY(demand(known || (!name.empty() && name.size() <= 32 &&
                             name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") ==
                                 std::string::npos),
                   in_quotes(name) + " is no name of a region; use up to 32 of a-z, 0-9 and -"));
        TRY(demand(!regions_named({name}), in_quotes(name) + " is named twice"));
        scenario_.regions.push_back({known ? std::string(known->name) : name,
                                     at == std::string::npos
                                         ? known->at
                                         : TRY(geo::parse_coordinates(text.substr(at + 1)))});
        return {};
    }

    // Returns the regions by the names that the cluster uses.
    Result<std::vector<std::string>> regions_named(std::vector<std::string> names) const {
        std::vector<std::string> known;
        for (const play::Region& region : scenario_.regions) {
            known.push_back(region.name);
        }
        for (std::string& name : names) {
            const auto found = std::ranges::find_if(
                known, [&name](const std::string& each) { return geo::is_same_place(each, name); });
            if (found == known.end()) {
                return std::unexpected(http::unknown_name("place", name, known));
            }
            name = *found;
        }
        TRY(demand(std::set(names.begin(), names.end()).size() == names.size(),
                   "a place is named twice"));
        return names;
    }

    Result<void> add_keyspace(const Json& table) {
        OwnScenario::Keyspace& keyspace = own_.keyspaces.emplace_back();
        TRY(read_toml_table(
            table, {{"name", keyspace.name}, admin::maybe({"settings", keyspace.settings})}));
        TRY(demand(!is_on_dev_ || keyspace.name.starts_with("scenario-"),
                   "on `distkv dev` its name must begin with scenario-, so the next run drops it"));
        TRY(demand(!is_on_dev_ || admin::value_in(keyspace.settings, "parent").empty(),
                   "on `distkv dev` it takes no parent: the next run would drop that one's keys"));
        admin::SettingValues values;
        for (const std::string& word : keyspace.settings) {
            static_cast<void>(TRY(values.take(word, true)));
        }
        return demand(
            keyspace.name != "default" && std::ranges::count(own_.keyspaces, keyspace.name,
                                                             &OwnScenario::Keyspace::name) == 1,
            in_quotes(keyspace.name) + " exists already; use another name");
    }

    static Result<void> take_level(const std::string& level, play::Habits& habits) {
        const std::vector<std::string> known{"strong", "quorum",   "causal",    "session",
                                             "prefix", "eventual", "bounded 2s"};
        if (const std::string_view bounded = "bounded "; level.starts_with(bounded)) {
            habits.level = "bounded";
            habits.age_max = TRY(parse_span(level.substr(bounded.size()), {1ms, 1h}));
            return {};
        }
        habits.level = level;
        return std::ranges::count(known, level) > 0
                   ? Result<void>()
                   : std::unexpected(http::unknown_name("level", level, known));
    }

    Result<void> add_load(const Json& table) {
        OwnScenario::Load load;
        play::Habits& habits = load.habits;
        std::string name;
        std::string level = habits.level;
        std::string pause = exact_text(habits.pause);
        std::optional<std::string> wait_max;
        TRY(read_toml_table(table, {{"keyspace", name},
                                    admin::maybe({"from", habits.regions}),
                                    admin::maybe({"clients", habits.clients}),
                                    admin::maybe({"write_percent", habits.write_percent}),
                                    admin::maybe({"level", level}),
                                    admin::maybe({"pause", pause}),
                                    admin::maybe({"wait_max", wait_max})}));
        habits.regions = TRY(regions_named(habits.regions));
        TRY(demand(habits.clients >= 1 && habits.clients <= 100, "clients: use 1 to 100"));
        TRY(demand(habits.write_percent <= 100, "write_percent: use 0 to 100"));
        TRY(take_level(level, habits));
        habits.pause = TRY(located("pause", parse_span(pause, {1ms, 1h})));
        if (wait_max) {
            load.wait_max = TRY(located("wait_max", parse_span(*wait_max, {1ms, 24h})));
        }
        const auto keyspace = std::ranges::find(own_.keyspaces, name, &OwnScenario::Keyspace::name);
        TRY(demand(keyspace != own_.keyspaces.end(),
                   "there is no keyspace " + in_quotes(name) + "; add it as a [[keyspace]]"));
        keyspace->loads.push_back(std::move(load));
        return {};
    }

    Result<void> add_fault(const Json& table) {
        using enum play::Fault::Kind;
        play::Fault fault;
        std::string at;
        std::optional<std::string> by;
        TRY(read_toml_table(table, {{"at", at},
                                    {"fault", fault.kind},
                                    admin::maybe({"regions", fault.regions}),
                                    admin::maybe({"by", by})}));
        TRY(demand(fault.kind != kCrash, "a file cannot crash one node; use kill for a region"));
        fault.regions = TRY(regions_named(fault.regions));
        const std::size_t wanted = fault.kind == kHeal ? 0 : fault.kind == kSlow ? 2 : 1;
        TRY(demand(
            fault.regions.size() == wanted || (fault.kind == kCut && fault.regions.size() == 2),
            "regions: cut takes one or two, slow two, heal none, and the others one"));
        TRY(demand(by.has_value() == (fault.kind == kSlow || fault.kind == kSkew),
                   R"(slow and skew need a time like by = "2s", and the other faults take none)"));
        if (by) {
            const bool is_behind = fault.kind == kSkew && by->starts_with('-');
            fault.by = TRY(located("by", parse_span(by->substr(is_behind ? 1 : 0), {0s, 24h})));
            fault.by *= is_behind ? -1 : 1;
        }
        own_.faults.emplace(TRY(located("at", parse_span(at, {0s, own_.length}))), fault);
        return {};
    }

    bool is_on_dev_;
    play::Scenario scenario_;
    OwnScenario own_;
};

Result<play::Scenario> parse_scenario(const std::string& name, const std::string& text,
                                      Plays where) {
    // Each dot in a key nests a table, and the parser has no limit for that.
    TRY(located(name,
                demand(text.size() <= kOwnBytesMax && std::ranges::count(text, '.') <= kOwnDotsMax,
                       "a scenario has at most 64 KiB, and 1,000 dots")));
    std::ostringstream json;  // The readers of JSON check names and types.
    try {
        const toml::table file = toml::parse(text);
        json << toml::json_formatter(file);
    } catch (const toml::parse_error& error) {
        return base::fail(Errc::kInvalid,
                          fmt::format("{}:{}: {}; docs/guide/scenarios.md shows the format", name,
                                      error.source().begin.line, error.description()));
    }
    const Json file = TRY(located(name, wire::parse_json(json.str())));
    play::Scenario scenario = TRY(located(name, ScenarioFile(where).read(file)));
    scenario.name = name;
    return scenario;
}

}  // namespace

Result<play::Scenario> scenario_for(const StartScenario& wanted, Plays where) {
    return wanted.file ? parse_scenario(wanted.name, *wanted.file, where)
                       : play::find_scenario(wanted.name);
}

}  // namespace distkv::cli
