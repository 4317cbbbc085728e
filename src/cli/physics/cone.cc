#include "cli/physics/cone.h"

#include <ostream>

#include "cli/arguments.h"
#include "cli/text/number_text.h"
#include "cli/text/table.h"
#include "geo/light.h"
#include "time/hlc.h"
#include "time/text.h"
#include "wire/json.h"

namespace distkv::cli {

using wire::Json;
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
    return verdict.first == 0
               ? "one may have influenced the other, which came first is not known"
               : std::string("the ") + (verdict.first < 0 ? "first" : "second") +
                     " may have influenced the " + (verdict.first < 0 ? "second" : "first");
}

Tone tone_of_cone(geo::Cone cone) {
    return cone == geo::Cone::kUnknown ? Tone::kWarn : Tone::kGood;
}

void print(const NamedEvent& a, const NamedEvent& b, const geo::ConeVerdict& verdict,
           const Output& output) {
    Table table({{"event"}, {"place"}, {"earliest"}, {"latest"}});
    for (const auto& [name, named] : {std::pair("first", &a), std::pair("second", &b)}) {
        table.row({name, named->place, time::to_string(named->event.when.earliest),
                   time::to_string(named->event.when.latest)});
    }
    table.print(output);
    output.out << "\ndistance  " << kilometres(verdict.distance_metres) << "\nlight     "
               << short_text(verdict.light) << " in fibre\napart     "
               << time::to_text(verdict.apart_min) << " to " << time::to_text(verdict.apart_max)
               << "\n\n"
               << verdict.arithmetic << '\n'
               << output.paint("verdict   ", Tone::kBold)
               << output.paint(geo::name_of(verdict.cone), tone_of_cone(verdict.cone)) << ": "
               << meaning(verdict) << '\n';
}

void print_cone_json(const geo::ConeVerdict& verdict, const Output& output) {
    output.out << Json(Json::Object{{"verdict", geo::name_of(verdict.cone)},
                                    {"first", std::int64_t{verdict.first}},
                                    {"kilometres", verdict.distance_metres / 1000},
                                    {"light_ms", time::to_millis(verdict.light)},
                                    {"apart_min_ms", time::to_millis(verdict.apart_min)},
                                    {"apart_max_ms", time::to_millis(verdict.apart_max)},
                                    {"arithmetic", verdict.arithmetic}})
                      .line()
               << '\n';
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

}  // namespace distkv::cli
