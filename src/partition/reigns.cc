#include "partition/reigns.h"

#include <algorithm>

#include "base/mutant.h"

namespace distkv::partition {

void Reigns::add(const Reign& next) {
    if (reigns_.size() == kReignsMax) {
        reigns_.erase(reigns_.begin());
    }
    reigns_.push_back(next);
}

const Reign& Reigns::at(time::Hlc stamp) const {
    return *std::find_if(reigns_.rbegin(), reigns_.rend() - 1,
                         [stamp](const Reign& reign) { return reign.inherited < stamp; });
}

time::Hlc Reigns::cutoff(time::Hlc newest, const Reigns& home) const {
    time::Hlc ends_here = newest;
    for (std::size_t i = reigns_.size(); i-- > 0; ends_here = reigns_[i].inherited) {
        auto there = std::ranges::find(home.reigns_, reigns_[i].epoch, &Reign::epoch);
        if (there != home.reigns_.end()) {
            return ++there == home.reigns_.end() ? ends_here
                                                 : std::min(ends_here, there->inherited);
        }
    }
    return {};
}

bool Reigns::may_join(time::Hlc newest, const Reigns& home) const {
    const time::Hlc inherited = home.last().inherited;
    return last().epoch < home.last().epoch && cutoff(newest, home) == inherited &&
           (newest == inherited || MUTANT(partition_joins_past_the_cutoff));
}

void Reigns::encode(base::Encoder& out) const {
    out.varint(reigns_.size());
    for (const Reign& reign : reigns_) {
        out.varint(reign.epoch);
        out.varint(reign.inherited.word);
        out.varint(reign.above.word);
    }
}

base::Result<Reigns> Reigns::decode(base::Decoder& in) {
    const std::uint64_t count = TRY(in.varint());
    if (count == 0 || count > kReignsMax) {
        return base::fail(base::Errc::kCorrupt, "a branch has had no reign, or too many");
    }
    Reigns all;
    all.reigns_.resize(count);
    for (Reign& reign : all.reigns_) {
        reign.epoch = TRY(in.varint());
        reign.inherited.word = TRY(in.varint());
        reign.above.word = TRY(in.varint());
    }
    return all;
}

}  // namespace distkv::partition
