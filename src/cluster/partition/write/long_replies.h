// A long reply is not logged, because it would stand beside the value that it repeats. The leader
// keeps it in memory instead. So a write that is retried only because it was slow gets its reply.
#pragma once

#include <map>
#include <optional>
#include <utility>

#include "partition/leading.h"

namespace distkv::partition {

class LongReplies {
public:
    // Returns the answer for the log: the encoded reply, or nothing if that is long.
    base::Bytes keep(base::GroupId group, const Tenure& tenure, const model::ProposalId& request,
                     const model::Reply& reply) {
        base::Bytes answer = model::encode(reply);
        if (answer.size() <= kLoggedBytesMax) {
            return answer;
        }
        Kept& kept = kept_[{request.sequence, request, group}];
        bytes_ = bytes_ - kept.answer.size() + answer.size();
        kept = {tenure, std::move(answer)};
        while (bytes_ > kBytesMax) {
            bytes_ -= kept_.extract(kept_.begin()).mapped().answer.size();
        }
        return {};
    }

    // A reply of another tenure does not count: its entry may be lost, and another leader may have
    // run the request with another result.
    [[nodiscard]] std::optional<base::ByteView> find(base::GroupId group, const Tenure& tenure,
                                                     const model::ProposalId& request) const {
        const auto found = kept_.find({request.sequence, request, group});
        if (found == kept_.end() || found->second.tenure != tenure) {
            return std::nullopt;
        }
        return found->second.answer;
    }

private:
    static constexpr std::size_t kLoggedBytesMax = 4096;
    static constexpr std::size_t kBytesMax = std::size_t{32} << 20;  // For all groups of a node.

    struct Name {
        std::uint64_t stamp = 0;  // Of the request, so that the oldest comes first.
        model::ProposalId request;
        base::GroupId group;

        auto operator<=>(const Name&) const = default;
    };
    struct Kept {
        Tenure tenure;
        base::Bytes answer;
    };

    std::map<Name, Kept> kept_;
    std::size_t bytes_ = 0;  // Invariant: the sum of the answers' sizes, at most kBytesMax.
};

}  // namespace distkv::partition
