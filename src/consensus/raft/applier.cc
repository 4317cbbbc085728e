#include "raft/applier.h"

#include <iterator>

namespace distkv::raft {

void Applier::hand_out() {
    const std::uint64_t until = std::min(state_.hard().commit, state_.durable_last());
    while (!state_.snapshot() && !fetching_ && handed_ < until &&
           handed_bytes_ < context_.options.apply_bytes_max) {
        const std::size_t room = context_.options.apply_bytes_max - handed_bytes_;
        std::vector<Entry> entries = state_.log().read(handed_ + 1, until, room);
        if (entries.empty()) {
            fetching_ = true;
            context_.effects.fetch.push_back({.for_whom = context_.options.id,
                                              .term = state_.hard().term,
                                              .first = handed_ + 1,
                                              .last = until,
                                              .bytes_max = room});
            return;
        }
        hand_out(std::move(entries));
    }
}

void Applier::hand_out(std::vector<Entry> entries) {
    Handed handed;
    for (const Entry& entry : entries) {
        CHECK(entry.index == handed_ + 1);
        handed.bytes += cost_of(entry);
        handed_ = entry.index;
    }
    handed.last = handed_;
    handed_bytes_ += handed.bytes;
    handed_out_.push_back(handed);
    if (context_.effects.apply.empty()) {
        context_.effects.apply = std::move(entries);
    } else {
        std::ranges::move(entries, std::back_inserter(context_.effects.apply));
    }
}

void Applier::take(const Applied& applied) {
    applied_ = std::max(applied_, std::min(applied.index, handed_));
    while (!handed_out_.empty() && handed_out_.front().last <= applied_) {
        handed_bytes_ -= handed_out_.front().bytes;
        handed_out_.pop_front();
    }
}

bool Applier::take(Fetched& fetched) {
    std::vector<Entry> entries = std::move(fetched.entries).value_or(std::vector<Entry>());
    const std::uint64_t until = std::min(state_.hard().commit, state_.durable_last());
    const bool fits = !state_.snapshot() && !entries.empty() &&
                      entries.front().index == handed_ + 1 && entries.back().index <= until &&
                      std::ranges::all_of(entries, [this](const Entry& entry) {
                          return state_.log().holds(entry.position());
                      });
    if (fits) {
        fetching_ = false;
        hand_out(std::move(entries));
    } else {
        // The entries are unreadable, or from before a snapshot.
        fetch_again_ = context_.now + context_.options.timeouts.heartbeat;
    }
    return fits;
}

void Applier::skip_to(std::uint64_t index) {
    CHECK(index >= handed_);
    applied_ = handed_ = index;
    handed_out_.clear();
    handed_bytes_ = 0;
}

void Applier::tick() {
    if (context_.now >= fetch_again_) {
        fetching_ = false;
        fetch_again_ = MonoTime::max();
    }
}

}  // namespace distkv::raft
