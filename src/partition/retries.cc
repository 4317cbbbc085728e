#include "partition/retries.h"

#include <algorithm>

#include "base/mutant.h"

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

void Retries::encode(base::Encoder& out) const {
    out.varint(dropped_);
    out.varint(reigns_.size());
    for (const auto& [epoch, names] : reigns_) {
        out.varint(epoch);
        out.varint(names.size());
        for (const Name& name : names) {
            for (const std::uint64_t number : name) {
                out.varint(number);
            }
        }
    }
}

base::Result<Retries> Retries::decode(base::Decoder& in) {
    Retries all;
    all.dropped_ = TRY(in.varint());
    bool ascends = true;
    for (std::uint64_t reigns = TRY(in.varint()); reigns > 0; --reigns) {
        const std::uint64_t epoch = TRY(in.varint());
        ascends = ascends && (all.empty() || all.reigns_.rbegin()->first < epoch);
        std::set<Name>& names = all.reigns_[epoch];
        for (std::uint64_t left = TRY(in.varint()); left > 0; --left) {
            const Name name{TRY(in.varint()), TRY(in.varint()), TRY(in.varint())};
            ascends = ascends && (names.empty() || *names.rbegin() < name);
            names.insert(name);
        }
    }
    if (!ascends || all.empty()) {
        return base::fail(base::Errc::kCorrupt, "retried requests are missing, or not in order");
    }
    return all;
}

}  // namespace distkv::partition
