#include "partition/machine/long_replies.h"

#include <tuple>

#include "base/codec.h"
#include "base/crc32c.h"
#include "time/budget.h"

namespace distkv::partition {

namespace {

constexpr ByteView kDigestHead = "\xff";  // In place of a reply's version byte.

Bytes digest_of_reply(ByteView answer) {
    base::Encoder out;
    out.raw(kDigestHead);
    out.fixed(base::crc32c(answer));
    return std::move(out).take();
}

}  // namespace

void LongReplies::keep(GroupId group, const Tenure& tenure, const model::ProposalId& request,
                       Bytes answer) {
    const Hlc stamp{request.sequence};
    Kept& kept = kept_[group][{stamp, request}];
    bytes_ = bytes_ - kept.answer.size() + answer.size();
    kept = {tenure, std::move(answer)};
    while (bytes_ > kBytesMax) {
        drop_one(stamp);
    }
}

Bytes LongReplies::keep_logged(GroupId group, const model::ProposalId& request, Bytes answer) {
    Bytes digest = digest_of_reply(answer);
    keep(group, {}, request, std::move(answer));
    return digest;
}

// Busy groups must not displace the last replies of one that elects a leader. So, unless a reply is
// too old for a retry, the group that has the most gives up its oldest.
void LongReplies::drop_one(Hlc now) {
    const auto group = std::ranges::min_element(kept_, {}, [now](const auto& one) {
        const Hlc oldest = one.second.begin()->first.first;
        return std::tuple(oldest.ahead_by(time::kDefaultTimeout) >= now, -std::ssize(one.second),
                          oldest);
    });
    bytes_ -= group->second.extract(group->second.begin()).mapped().answer.size();
    if (group->second.empty()) {
        kept_.erase(group);
    }
}

// The entry of a kept reply may be lost, and another leader may have run the request with another
// result. The digest rules that out, or else the tenure.
std::optional<ByteView> LongReplies::find(GroupId group, const Tenure& tenure,
                                          const model::ProposalId& request,
                                          ByteView remembered) const {
    if (!remembered.empty() && !remembered.starts_with(kDigestHead)) {
        return remembered;
    }
    const auto all = kept_.find(group);
    const std::pair name(Hlc{request.sequence}, request);
    if (all == kept_.end() || !all->second.contains(name)) {
        return std::nullopt;
    }
    const Kept& kept = all->second.at(name);
    const bool is_it =
        remembered.empty() ? kept.tenure == tenure : digest_of_reply(kept.answer) == remembered;
    return is_it ? std::optional<ByteView>(kept.answer) : std::nullopt;
}

}  // namespace distkv::partition
