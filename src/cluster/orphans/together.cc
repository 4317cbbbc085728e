#include "orphans/together.h"

namespace distkv::orphans {

namespace {

constexpr std::size_t kTogetherBytesMax = std::size_t{3} << 20;
constexpr std::size_t kListEntryBytesMax = 2048;  // Without its key.

}  // namespace

void KeySets::join(const Bytes& one, const Bytes& other) {
    const auto [least, greater] = std::minmax({least_with(one), least_with(other)});
    if (least != greater) {
        lesser_[greater] = least;
    }
}

Bytes KeySets::least_with(const Bytes& key) {
    Bytes least = key;
    for (auto at = lesser_.find(least); at != lesser_.end(); at = lesser_.find(least)) {
        least = at->second;
    }
    for (auto at = lesser_.find(key); at != lesser_.end();) {  // Shortens the next search.
        at = lesser_.find(std::exchange(at->second, least));
    }
    return least;
}

bool are_of_one_request(const Orphan& one, const Orphan& other) {
    return one.has_request() && one.part == Part::kNone && !one.was_pipelined &&
           one.write.request == other.write.request;
}

std::size_t count_of_step(std::span<Orphan* const> orphans) {
    CHECK(!orphans.empty());
    std::map<ByteView, std::size_t> largest;  // A repair writes one value for each key.
    std::size_t list_bytes = 0;
    std::size_t repair_bytes = 0;
    std::size_t in_whole_requests = 0;
    for (std::size_t i = 0; i < orphans.size(); ++i) {
        const Orphan& one = *orphans[i];
        if (i > 0 && !are_of_one_request(one, *orphans[i - 1])) {
            in_whole_requests = i;
        }
        list_bytes += one.key.size() + kListEntryBytesMax;
        const std::size_t value = std::max<std::size_t>(one.value.size(), one.value_bytes);
        if (std::size_t& known = largest[one.key]; value > known) {
            repair_bytes += value - std::exchange(known, value);
        }
        if (list_bytes > kTogetherBytesMax ||
            (largest.size() > 1 && repair_bytes > kTogetherBytesMax)) {
            CHECK(i > 0, "one orphan always fits");
            return in_whole_requests > 0 ? in_whole_requests : i;
        }
    }
    return orphans.size();
}

void keep_together(std::span<Orphan* const> earlier, std::span<Orphan* const> step) {
    for (const std::span<Orphan* const> some : {earlier, step}) {
        if (const auto open = std::ranges::find(some, State::kOpen, &Orphan::state);
            open != some.end()) {
            return reopen(step,
                          "a rule could apply half of what lost requests wrote together; "
                          "first resolve the open orphan " +
                              (*open)->id());
        }
    }
    const auto torn = std::ranges::adjacent_find(step, [](const Orphan* one, const Orphan* next) {
        return are_of_one_request(*one, *next) && one->state != next->state;
    });
    if (torn != step.end()) {
        const Orphan& discarded = *(torn[0]->state == State::kDiscarded ? torn[0] : torn[1]);
        reopen(step, "the rule would apply only half of a lost request; first resolve the orphan " +
                         discarded.id() + ", which it would discard");
    }
}

void reopen(std::span<Orphan* const> orphans, const std::string& why) {
    for (Orphan* one : orphans) {
        if (one->state == State::kResolving ||
            (one->state == State::kDiscarded && !one->never_acknowledged)) {
            one->state = State::kOpen;
            one->note = why;
            one->repair = {};
        }
    }
}

}  // namespace distkv::orphans
