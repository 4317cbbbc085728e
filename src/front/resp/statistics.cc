#include "resp/statistics.h"

#include "resp/command.h"
#include "resp/command_table.h"

namespace distkv::resp {

namespace {

constexpr std::size_t kWordsMax = 32;  // As Redis.
constexpr std::size_t kSpikesMax = 160;
constexpr std::size_t kWordBytesMax = 128;
constexpr std::size_t kErrorCodesMax = 128;  // Scripts make up their own.

constexpr ByteView kKnownErrors[] = {
    "ABORTED",   "ARCHIVED",  "BUSYGROUP",    "BUSYKEY", "CONFLICT", "CROSSPREFIX", "ERR",
    "EXECABORT", "EXPIRED",   "FENCED",       "LAGGING", "LOADING",  "LOST",        "MISMATCH",
    "MOVED",     "NOAUTH",    "NOGROUP",      "NOPERM",  "NOPROTO",  "NOSCRIPT",    "OOM",
    "OUTDATED",  "PINNED",    "READONLY",     "REDUCER", "SOLDOUT",  "TRYAGAIN",    "UNKNOWN",
    "WRONGPASS", "WRONGTYPE", "WRONGVERSION", "other"};

std::string more(std::size_t count, const char* what) {
    return fmt::format("... ({} more {})", count, what);
}

}  // namespace

bool may_precede_secret(ByteView word) {
    constexpr ByteView kWords[] = {"AUTH", "SETUSER", "REQUIREPASS", "MASTERAUTH"};
    return std::ranges::any_of(kWords, [word](ByteView each) { return says(word, each); });
}

void SlowLog::trim() {
    entries.resize(std::min(entries.size(), static_cast<std::size_t>(entries_max)));
}

void Spikes::note(Sample sample) {
    if (samples.empty() || samples.back().second < sample.second) {
        samples.push_back(sample);
    }
    samples.back().ms = std::max(samples.back().ms, sample.ms);
    worst_ms = std::max(worst_ms, sample.ms);
    if (samples.size() > kSpikesMax) {
        samples.pop_front();
    }
}

void Traffic::sample(MonoTime now, std::uint64_t commands) {
    if (now >= newer.at + 1s) {
        older = std::exchange(newer, {now, commands, bytes_in, bytes_out});
        if (now >= older.at + 2s) {  // Nothing was counted in the last second.
            older = newer;
            older.at -= 1s;
        }
    }
}

Statistics::Calls& Statistics::calls_of(const Command& command) {
    return calls[static_cast<std::size_t>(&command - all_commands().data())];
}

Statistics::Statistics(World& world)
    : calls(all_commands().size()),
      slow_ids(world.shared_tally("slow commands")),
      reactors(world, *this) {
    for (const ByteView code : kKnownErrors) {
        known_errors[code] = 0;  // Prometheus sees no increase in a series that starts at 1.
    }
}

void Statistics::count_error(ByteView code) {
    ++known_errors.at(known_errors.contains(code) ? code : "other");
    const std::string name(code);
    if (errors.size() < kErrorCodesMax || errors.contains(name)) {
        ++errors[name];
    }
}

CommandWatch::CommandWatch(World& world, Statistics& statistics)
    : world_(world), statistics_(statistics), since_(world.mono_now()) {}

void CommandWatch::begin(const Command& command, wire::RespArguments words) {
    if (batch_.empty()) {
        since_ = world_.pass_began();
        may_block_ = false;
        word_count_ = command.has_secrets ? 1 : words.size();
        words_.resize(std::max(words_.size(), std::min(word_count_, kWordsMax)));
        for (std::size_t i = 0; i < std::min(word_count_, kWordsMax); ++i) {
            words_[i].beginning = words[i].substr(0, kWordBytesMax);
            words_[i].bytes = words[i].size();
        }
    }
    last_ = &command;
    may_block_ = may_block_ || (command.flags & flag::kBlocking) != 0;
    batch_.push_back(&statistics_.calls_of(command));
    ++batch_.back()->count;
}

// Blocking commands are not timed: a client that has asked to wait was not served slowly.
void CommandWatch::sent(const Connection& client, std::optional<MonoTime> now) {
    if (!batch_.empty() && !may_block_) {
        const Duration took = (now ? *now : world_.mono_now()) - since_;
        const Duration share = took / static_cast<std::int64_t>(batch_.size());
        for (Statistics::Calls* const calls : batch_) {
            calls->took += share;
            if (!calls->latencies) {
                calls->latencies = std::make_unique<metrics::Histogram>();
            }
            calls->latencies->record(took);
        }
        if (const Spikes& spikes = statistics_.spikes;
            spikes.threshold_ms > 0 && took / 1ms >= spikes.threshold_ms) {
            const Spikes::Sample sample{world_.wall_now().time_since_epoch() / 1s, took / 1ms};
            statistics_.reactors.tell_all(
                [sample](Statistics& there) { there.spikes.note(sample); }, world::IfFull::kDrop);
        }
        SlowLog& log = statistics_.slow;
        if (log.slower_than_us >= 0 && time::to_micros(took) >= log.slower_than_us) {
            SlowLog::Entry entry{.id = static_cast<std::int64_t>(statistics_.slow_ids.add(1) - 1),
                                 .at = world_.wall_now(),
                                 .took = took,
                                 .words = words_for_log(),
                                 .peer = client.peer,
                                 .name = client.name};
            log.entries.push_front(std::move(entry));
            log.trim();
        }
    }
    batch_.clear();
}

std::vector<std::string> CommandWatch::words_for_log() const {
    std::vector<std::string> words;
    for (const auto& [beginning, bytes] :
         std::span(words_).first(std::min(word_count_, kWordsMax))) {
        words.push_back(beginning +
                        (bytes > kWordBytesMax ? more(bytes - kWordBytesMax, "bytes") : ""));
        if (may_precede_secret(beginning)) {
            break;
        }
    }
    if (word_count_ > kWordsMax && words.size() == kWordsMax) {
        words.back() = more(word_count_ - kWordsMax + 1, "arguments");
    }
    if (batch_.size() > 1) {
        words.push_back(more(batch_.size() - 1, "commands"));
    }
    return words;
}

}  // namespace distkv::resp
