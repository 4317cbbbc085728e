// LATENCY. Its only event is "command": the time from a command's arrival to its reply.
#include <bit>

#include "resp/command_table.h"
#include "resp/handlers/handlers.h"
#include "resp/totals.h"
#include "resp/words.h"

namespace distkv::resp::answer {

namespace {

constexpr ByteView kLatencyEvent = "command";

// Redis's buckets end at 2^n times 1,024 ns. So does every fourth of ours.
void say_histogram(const metrics::Histogram& histogram, wire::RespWriter& out) {
    std::map<std::int64_t, std::int64_t> calls_up_to_us;
    std::int64_t calls = 0;
    for (std::size_t bucket = 0; bucket < metrics::Histogram::kBuckets; ++bucket) {
        if (const std::uint64_t count = histogram.count_in(bucket); count > 0) {
            const auto end_ns =
                static_cast<std::uint64_t>(metrics::Histogram::end_of(bucket) / 1ns);
            calls += static_cast<std::int64_t>(count);
            calls_up_to_us[static_cast<std::int64_t>(std::bit_ceil(end_ns) / 1000)] = calls;
        }
    }
    out.map(2);
    say_values(out, "calls", calls, "histogram_usec");
    out.map(calls_up_to_us.size());
    for (const auto& [us, count] : calls_up_to_us) {
        say_values(out, us, count);
    }
}

}  // namespace

void latency_latest(Turn& turn) {
    const Spikes& spikes = turn.service.statistics().spikes;
    turn.out.array(spikes.samples.empty() ? 0 : 1);
    if (!spikes.samples.empty()) {
        const auto& [second, ms] = spikes.samples.back();
        say_array(turn.out, kLatencyEvent, second, ms, spikes.worst_ms);
    }
}

void latency_history(Turn& turn) {
    if (!says(turn.words[2], "COMMAND")) {
        turn.out.array(0);
        return;
    }
    const Spikes& spikes = turn.service.statistics().spikes;
    turn.out.array(spikes.samples.size());
    for (const auto& [second, ms] : spikes.samples) {
        say_array(turn.out, second, ms);
    }
}

void latency_reset(Turn& turn) {
    const Spikes& spikes = turn.service.statistics().spikes;
    const bool resets =
        !spikes.samples.empty() &&
        (turn.words.size() == 2 || std::ranges::count(turn.words, kLatencyEvent) > 0);
    if (resets) {
        turn.service.tell_all(turn.client, [ms = spikes.threshold_ms](RespService& there) {
            there.statistics().spikes = {.threshold_ms = ms};
        });
    }
    turn.out.integer(resets ? 1 : 0);
}

void latency_doctor(Turn& turn) {
    const Spikes& spikes = turn.service.statistics().spikes;
    if (!spikes.samples.empty()) {
        turn.out.verbatim("txt",
                          fmt::format("The latest spike took {} ms, and the worst {} ms. SLOWLOG "
                                      "GET names slow commands.\n"
                                      "`distkv requests` and EXPLAIN show where the time goes.\n",
                                      spikes.samples.back().ms, spikes.worst_ms));
    } else {
        turn.out.verbatim(
            "txt", spikes.threshold_ms > 0
                       ? "No command has reached the threshold.\n"
                       : "The monitor is off. Try CONFIG SET latency-monitor-threshold 100.\n");
    }
}

// The name of a container stands for its subcommands.
Task<void> latency_histogram(Turn& turn) {
    const Totals totals = co_await totals_of_node(turn.service);
    std::set<const Command*> named;
    for (const ByteView word : turn.words.subspan(2)) {
        named.insert(command_table().find(word));
    }
    std::map<ByteView, const metrics::Histogram*> found;
    for (const auto& [i, calls] : totals.calls) {
        const Command& command = all_commands()[i];
        const auto& histogram = calls.latencies;
        const ByteView container = command.name.substr(0, command.name.find('|'));
        if (histogram && (named.empty() || named.contains(&command) ||
                          named.contains(command_table().find(container)))) {
            found[command.name] = &*histogram;
        }
    }
    turn.out.map(found.size());
    for (const auto& [name, histogram] : found) {
        turn.out.bulk(name);
        say_histogram(*histogram, turn.out);
    }
}

}  // namespace distkv::resp::answer
