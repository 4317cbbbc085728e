#include "cli/physics/physics.h"

#include "base/suggestion.h"
#include "cli/arguments.h"
#include "cli/text/format.h"
#include "geo/geography.h"
#include "geo/light.h"
#include "geo/route.h"
#include "time/hlc.h"
#include "time/text.h"
#include "wire/json.h"

namespace distkv::cli {

using wire::Json;
namespace {

struct Region {
    std::string name;
    std::string city;  // Empty when coordinates were given.
    geo::Coordinates at;
};

struct Pair {
    const Region& a;
    const Region& b;
    double metres;
    std::optional<geo::Path> path;  // nullopt if they are cut off.
    time::Timeouts timeouts;
};

Result<Region> parse_region(const std::string& word) {
    if (word.find(',') != std::string::npos) {
        const auto at = TRY(geo::parse_coordinates(word));
        return Region{printable(word), "", at};
    }
    const geo::Place place = TRY(geo::find_place(word));
    return Region{std::string(place.name), std::string(place.city), place.at};
}

// A word that is no place may be a misspelt verb.
std::string meant_verb(const std::string& word) {
    const std::array<std::string, 2> verbs{"budget", "cone"};
    const std::string near = base::suggestion(word, verbs);
    return near.empty() ? "" : "distkv physics has no verb " + in_quotes(word) + "; " + near;
}

Result<std::vector<Region>> parse_regions(const std::vector<std::string>& places) {
    if (places.size() < 2 || places.size() > kPlacesMax) {
        return fail(Errc::kInvalid, "{} place{}; name 2 to 64, like us-east eu-west asia-pac",
                    places.size(), places.size() == 1 ? "" : "s");
    }
    std::vector<Region> regions;
    for (const std::string& place : places) {
        if (std::string meant = meant_verb(place); !meant.empty() && !parse_region(place)) {
            return fail(Errc::kInvalid, std::move(meant));
        }
        Region region = TRY(parse_region(place));
        if (std::ranges::find(regions, region.name, &Region::name) != regions.end()) {
            return fail(Errc::kInvalid, in_quotes(place) + " is the place " + region.name +
                                            ", which is already listed; name each place once");
        }
        regions.push_back(std::move(region));
    }
    return regions;
}

// Parses "us-east-eu-west". Names may contain dashes too, so it tries each dash until both sides
// are places of the graph.
Result<geo::RegionPair> pair_named(std::string_view word, const geo::RouteGraph& graph) {
    for (std::size_t dash = word.find('-'); dash != std::string_view::npos;
         dash = word.find('-', dash + 1)) {
        const auto a = parse_region(std::string(word.substr(0, dash)));
        const auto b = parse_region(std::string(word.substr(dash + 1)));
        if (a && b && graph.regions().contains(a->name) && graph.regions().contains(b->name)) {
            return geo::RegionPair{a->name, b->name};
        }
    }
    return fail(Errc::kInvalid, "--cut " + in_quotes(word) +
                                    " is not a link between two of the places; join two of them "
                                    "with a dash, like us-east-eu-west");
}

Result<geo::RouteGraph> graph_of(const std::vector<Region>& regions, double route_factor) {
    geo::RouteGraph graph;
    for (const Region& region : regions) {
        TRY(graph.add_region(region.name, region.at));
    }
    TRY(graph.link_all({.route_factor = route_factor}));
    return graph;
}

std::vector<Pair> pairs_of(const std::vector<Region>& regions, const geo::RouteGraph& graph) {
    std::vector<Pair> pairs;
    for (std::size_t i = 0; i < regions.size(); ++i) {
        for (std::size_t j = i + 1; j < regions.size(); ++j) {
            const Region& a = regions[i];
            const Region& b = regions[j];
            Pair pair{a, b, geo::geodesic_metres(a.at, b.at), std::nullopt, {}};
            if (auto path = graph.shortest(a.name, b.name)) {
                pair.timeouts = time::suggest_timeouts(
                    {.floor_one_way = path->floor,
                     .route_one_way = path->one_way,
                     .measured = time::MeasuredRtt{2 * path->one_way, 2 * path->one_way_p99}});
                pair.path = std::move(*path);
            }
            pairs.push_back(std::move(pair));
        }
    }
    return pairs;
}

std::string way(const geo::Path& path) {
    return joined(path.regions, " - ");
}

void print_places(const std::vector<Region>& regions, const Output& output) {
    Table table({"place", "city", "latitude, longitude"});
    for (const Region& region : regions) {
        table.row({region.name, region.city, geo::to_string(region.at)});
    }
    table.print(output);
    output.out << '\n';
}

void print_distances(const std::vector<Pair>& pairs, const Output& output) {
    Table table({"between", right("distance"), right("light, one way"), right("light, both ways"),
                 right("expected round trip"), right("slowest percent")});
    for (const Pair& pair : pairs) {
        const Duration floor = geo::light_floor(pair.metres);
        const bool connected = pair.path.has_value();
        table.row({pair.a.name + " - " + pair.b.name, kilometres(pair.metres), short_text(floor),
                   short_text(2 * floor),
                   connected ? Cell(short_text(pair.timeouts.rtt_p50)) : Cell("none", Tone::kBad),
                   connected ? short_text(pair.timeouts.rtt_p99) : "-"});
    }
    table.print(output);
    output.out << '\n';
}

std::vector<Cell> timeout_cells(std::string name, const time::Timeouts& timeouts) {
    return {std::move(name),
            short_text(timeouts.heartbeat),
            short_text(timeouts.rpc_deadline),
            short_text(timeouts.election_min) + " to " + short_text(timeouts.election_max),
            short_text(timeouts.failover),
            short_text(timeouts.partition_suspected)};
}

void print_timeouts(const std::vector<Pair>& pairs, const geo::RouteGraph& graph,
                    const Output& output) {
    Table table({"suggested for", right("heartbeat"), right("RPC deadline"),
                 right("election timeout"), right("failover"), right("partition suspected")});
    for (const Pair& pair : pairs) {
        if (pair.path) {
            table.row(timeout_cells(pair.a.name + " - " + pair.b.name, pair.timeouts));
        }
    }
    if (const auto all = graph.timeouts(); all && pairs.size() > 1) {
        table.row(timeout_cells("all together", *all));
    }
    table.print(output);
    output.out << '\n';
}

std::string diameter_text(const std::optional<geo::Path>& path,
                          const std::optional<time::Timeouts>& timeouts) {
    if (!path || !timeouts) {
        return "none, no two places are connected";
    }
    return way(*path) + ", " + short_text(path->one_way) +
           " one way; no consensus of all can take less than " +
           short_text(timeouts->consensus_floor);
}

void print_cut(const geo::CutReport& cut, const Output& output) {
    output.out << '\n'
               << output.paint("If the link " + cut.link.a + " - " + cut.link.b + " is cut:",
                               Tone::kBold)
               << '\n';
    Table table({"between", right("round trip"), right("then"), "by way of"});
    for (const geo::Rerouted& changed : cut.rerouted) {
        table.row({changed.pair.a + " - " + changed.pair.b, short_text(2 * changed.before.one_way),
                   changed.after ? Cell(short_text(2 * changed.after->one_way), Tone::kWarn)
                                 : Cell("none", Tone::kBad),
                   changed.after ? way(*changed.after) : "cut off"});
    }
    table.print(output);
    output.out << "diameter before  " << diameter_text(cut.diameter_before, cut.timeouts_before)
               << "\ndiameter after   " << diameter_text(cut.diameter_after, cut.timeouts_after)
               << '\n';
    if (cut.timeouts_before && cut.timeouts_after) {
        const time::Timeouts& before = *cut.timeouts_before;
        const time::Timeouts& after = *cut.timeouts_after;
        output.out << "timeouts of all  election " << short_text(before.election_min) << " -> "
                   << short_text(after.election_min) << ", RPC deadline "
                   << short_text(before.rpc_deadline) << " -> " << short_text(after.rpc_deadline)
                   << ", failover " << short_text(before.failover) << " -> "
                   << short_text(after.failover) << '\n';
    }
}

Json timeouts_json(const time::Timeouts& timeouts) {
    return Json::Object{{"rtt_floor_ms", time::to_millis(timeouts.rtt_floor)},
                        {"rtt_p50_ms", time::to_millis(timeouts.rtt_p50)},
                        {"rtt_p99_ms", time::to_millis(timeouts.rtt_p99)},
                        {"consensus_floor_ms", time::to_millis(timeouts.consensus_floor)},
                        {"partition_suspected_ms", time::to_millis(timeouts.partition_suspected)},
                        {"heartbeat_ms", time::to_millis(timeouts.heartbeat)},
                        {"election_min_ms", time::to_millis(timeouts.election_min)},
                        {"election_max_ms", time::to_millis(timeouts.election_max)},
                        {"rpc_deadline_ms", time::to_millis(timeouts.rpc_deadline)},
                        {"failover_ms", time::to_millis(timeouts.failover)}};
}

Json path_json(const std::optional<geo::Path>& path) {
    if (!path) {
        return {};
    }
    return Json::Object{{"way", Json::Array(path->regions.begin(), path->regions.end())},
                        {"one_way_ms", time::to_millis(path->one_way)},
                        {"one_way_p99_ms", time::to_millis(path->one_way_p99)},
                        {"floor_ms", time::to_millis(path->floor)}};
}

Json cut_json(const geo::CutReport& cut) {
    Json::Array rerouted;
    for (const geo::Rerouted& changed : cut.rerouted) {
        rerouted.emplace_back(Json::Object{{"a", changed.pair.a},
                                           {"b", changed.pair.b},
                                           {"before", path_json(changed.before)},
                                           {"after", path_json(changed.after)}});
    }
    const auto all = [](const std::optional<time::Timeouts>& timeouts) {
        return timeouts ? timeouts_json(*timeouts) : Json();
    };
    return Json::Object{{"a", cut.link.a},
                        {"b", cut.link.b},
                        {"rerouted", std::move(rerouted)},
                        {"diameter_before", path_json(cut.diameter_before)},
                        {"diameter_after", path_json(cut.diameter_after)},
                        {"timeouts_before", all(cut.timeouts_before)},
                        {"timeouts_after", all(cut.timeouts_after)}};
}

struct Answer {
    std::vector<Region> regions;
    geo::RouteGraph graph;
    std::vector<geo::CutReport> cuts;  // Each on top of those before it.
};

Result<Answer> answer(const Physics& options) {
    Answer answer{TRY(parse_regions(options.places)), {}, {}};
    answer.graph = TRY(graph_of(answer.regions, options.route_factor));
    geo::RouteGraph after = answer.graph;
    for (const std::string& word : options.cuts) {
        const geo::RegionPair link = TRY(pair_named(word, answer.graph));
        answer.cuts.push_back(TRY(geo::what_if_cut(after, link.a, link.b)));
        TRY(after.cut(link.a, link.b));
    }
    return answer;
}

void print_json(const Answer& answer, const std::vector<Pair>& pairs, const Output& output) {
    Json::Array list;
    for (const Pair& pair : pairs) {
        list.emplace_back(Json::Object{{"a", pair.a.name},
                                       {"b", pair.b.name},
                                       {"kilometres", pair.metres / 1000},
                                       {"path", path_json(pair.path)},
                                       {"timeouts", timeouts_json(pair.timeouts)}});
    }
    Json::Array cuts;
    for (const geo::CutReport& cut : answer.cuts) {
        cuts.emplace_back(cut_json(cut));
    }
    const auto all = answer.graph.timeouts();
    output.print_json(Json::Object{{"pairs", std::move(list)},
                                   {"diameter", path_json(answer.graph.diameter())},
                                   {"timeouts", all ? timeouts_json(*all) : Json()},
                                   {"cuts", std::move(cuts)}});
}

}  // namespace

Result<Exit> run_physics(const Physics& options, const Output& output) {
    const Answer found = TRY(answer(options));
    const std::vector<Pair> pairs = pairs_of(found.regions, found.graph);
    if (output.json) {
        print_json(found, pairs, output);
        return Exit::kFine;
    }
    print_places(found.regions, output);
    print_distances(pairs, output);
    print_timeouts(pairs, found.graph, output);
    output.out << output.paint("diameter  ", Tone::kBold)
               << diameter_text(found.graph.diameter(), found.graph.timeouts()) << '\n'
               << "Light in fibre covers 200,000 km a second; cables are taken to be "
               << fixed_decimals(options.route_factor, 1)
               << " times as long\nas the straight line (--route-factor).\n";
    for (const geo::CutReport& cut : found.cuts) {
        print_cut(cut, output);
    }
    return Exit::kFine;
}

namespace {

struct NamedEvent {
    std::string place;
    geo::Event event;
};

Result<NamedEvent> parse_event(const std::string& text) {
    const std::size_t at = text.find('@');
    if (at == std::string::npos) {
        return fail(Errc::kInvalid,
                    in_quotes(text) + " is not an event; use us-east@2026-11-20T10:15:00Z±5ms");
    }
    const std::string place = text.substr(0, at);
    const geo::Event event{TRY(geo::locate(place)), TRY(parse_moment(text.substr(at + 1)))};
    return NamedEvent{printable(place), event};
}

std::string meaning(const geo::ConeVerdict& verdict) {
    if (verdict.cone == geo::Cone::kSpacelike) {
        return "neither can have influenced the other";
    }
    if (verdict.cone == geo::Cone::kUnknown) {
        return "the times are not known well enough to say";
    }
    return verdict.first == 0  ? "one may have influenced the other, which came first is not known"
           : verdict.first < 0 ? "the first may have influenced the second"
                               : "the second may have influenced the first";
}

void print(const NamedEvent& a, const NamedEvent& b, const geo::ConeVerdict& verdict,
           const Output& output) {
    Table table({"event", "place", "earliest", "latest"});
    for (const auto& [name, named] : {std::pair("first", &a), std::pair("second", &b)}) {
        table.row({name, named->place, time::to_string(named->event.when.earliest),
                   time::to_string(named->event.when.latest)});
    }
    const Tone tone = verdict.cone == geo::Cone::kUnknown ? Tone::kWarn : Tone::kGood;
    table.print(output);
    output.out << "\ndistance  " << kilometres(verdict.distance_metres) << "\nlight     "
               << short_text(verdict.light) << " in fibre\napart     "
               << time::to_text(verdict.apart_min) << " to " << time::to_text(verdict.apart_max)
               << "\n\n"
               << verdict.arithmetic << '\n'
               << output.paint("verdict   ", Tone::kBold)
               << output.paint(geo::name_of(verdict.cone), tone) << ": " << meaning(verdict)
               << '\n';
}

void print_cone_json(const geo::ConeVerdict& verdict, const Output& output) {
    output.print_json(Json::Object{{"verdict", geo::name_of(verdict.cone)},
                                   {"first", std::int64_t{verdict.first}},
                                   {"kilometres", verdict.distance_metres / 1000},
                                   {"light_ms", time::to_millis(verdict.light)},
                                   {"apart_min_ms", time::to_millis(verdict.apart_min)},
                                   {"apart_max_ms", time::to_millis(verdict.apart_max)},
                                   {"arithmetic", verdict.arithmetic}});
}

}  // namespace

Result<time::Interval> parse_moment(std::string_view text) {
    std::size_t sign = text.find("±");
    std::size_t sign_bytes = std::string_view("±").size();
    if (sign == std::string_view::npos) {
        sign = text.find("+-");
        sign_bytes = 2;
    }
    const WallTime wall = TRY(time::parse_wall(text.substr(0, sign)));
    if (sign == std::string_view::npos) {
        return time::Interval::exactly(wall);
    }
    const Duration epsilon =
        TRY(parse_span(text.substr(sign + sign_bytes), {Duration(0), std::chrono::hours(24)}));
    return time::Interval::around(wall, epsilon);
}

Result<Exit> run_cone(const PhysicsCone& options, const Output& output) {
    const NamedEvent a = TRY(parse_event(options.a));
    const NamedEvent b = TRY(parse_event(options.b));
    const geo::ConeVerdict verdict = geo::light_cone(a.event, b.event);
    if (output.json) {
        print_cone_json(verdict, output);
    } else {
        print(a, b, verdict, output);
    }
    return Exit::kFine;
}

namespace {

Tone tone_of(geo::Compliance compliance) {
    using enum geo::Compliance;
    return compliance == kCompliant ? Tone::kGood : compliance == kTight ? Tone::kWarn : Tone::kBad;
}

void print_table(const geo::ServiceTreeReport& report, const Output& output) {
    Table table({"service", "region", right("floor"), right("processing"), right("calls"),
                 right("required"), right("buffer"), right("timeout"), "verdict"});
    for (const geo::ServiceRow& row : report.rows) {
        table.row({std::string(2 * row.depth, ' ') + printable(row.name),
                   printable(row.region),
                   short_text(row.floor),
                   short_text(row.processing),
                   short_text(row.children),
                   short_text(row.required),
                   short_text(row.buffer),
                   short_text(row.timeout) + (row.timeout_given ? "" : "*"),
                   {std::string(geo::name_of(row.compliance)), tone_of(row.compliance)}});
    }
    table.print(output);
    output.out << "floor: the round trip of light; required = floor + processing + "
                  "calls;\ntimeout: of the caller, * suggested because none was given\n";
}

void print_budget_json(const geo::ServiceTreeReport& report, const Output& output) {
    Json::Array rows;
    for (const geo::ServiceRow& row : report.rows) {
        rows.emplace_back(Json::Object{{"service", printable(row.name)},
                                       {"region", printable(row.region)},
                                       {"depth", static_cast<std::uint64_t>(row.depth)},
                                       {"floor_ms", time::to_millis(row.floor)},
                                       {"processing_ms", time::to_millis(row.processing)},
                                       {"calls_ms", time::to_millis(row.children)},
                                       {"required_ms", time::to_millis(row.required)},
                                       {"buffer_ms", time::to_millis(row.buffer)},
                                       {"suggested_ms", time::to_millis(row.suggested)},
                                       {"timeout_ms", time::to_millis(row.timeout)},
                                       {"timeout_given", row.timeout_given},
                                       {"verdict", geo::name_of(row.compliance)},
                                       {"why", printable(row.why)}});
    }
    output.print_json(
        Json::Object{{"verdict", geo::name_of(report.compliance)}, {"services", std::move(rows)}});
}

}  // namespace

Result<Exit> run_budget(const PhysicsBudget& options, const Output& output) {
    const BudgetFile file = TRY(parse_budget(TRY(read_config_file(options.file)), options.file));
    const geo::ServiceTreeReport report = TRY(geo::check_services(file.root, file.options));
    const bool fine = report.compliance == geo::Compliance::kCompliant;
    if (output.json) {
        print_budget_json(report, output);
        return fine ? Exit::kFine : Exit::kRefused;
    }
    print_table(report, output);
    for (const geo::ServiceRow& row : report.rows) {
        if (!row.why.empty()) {
            output.out << '\n'
                       << output.paint(printable(row.name), tone_of(row.compliance)) << ": "
                       << printable(row.why) << '\n';
        }
    }
    output.out << '\n'
               << output.paint("verdict  ", Tone::kBold)
               << output.paint(geo::name_of(report.compliance), tone_of(report.compliance)) << '\n';
    return fine ? Exit::kFine : Exit::kRefused;
}

}  // namespace distkv::cli
