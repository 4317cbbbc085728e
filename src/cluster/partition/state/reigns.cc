#include "partition/state/reigns.h"

#include "base/fields.h"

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

}  // namespace distkv::partition
