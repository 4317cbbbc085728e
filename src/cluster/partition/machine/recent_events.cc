#include "partition/machine/recent_events.h"

#include <algorithm>

#include "base/check.h"
#include "base/mutant.h"

namespace distkv::partition {

namespace {

// Longer than a listener needs to find the next leader.
constexpr time::Duration kKeptFor = std::chrono::seconds(15);
// With the events of the largest entry behind it, a page still fits into a frame.
constexpr std::size_t kPageBytes = std::size_t{256} << 10;

}  // namespace

void RecentEvents::add(time::Hlc at, time::MonoTime now, model::Event event) {
    kept_.push_back({at, now, std::move(event)});
    bytes_ += kept_.back().bytes();
    while (bytes_ > bytes_max_) {
        forget_until(kept_.front().at);
    }
    added_.wake_all();
}

void RecentEvents::forget_until(time::Hlc stamp) {
    for (; !kept_.empty() && kept_.front().at <= stamp; kept_.pop_front()) {
        CHECK(bytes_ >= kept_.front().bytes());
        bytes_ -= kept_.front().bytes();
    }
    CHECK(!kept_.empty() || bytes_ == 0);
    complete_after_ = std::max(complete_after_, stamp);
    added_.wake_all();
}

void RecentEvents::forget_old(time::MonoTime now) {
    while (!kept_.empty() && now - kept_.front().since > kKeptFor) {
        forget_until(kept_.front().at);
    }
}

time::Hlc RecentEvents::next(time::Hlc after) const {
    const auto found = std::ranges::upper_bound(kept_, after, {}, &Kept::at);
    return found == kept_.end() ? time::Hlc{} : found->at;
}

model::EventPage RecentEvents::page(time::Hlc after, time::Hlc until) const {
    model::EventPage page{.until = std::max({after, until, time::Hlc{1}})};
    if (after == time::Hlc{} || (has_gap(after) && !MUTANT(listener_is_not_told_of_gaps))) {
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

void GroupEvents::stands_at(time::Hlc stamp) {
    if (stamp != newest) {
        changes.forget_until(std::max(stamp, newest));
        messages.forget_until(std::max(stamp, newest));
        newest = stamp;
    }
}

}  // namespace distkv::partition
