#include "partition/machine/recent_events.h"

namespace distkv::partition {

namespace {

// Longer than a listener needs to find the next leader.
constexpr Duration kKeptFor = std::chrono::seconds(15);
// With the events of the largest entry behind it, a page still fits into a frame.
constexpr std::size_t kPageBytes = std::size_t{256} << 10;

}  // namespace

void RecentEvents::add(Hlc at, MonoTime now, model::Event event) {
    kept_.push_back({at, now, std::move(event)});
    bytes_ += kept_.back().bytes();
    while (bytes_ > bytes_max_) {
        forget_until(kept_.front().at);
    }
    added_.wake_all();
}

void RecentEvents::forget_until(Hlc stamp) {
    for (; !kept_.empty() && kept_.front().at <= stamp; kept_.pop_front()) {
        CHECK(bytes_ >= kept_.front().bytes());
        bytes_ -= kept_.front().bytes();
    }
    CHECK(!kept_.empty() || bytes_ == 0);
    complete_after_ = std::max(complete_after_, stamp);
    added_.wake_all();
}

void RecentEvents::forget_old(MonoTime now) {
    while (!kept_.empty() && now - kept_.front().since > kKeptFor) {
        forget_until(kept_.front().at);
    }
}

Hlc RecentEvents::next(Hlc after) const {
    const auto found = std::ranges::upper_bound(kept_, after, {}, &Kept::at);
    return found == kept_.end() ? Hlc{} : found->at;
}

model::EventPage RecentEvents::page(Hlc after, Hlc until) const {
    model::EventPage page{.until = std::max({after, until, Hlc{1}})};
    if (after == Hlc{} || (has_gap(after) && !MUTANT(listener_is_not_told_of_gaps))) {
        page.has_gap = true;
        page.until = std::max(page.until, complete_after_);
        return page;
    }
    std::size_t bytes = 0;
    for (auto each = std::ranges::upper_bound(kept_, after, {}, &Kept::at);
         each != kept_.end() && each->at <= page.until; ++each) {
        page.events.push_back(each->event);
        bytes += each->bytes();
        if (bytes >= kPageBytes) {
            page.until = each->at;
        }
    }
    CHECK(page.until >= after, "a listener never goes back");
    return page;
}

void GroupEvents::stands_at(Hlc stamp) {
    if (stamp != newest) {
        changes.forget_until(std::max(stamp, newest));
        messages.forget_until(std::max(stamp, newest));
        newest = stamp;
    }
}

}  // namespace distkv::partition
