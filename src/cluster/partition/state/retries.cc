#include "partition/state/retries.h"

#include "base/fields.h"

namespace distkv::partition {

void Retries::add(const model::ProposalId& id, const Reign& reign) {
    if (!began_before(id, reign) || MUTANT(partition_forgets_retries)) {
        return;
    }
    std::set<Name>& names = reigns_[reign.epoch];
    names.insert(name_of(id));
    if (names.size() > kRequestsMax) {
        names.erase(std::prev(names.end()));
    }
    if (reigns_.size() > kReignsMax) {
        dropped_ = std::max(dropped_, reigns_.begin()->first);
        reigns_.erase(reigns_.begin());
    }
}

void Retries::remove(const model::ProposalId& id) {
    for (auto& [epoch, names] : reigns_) {
        if (names.erase(name_of(id)) > 0 && names.size() + 1 == kRequestsMax) {
            dropped_ = std::max(dropped_, epoch);  // The list was full, and would not show it.
        }
    }
}

bool Retries::has(const model::ProposalId& id) const {
    return std::ranges::any_of(
        reigns_, [&id](const auto& reign) { return reign.second.contains(name_of(id)); });
}

bool Retries::covers(const model::ProposalId& id, const Reign& reign) const {
    const auto names = reigns_.find(reign.epoch);
    return began_before(id, reign) && reign.epoch > dropped_ &&
           (names == reigns_.end() || names->second.size() < kRequestsMax ||
            name_of(id) <= *names->second.rbegin());
}

void retry_fields(auto& f, auto& dropped, auto& reigns) {
    f(dropped);
    f.table(reigns, base::kUnbounded, "reign",
            [](auto& f, auto& names) { f.set(names, base::kUnbounded, "retried request"); });
}

void Retries::encode(base::Encoder& out) const {
    base::ToBytes f(out);
    retry_fields(f, dropped_, reigns_);
}

Result<Retries> Retries::decode(base::Decoder& in) {
    return base::read_fields<Retries>(
        in, {}, [](auto& f, Retries& all) { retry_fields(f, all.dropped_, all.reigns_); });
}

}  // namespace distkv::partition
