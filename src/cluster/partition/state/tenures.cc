#include "partition/state/tenures.h"

namespace distkv::partition {

void Tenures::go_on(const Start& next) {
    std::erase_if(all, [&](const Start& one) { return one.first > next.inherited; });
    if (next.first != Hlc{}) {
        all.push_back(next);
    }
    if (all.size() > kKeptMax) {
        all.erase(all.begin());
    }
}

std::optional<Hlc> Tenures::fork(Hlc until, const Tenures& theirs, Hlc their_newest) const {
    const auto end_there = [&](Hlc first) {
        const auto next = std::ranges::upper_bound(theirs.all, first, {}, &Start::first);
        return next == theirs.all.end() ? their_newest : next->inherited;
    };
    auto own = std::ranges::upper_bound(all, until, {}, &Start::first);
    const Hlc newest = own == all.end() ? until : std::min(until, own->inherited);
    Hlc shared = newest;
    // Go back over the tenures that the other list would have to name, and does not.
    while (own != all.begin() && std::prev(own)->first > end_there({}) &&
           std::ranges::count(theirs.all, *std::prev(own)) == 0) {
        shared = (--own)->inherited;
    }
    if (own != all.begin()) {
        shared = std::min(shared, end_there(std::prev(own)->first));
    } else {
        shared = std::min(shared, end_there(shared));
    }
    return shared < newest ? std::optional(shared) : std::nullopt;
}

}  // namespace distkv::partition
