#include "partition/state/spans.h"

namespace distkv::partition {

void Spans::add(Span span) {
    if (std::ranges::binary_search(all, span)) {
        return;  // A new copy of a branch brings it again.
    }
    all.insert(std::ranges::upper_bound(all, span), span);
    if (all.size() > kKeptMax) {
        all[1] = {all[0].first, std::max(all[0].last, all[1].last)};
        all.erase(all.begin());
    }
    CHECK(all.size() <= kKeptMax, "the record can be decoded again");
}

Hlc Spans::moment_for(Hlc at) const {
    at = at.end_of_micro();
    for (const Span& span : all) {
        if (span.first <= at && at < span.last) {
            at = std::min(span.last.end_of_micro(), end_of_tick(at));
        }
    }
    return at;
}

}  // namespace distkv::partition
