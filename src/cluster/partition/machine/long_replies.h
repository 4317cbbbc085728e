// The long replies to writes, for their retries. A partition's record is written with every flush,
// so it remembers only a *digest* of such a reply: byte 255, and the reply's CRC-32C. Each replica
// that applies the entry keeps the reply itself here, in memory. So the next leader or home can
// still give a popped element to its client.
//
// A reply that is not in the log is remembered as empty, and only its leader has it. That is so
// below feature level 2, if the request has changed nothing, and if the entry has no room for it.
#pragma once

#include "partition/leading.h"

namespace distkv::partition {

class LongReplies {
public:
    static bool is_long(ByteView answer) { return answer.size() > kShortBytesMax; }

    // Keeps a reply that this leader has made.
    void keep(GroupId group, const Tenure& tenure, const model::ProposalId& request, Bytes answer);
    // Keeps the reply in an entry that is being applied, and returns its digest.
    Bytes keep_logged(GroupId group, const model::ProposalId& request, Bytes answer);

    // Returns the answer that `remembered` stands for; nullopt if it is long, and not here.
    [[nodiscard]] std::optional<ByteView> find(GroupId group, const Tenure& tenure,
                                               const model::ProposalId& request,
                                               ByteView remembered) const;

private:
    static constexpr std::size_t kShortBytesMax = 4096;
    static constexpr std::size_t kBytesMax = std::size_t{32} << 20;  // For all groups of a reactor.

    struct Kept {
        Tenure tenure;
        Bytes answer;
    };
    // The stamp of the request comes first, so that the oldest does.
    using OfGroup = std::map<std::pair<Hlc, model::ProposalId>, Kept>;

    void drop_one(Hlc now);

    std::map<GroupId, OfGroup> kept_;  // Invariant: none is empty.
    std::size_t bytes_ = 0;  // Invariant: the sum of the answers' sizes, at most kBytesMax.
};

}  // namespace distkv::partition
