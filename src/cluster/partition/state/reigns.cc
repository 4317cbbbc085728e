#include "partition/state/reigns.h"

namespace distkv::partition {

void Reigns::add(const Reign& next) {
    if (reigns_.size() == kReignsMax) {
        reigns_.erase(reigns_.begin());
    }
    reigns_.push_back(next);
    CHECK(reigns_.size() <= kReignsMax, "the record can be decoded again");
}

const Reign& Reigns::at(Hlc stamp) const {
    return *std::find_if(reigns_.rbegin(), reigns_.rend() - 1,
                         [stamp](const Reign& reign) { return reign.inherited < stamp; });
}

Hlc Reigns::cutoff(Hlc newest, const Reigns& home) const {
    CHECK(!reigns_.empty());
    Hlc ends_here = newest;
    for (std::size_t i = reigns_.size(); i-- > 0; ends_here = reigns_[i].inherited) {
        auto there = std::ranges::find(home.reigns_, reigns_[i].epoch, &Reign::epoch);
        if (there != home.reigns_.end()) {
            return ++there == home.reigns_.end() ? ends_here
                                                 : std::min(ends_here, there->inherited);
        }
    }
    return {};
}

bool Reigns::may_join(Hlc newest, const Reigns& home) const {
    const Hlc inherited = home.last().inherited;
    return last().epoch < home.last().epoch && cutoff(newest, home) == inherited &&
           (newest == inherited || MUTANT(partition_joins_past_the_cutoff));
}

void fields(auto& f, base::Like<std::vector<Reign>> auto& reigns) {
    f.list(reigns, Reigns::kReignsMax, "reign",
           [](auto& f, auto& reign) { f(reign.epoch, reign.inherited.word, reign.above.word); });
    f.check(!reigns.empty(), "the list of home regions is empty");
}

void Reigns::encode(base::Encoder& out) const {
    base::write_fields(out, reigns_);
}

Result<Reigns> Reigns::decode(base::Decoder& in) {
    Reigns all;
    all.reigns_ = TRY(base::read_fields<std::vector<Reign>>(in));
    return all;
}

// ---- Tenures

void Tenures::go_on(const Start& next) {
    std::erase_if(all, [&](const Start& one) { return one.first > next.inherited; });
    if (next.first != Hlc{}) {
        all.push_back(next);
    }
    if (all.size() > kKeptMax) {
        all.erase(all.begin());
    }
    CHECK(all.size() <= kKeptMax, "the record can be decoded again");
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
