// What the leader of a branch answers when regions are compared (anti_entropy.h).
//
// The first inquiry names a stamp just ahead. The branch waits until it has all writes up to there,
// from all regions, and takes a snapshot. Sums are as of that stamp. They leave out indexes, dead
// cells and the hidden keys that do not travel, for healthy regions differ in those.
#pragma once

#include "partition/active/cell_walk.h"
#include "replication/parts.h"
#include "world/scope.h"

namespace distkv::replication {

struct Inquiry {
    enum class Kind : std::uint8_t {
        kSlots,  // Answers NamedSums by slot, or nothing yet.
        kKeys,   // Answers NamedSums of the keys in `slot`.
        kDump,   // Answers a model::Reply to Look and DUMP of `key`, as it is now.
        kLog,    // Puts `key` into the conflict log.
    };
    Kind kind = Kind::kSlots;
    GroupId group;
    std::uint64_t epoch = 0;
    std::uint64_t policy_version = 0;
    Hlc at = {};
    SlotId slot = {};
    Bytes key = {};

    bool operator==(const Inquiry&) const = default;
};
Bytes encode(const Inquiry& inquiry);
Result<Inquiry> decode_inquiry(ByteView bytes);

// A slot and a key, which is empty in the sum of a whole slot. A sum of nothing is left out.
using SumName = std::pair<SlotId, Bytes>;
using NamedSums = std::map<SumName, std::uint64_t>;
Result<NamedSums> decode_named_sums(ByteView bytes);

// A branch keeps a comparison for this long after its last inquiry, or up to a second longer. It
// refuses other comparisons meanwhile.
inline constexpr Duration kRoundKeptFor = std::chrono::seconds(5);

class RegionSums {
public:
    explicit RegionSums(const Parts& parts);
    Task<Result<Bytes>> serve(Inquiry asked);

private:
    struct Round {
        Inquiry first;
        MonoTime asked_at = {};
        partition::CellRange cells = {};
        model::SpaceId space = {};
        Result<Bytes> slots = {};
    };

    Result<partition::Leading*> lead(const Inquiry& asked);
    Task<void> keep(Round& round);
    Task<Result<void>> take_snapshot(Round& round);
    Task<Result<Bytes>> sum(partition::CellRange cells, bool by_key);
    Task<Result<Bytes>> dump(Inquiry asked);
    Task<Result<Bytes>> log(Inquiry asked);

    const Parts& parts_;
    std::map<GroupId, Round> rounds_;  // Only keep() removes one.
    world::Scope tasks_;  // Declared last, so its tasks end before the members they use.
};

}  // namespace distkv::replication
