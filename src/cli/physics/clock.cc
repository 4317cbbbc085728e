#include "cli/physics/physics.h"
#include "cli/text/format.h"
#include "os/child.h"
#include "os/clock_sources.h"
#include "os/node.h"
#include "time/hlc.h"
#include "time/text.h"
#include "wire/json.h"
#include "world/world.h"

namespace distkv::cli {

using wire::Json;
namespace {

constexpr std::string_view kAdvice =
    R"(What can be done, best first:
  run ClockBound's daemon beside chrony: it keeps a bound that is sound
  run chrony (apt install chrony): `chronyc tracking` should show a leap status of Normal
  declare a bound yourself: distkv clock --declared 50ms, if you know what disciplines the clock
Until then commit-wait is off. Everything else goes on: data flows, and leases and bounded reads
rest on the monotonic clock.
)";

struct ClockAnswer {
    time::SourcesVerdict verdict;
    Result<Duration> epsilon;
};

ClockAnswer judge(const ClockQuestion& question, const MachineClock& machine) {
    const time::EpsilonOptions options{.limit = question.limit, .declared = question.declared};
    ClockAnswer answer{time::judge_sources(machine.readings, options, machine.mono, machine.wall),
                       fail(Errc::kRetry, "")};
    answer.epsilon = answer.verdict.epsilon
                         ? answer.verdict.epsilon->at(machine.mono)
                         : Result<Duration>(std::unexpected(answer.verdict.epsilon.error()));
    return answer;
}

void print_sources(const ClockAnswer& answer, const Output& output) {
    Table table({"source", "trusted", "why"});
    for (const time::SourceVerdict& source : answer.verdict.sources) {
        table.row({std::string(time::name_of(source.source)),
                   {source.trusted ? "yes" : "no", source.trusted ? Tone::kGood : Tone::kFaint},
                   printable(source.why)});
    }
    table.print(output);
    output.out << '\n';
}

void print_reading(const ClockAnswer& answer, const MachineClock& machine, const Output& output) {
    const auto bold = [&](const char* text) { return output.paint(text, Tone::kBold); };
    output.out << bold("wall clock  ") << time::to_string(machine.wall) << '\n';
    if (!answer.epsilon) {
        // The error repeats the table.
        output.out << bold("interval    ") << output.paint("none", Tone::kBad)
                   << ": nothing above can be trusted\n\n"
                   << kAdvice;
        return;
    }
    const auto interval = time::Interval::around(machine.wall, *answer.epsilon);
    output.out << bold("earliest    ") << time::to_string(interval.earliest) << '\n'
               << bold("latest      ") << time::to_string(interval.latest) << '\n'
               << bold("epsilon     ") << output.paint(time::to_text(*answer.epsilon), Tone::kGood)
               << ", by " << time::name_of(answer.verdict.epsilon->source) << '\n';
}

Json json_of(const ClockAnswer& answer, const MachineClock& machine) {
    Json::Array sources;
    for (const time::SourceVerdict& source : answer.verdict.sources) {
        sources.emplace_back(Json::Object{{"source", time::name_of(source.source)},
                                          {"trusted", source.trusted},
                                          {"why", printable(source.why)}});
    }
    Json::Object object{{"wall", time::to_string(machine.wall)},
                        {"trusted", answer.epsilon.has_value()}};
    if (answer.epsilon) {
        const auto interval = time::Interval::around(machine.wall, *answer.epsilon);
        object.emplace_back("earliest", time::to_string(interval.earliest));
        object.emplace_back("latest", time::to_string(interval.latest));
        object.emplace_back("epsilon_ms", time::to_millis(*answer.epsilon));
        object.emplace_back("source", time::name_of(answer.verdict.epsilon->source));
    } else {
        object.emplace_back("why", printable(answer.epsilon.error().detail));
    }
    object.emplace_back("sources", std::move(sources));
    return object;
}

}  // namespace

Exit show_clock(const ClockQuestion& question, const MachineClock& machine, const Output& output) {
    const ClockAnswer answer = judge(question, machine);
    if (output.json) {
        output.print_json(json_of(answer, machine));
    } else {
        print_sources(answer, output);
        print_reading(answer, machine, output);
    }
    return answer.epsilon ? Exit::kFine : Exit::kRefused;
}

// What this machine shows: the sources that bound the error of its clock, and then the clock.

Exit run_clock(const ClockQuestion& question, const Output& output) {
    // The sources first: asking chrony takes a moment, and the clock goes on.
    MachineClock machine{os::read_clock_sources({}), {}, {}};
    auto node = os::Node::make({.node = {1}});
    if (!node) {
        return complain(output, Exit::kRefused, node.error().detail);
    }
    (*node)->start([&machine](World& world) -> Task<void> {
        machine.mono = os::mono_now();  // The sources' clock. A world's also counts a suspend.
        machine.wall = world.wall_now();
        co_return;
    });
    (*node)->join();
    return show_clock(question, machine, output);
}

}  // namespace distkv::cli
