// The requests that began before a home took over, and took effect after that. A former home may
// hold the same requests; they are no orphans. Remembered drops a request as soon as its client has
// the answer, but a former home may return after weeks. Part of the replicated state.
//
//     varint  last reign that was dropped; number of reigns, then of each, ascending:
//       varint epoch, number of requests, then of each, ascending: sequence, coordinator,
//       incarnation
#pragma once

#include "model/entry_header.h"
#include "partition/state/reigns.h"

namespace distkv::partition {

class Retries {
public:
    static constexpr std::size_t kRequestsMax = 4096;  // Per reign. The oldest ones stay.
    static constexpr std::size_t kReignsMax = 16;

    [[nodiscard]] static bool began_before(const model::ProposalId& id, const Reign& reign) {
        return id.sequence > 0 && id.sequence <= reign.above.word;
    }

    // Notes a request that has taken effect in that reign, if it began before.
    void add(const model::ProposalId& id, const Reign& reign);
    void remove(const model::ProposalId& id);

    [[nodiscard]] bool has(const model::ProposalId& id) const;
    // Whether the request would be here if it had taken effect in that reign.
    [[nodiscard]] bool covers(const model::ProposalId& id, const Reign& reign) const;
    [[nodiscard]] bool empty() const { return reigns_.empty(); }

    void encode(base::Encoder& out) const;
    static Result<Retries> decode(base::Decoder& in);

    bool operator==(const Retries&) const = default;

private:
    using Name = std::array<std::uint64_t, 3>;
    static Name name_of(const model::ProposalId& id) {
        return {id.sequence, id.coordinator, id.incarnation};
    }

    std::map<std::uint64_t, std::set<Name>> reigns_;  // By epoch.
    std::uint64_t dropped_ = 0;
};

}  // namespace distkv::partition
