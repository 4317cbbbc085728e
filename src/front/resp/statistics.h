// What INFO, SLOWLOG and LATENCY tell about the commands that this node has answered over RESP.
#pragma once

#include "model/level.h"
#include "service/counters.h"
#include "wire/resp/resp_request.h"
#include "world/counterparts.h"

namespace distkv::resp {

struct Command;
struct Connection;

// Whether a password may follow this word, even in a command that is refused: "requirepass", or an
// AUTH behind WITH. Logs leave out the rest.
bool may_precede_secret(ByteView word);

struct SlowLog {
    static constexpr std::int64_t kEntriesMax = 10'000;  // Each takes 5 KiB at most.

    struct Entry {
        std::int64_t id = 0;
        WallTime at;
        Duration took{};
        std::vector<std::string> words;
        std::string peer;
        std::string name;
    };
    std::deque<Entry> entries;  // Newest first.

    std::int64_t slower_than_us = 10'000;  // Negative: nothing is noted.
    std::int64_t entries_max = 128;

    void trim();
};

// The slowest command of each second in which one has reached the threshold.
struct Spikes {
    struct Sample {
        std::int64_t second = 0;  // Since 1970.
        std::int64_t ms = 0;
    };
    std::int64_t threshold_ms = 0;    // 0: nothing is noted.
    std::deque<Sample> samples = {};  // Oldest first.
    std::int64_t worst_ms = 0;

    void note(Sample sample);
};

struct Traffic {
    std::uint64_t bytes_in = 0;
    std::uint64_t bytes_out = 0;
    std::uint64_t reads = 0;  // From sockets.
    std::uint64_t writes = 0;
    std::uint64_t hits = 0;  // These two count reads of single keys, outside transactions.
    std::uint64_t misses = 0;

    // The rates of INFO count from the older sample, which is one or two seconds old.
    struct Sample {
        MonoTime at{};
        std::uint64_t commands = 0;
        std::uint64_t bytes_in = 0;
        std::uint64_t bytes_out = 0;
        std::size_t input_bytes_max = 0;  // The fullest buffers of a client since then.
        std::size_t output_bytes_max = 0;
    };
    Sample older;
    Sample newer;

    void sample(MonoTime now, std::uint64_t commands);  // Call it before each count.
    void count_read(ByteView received, std::size_t bytes_before) {
        ++reads;
        bytes_in += received.size();
        newer.input_bytes_max = std::max(newer.input_bytes_max, bytes_before + received.size());
    }
    void count_write(ByteView sent) {
        ++writes;
        bytes_out += sent.size();
        newer.output_bytes_max = std::max(newer.output_bytes_max, sent.size());
    }
};

struct Statistics {
    struct Calls {
        std::uint64_t count = 0;
        std::uint64_t rejected = 0;  // Not run, and not in `count`.
        std::uint64_t failed = 0;
        Duration took{};
        std::unique_ptr<metrics::Histogram> latencies;  // Null until a call has been timed.
    };
    explicit Statistics(World& world);

    void count_error(ByteView code);
    Calls& calls_of(const Command& command);

    std::vector<Calls> calls;  // In the order of all_commands().
    std::map<std::string, std::uint64_t> errors;
    // The next two members are for Prometheus, so CONFIG RESETSTAT leaves them alone. An error code
    // that a script has made up may contain user data, so it is counted as "other".
    std::map<ByteView, std::uint64_t> known_errors;
    // Writes that followed a weaker read, by their keyspace and by the level of that read.
    std::map<std::pair<std::string, model::Level>, std::uint64_t> mixed_levels;
    service::Counters
        at_reset;  // A baseline, so CONFIG RESETSTAT does not reset what Prometheus reads.
    Traffic traffic;

    // Under overload every request is slow, so its entry stays on its reactor until SLOWLOG asks.
    SlowLog slow;
    Spikes spikes;  // Each reactor has the samples of all.
    world::Tally slow_ids;
    world::Counterparts<Statistics> reactors;
};

// Times the commands of one connection. Reading the clock is costly, so like service::Stopwatch it
// does that once for all commands that are answered together. They share the time, and the first of
// them represents the batch in the slow log.
class CommandWatch {
public:
    CommandWatch(World& world, Statistics& statistics);

    void begin(const Command& command, wire::RespArguments words);
    // Pass `now` if it is known already.
    void sent(const Connection& client, std::optional<MonoTime> now);

    [[nodiscard]] const Command* last() const { return last_; }  // Null before the first.
    [[nodiscard]] MonoTime last_began() const { return since_; }

private:
    struct Word {
        std::string beginning;
        std::size_t bytes = 0;
    };
    [[nodiscard]] std::vector<std::string> words_for_log() const;

    World& world_;
    Statistics& statistics_;
    const Command* last_ = nullptr;
    MonoTime since_;
    std::vector<Statistics::Calls*> batch_;
    bool may_block_ = false;
    std::vector<Word> words_;  // The first command's words. The buffers are reused.
    std::size_t word_count_ = 0;
};

}  // namespace distkv::resp
