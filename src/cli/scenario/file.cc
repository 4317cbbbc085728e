#include "cli/scenario/file.h"

#include <sstream>

#include <toml++/toml.h>

#include "admin/api/keyspaces.h"
#include "admin/calls.h"
#include "cli/arguments.h"
#include "play/own.h"

namespace distkv::cli {

using play::OwnScenario;
using wire::Json;

namespace {

constexpr std::size_t kOwnBytesMax = std::size_t{64} << 10;
constexpr std::ptrdiff_t kOwnDotsMax = 1000;

Result<void> demand(bool holds, std::string otherwise) {
    return holds ? Result<void>() : fail(Errc::kInvalid, std::move(otherwise));
}

template <class T>
Result<T> located(const std::string& where, Result<T> read) {
    return read ? std::move(read) : fail(Errc::kInvalid, where + ": " + read.error().detail);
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
    explicit ScenarioFile(Venue venue) : venue_(std::move(venue)) {}

    Result<play::Scenario> read(const Json& file) {
        std::vector<std::string> places;
        std::string length = "60s";
        TRY(read_toml_table(file,
                            {admin::maybe({"places", places}),
                             admin::maybe({"nodes_per_region", layout_.nodes_per_region}),
                             admin::maybe({"for", length})},
                            {"link", "keyspace", "load", "fault"}));
        TRY(demand(layout_.nodes_per_region >= 1 && layout_.nodes_per_region <= 5,
                   "nodes_per_region: use 1 to 5"));
        own_.length = TRY(located("for", parse_span(length, {1s, 24h})));
        own_.shapes_planet = file.find("link") != nullptr || layout_.nodes_per_region > 1;
        TRY(located("places", take_places(places)));
        TRY(read_each(file, "link", &ScenarioFile::add_link));
        TRY(read_each(file, "keyspace", &ScenarioFile::add_keyspace));
        TRY(read_each(file, "load", &ScenarioFile::add_load));
        TRY(read_each(file, "fault", &ScenarioFile::add_fault));
        return play::Scenario{
            .story = [own = own_](play::Director& director) { return play_own(director, own); },
            .layout = layout_};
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

    // If the scenario is to play on running nodes, its places must be their regions. The nodes may
    // call a place by another of its names, and the layout then uses theirs.
    Result<void> take_places(const std::vector<std::string>& places) {
        TRY(demand(places.size() <= kOwnPlacesMax && !(places.empty() && venue_.regions.empty()),
                   "name 1 to 12"));
        for (const std::string& place : places) {
            // A region that runs already needs no coordinates.
            TRY(add_place(std::ranges::count(venue_.regions, place) > 0 ? place + "@0,0" : place));
        }
        if (venue_.regions.empty()) {
            return {};
        }
        TRY(demand(places.empty() ||
                       (places.size() == venue_.regions.size() && regions_named(venue_.regions)),
                   "the nodes run in " + admin::plain_text(admin::to_json(venue_.regions)) +
                       "; name just those"));
        layout_.regions.clear();
        for (const std::string& name : venue_.regions) {
            layout_.regions.push_back({name, {}});
        }
        return {};
    }

    Result<void> add_link(const Json& table) {
        std::vector<std::string> ends;
        std::string text;
        TRY(read_toml_table(table, {{"between", ends}, {"round_trip", text}}));
        ends = TRY(regions_named(ends));
        TRY(demand(ends.size() == 2, "between: name two places"));
        const Duration trip = TRY(located("round_trip", parse_span(text, {0s, 1s})));
        const auto at = [this](const std::string& name) {
            return std::ranges::find(layout_.regions, name, &play::Region::name)->at;
        };
        // Nodes would take an answer that beats light for the sign of a wrong place.
        const auto light = std::chrono::ceil<std::chrono::milliseconds>(
            2 * geo::light_floor(at(ends[0]), at(ends[1])));
        TRY(demand(trip >= light, "round_trip: light in fibre needs " + exact_text(light) +
                                      " between these places; use at least that"));
        return demand(layout_.round_trips.insert({{ends.begin(), ends.end()}, trip}).second,
                      "these places have a round trip already");
    }

    // "frankfurt", "47.4,8.5" or "lab@47.4,8.5".
    Result<void> add_place(const std::string& text) {
        if (text.contains(',') && !text.contains('@')) {
            return add_place(fmt::format("place-{}@{}", layout_.regions.size() + 1, text));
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
        const auto place =
            at == std::string::npos ? known->at : TRY(geo::parse_coordinates(text.substr(at + 1)));
        layout_.regions.push_back({known ? std::string(known->name) : name, place});
        return {};
    }

    // Returns the regions by the names that the cluster uses.
    Result<std::vector<std::string>> regions_named(std::vector<std::string> names) const {
        std::vector<std::string> known;
        for (const play::Region& region : layout_.regions) {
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
        for (const std::string shared : {"parent", "database"}) {
            TRY(demand(!venue_.is_real || admin::value_in(keyspace.settings, shared).empty(),
                       "on real nodes it takes no " + shared +
                           ": the keys of other clients would get into it, and be dropped"));
        }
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

    Venue venue_;
    play::Layout layout_;
    OwnScenario own_;
};

Result<Json> parse_scenario(const std::string& name, const std::string& text) {
    // Each dot in a key nests a table, and the parser has no limit for that.
    TRY(located(name,
                demand(text.size() <= kOwnBytesMax && std::ranges::count(text, '.') <= kOwnDotsMax,
                       "a scenario has at most 64 KiB, and 1,000 dots")));
    std::ostringstream json;  // The readers of JSON check names and types.
    try {
        const toml::table file = toml::parse(text);
        json << toml::json_formatter(file);
    } catch (const toml::parse_error& error) {
        return fail(Errc::kInvalid, "{}:{}: {}; docs/guide/scenarios.md shows the format", name,
                    error.source().begin.line, error.description());
    }
    return located(name, wire::parse_json(json.str()));
}

}  // namespace

Result<play::Scenario> scenario_for(const StartScenario& wanted, const Venue& venue) {
    if (!wanted.file) {
        TRY(demand(venue.regions.empty() || venue.regions.size() == 3,
                   "the built-in scenarios need three regions; write a file for these nodes, as "
                   "docs/guide/scenarios.md shows"));
        return play::find_scenario(wanted.name);
    }
    const Json file = TRY(parse_scenario(wanted.name, *wanted.file));
    play::Scenario scenario = TRY(located(wanted.name, ScenarioFile(venue).read(file)));
    TRY(demand(file.find("load") != nullptr,
               wanted.name + ": nothing would be checked; add a [[load]]"));
    scenario.name = wanted.name;
    return scenario;
}

Result<play::Layout> layout_in(const std::string& path) {
    const Json file = TRY(parse_scenario(path, TRY(read_config_file(path))));
    return TRY(located(path, ScenarioFile(Venue()).read(file))).layout;
}

}  // namespace distkv::cli
