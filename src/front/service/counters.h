// What a node counts about the clients of one protocol.
#pragma once

#include "metrics/histogram.h"
#include "metrics/metrics_text.h"
#include "model/op.h"
#include "world/world.h"

namespace distkv::service {

// Which latency histogram a request counts in.
enum class Measured : std::uint8_t { kNot, kRead, kWrite };

struct Counters {
    std::uint64_t connections_accepted = 0;
    std::uint64_t connections_refused = 0;
    std::uint64_t connections_silent = 0;
    std::uint64_t connections_open = 0;
    std::uint64_t commands = 0;          // Requests, whatever the protocol calls them.
    std::uint64_t answered_at_once = 0;  // By get_now().
    std::uint64_t protocol_errors = 0;   // Clients disconnected for what they sent.
    std::uint64_t errors = 0;            // Answers that are an error.
    std::uint64_t sold_out = 0;          // Answers that are the error SOLDOUT.
    std::uint64_t blocks_leased = 0;     // For SEQUENCE.
    std::uint64_t keys_deleted = 0;      // By DELMATCH.
    std::uint64_t repeats = 0;           // These three are verdicts of guards.
    std::uint64_t mismatches = 0;
    std::uint64_t fenced = 0;
    std::uint64_t wrong_versions = 0;  // These four are about event streams.
    std::uint64_t events_folded = 0;
    std::uint64_t states_saved = 0;
    std::uint64_t failed_reducers = 0;
    metrics::Histogram reads;
    metrics::Histogram writes;

    // The limits of its servers.
    std::uint64_t connections_max = 0;
    Duration silence_max{};

    // Takes the answer to an operation that commands::guarded() has made.
    void count_guard(const model::OpReply& reply);
};

struct HttpCounters : Counters {
    std::map<int, std::uint64_t> answers;  // By status.
};

void write_metrics(const Counters& resp, const HttpCounters& http, metrics::MetricsText& text);

// Measures the requests of one session: from when their last bytes could be read until their
// answers are handed to the system. Requests that come together and are answered together take
// equally long, so one reading of the clock serves all of them; counting one is just an addition.
class Stopwatch {
public:
    void received(World& world) {
        if (reads_ + writes_ == 0) {
            since_ = world.pass_began();
        }
    }
    void count(Measured what) {
        reads_ += what == Measured::kRead ? 1 : 0;
        writes_ += what == Measured::kWrite ? 1 : 0;
    }
    // Returns the current time, if it had to read the clock.
    std::optional<MonoTime> sent(World& world, Counters& counters) {
        if (reads_ + writes_ == 0) {
            return std::nullopt;
        }
        const Duration took = world.mono_now() - since_;
        counters.reads.record(took, std::exchange(reads_, 0));
        counters.writes.record(took, std::exchange(writes_, 0));
        return since_ + took;
    }

private:
    MonoTime since_;
    std::uint64_t reads_ = 0;
    std::uint64_t writes_ = 0;
};

}  // namespace distkv::service
