#include "load/tally.h"

namespace distkv::load {
namespace {

// A server's errors must not fill the memory or the screen.
constexpr std::size_t kWordsMax = 32;
constexpr std::size_t kWordBytesMax = 32;
constexpr std::size_t kErrorBytesMax = 200;
constexpr ByteView kOtherWords = "(others)";

}  // namespace

void Tally::Kind::waited(Duration latency) {
    latencies.add(latency);
    worst = std::max(worst, latency);
}

void Tally::done(Action action, Duration latency) {
    ++at(action).done;
    at(action).waited(latency);
}

void Tally::error(ByteView said) {
    if (first_error_.empty()) {
        first_error_ = said.substr(0, kErrorBytesMax);
    }
    const ByteView word = said.substr(0, std::min(said.find(' '), kWordBytesMax));
    auto found = errors_.find(word);
    if (found == errors_.end()) {
        found =
            errors_.try_emplace(std::string(errors_.size() < kWordsMax ? word : kOtherWords)).first;
    }
    ++found->second;
}

void Tally::unknown(Action action, Duration waited) {
    ++unknown_;
    at(action).waited(waited);
}

void Tally::unsent(Action action, Duration waited) {
    ++unsent_;
    at(action).waited(waited);
}

std::uint64_t Tally::done() const {
    std::uint64_t all = 0;
    for (const Kind& kind : kinds_) {
        all += kind.done;
    }
    return all;
}

std::uint64_t Tally::errors() const {
    std::uint64_t all = 0;
    for (const auto& [word, count] : errors_) {
        all += count;
    }
    return all;
}

}  // namespace distkv::load
