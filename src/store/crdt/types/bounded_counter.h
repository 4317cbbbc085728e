// A counter that never goes below zero, although regions do not ask each other (escrow: O'Neil,
// 1986; as a CRDT: Balegas et al., 2015). An increment makes *rights*, a decrement spends them, and
// regions give them to each other. Each origin writes only its own row of the books:
//
//     rights = granted + given to it + taken by it - taken from it - used
//     used   = spent + given by it
//
// An origin uses no more than its *slice*, which has about half of its rights. A greater slice
// counts only once a peer has it. So when a region is dropped, its *heir* can take the rights
// beyond the slice, even if that region is only cut off, and goes on selling. The rest stays
// frozen, until an operator *releases* it to the least origin.
//
// A restore into a primary keyspace writes a row of no region. Once the keyspace is active, its
// least origin *adopts* those rights. It also adopts all rights of an origin that has left while
// the keyspace had another mode. That row is complete, since all regions had the same writes then.
//
// Rows must be merged in causal order.
#pragma once

#include "crdt/writer.h"

namespace distkv::crdt {

// Bounds each number in a row, so that no sum over rows overflows.
inline constexpr std::int64_t kEscrowMax = std::int64_t{1} << 50;

struct EscrowRow {
    using Shares = std::map<model::Origin, std::int64_t>;

    std::int64_t granted = 0;
    std::int64_t spent = 0;
    Shares given = {};
    Shares taken = {};
    // Invariant: used <= slice <= next_slice <= used + rights.
    std::int64_t slice = 0;
    std::int64_t next_slice = 0;
    Hlc raised_at = {};  // The write that has announced `next_slice`; 0 once that counts.
    // Its peers then. The first is its heir, and takes nothing if another of them is dropped too:
    // that one alone may have heard of a greater slice.
    std::vector<model::Origin> witnesses = {};
    bool has_new_witnesses = false;  // All of them must hear of that, not just one.
    std::int64_t wants = 0;          // A client waits to sell so many.
    bool leaves = false;             // Its region is paused, and gives all rights away.

    [[nodiscard]] std::int64_t used() const;
    bool operator==(const EscrowRow&) const = default;
};

Bytes encode_row(const EscrowRow& row);
Result<EscrowRow> decode_row(ByteView bytes);

// The rows as one region has them. It changes only its own.
struct Books {
    model::Origin self;
    std::span<const model::Origin> peers;  // Ascending.
    std::map<model::Origin, EscrowRow> rows = {};

    [[nodiscard]] bool is_member(const model::Origin& origin) const;
    [[nodiscard]] std::int64_t rights(const model::Origin& origin) const;
    // The rights of all members, and those to be adopted.
    [[nodiscard]] std::int64_t value() const;
    [[nodiscard]] std::int64_t frozen() const;  // All other rights.

    // These return false, and change nothing, if the amount is too much.
    [[nodiscard]] bool grant(std::int64_t amount);
    [[nodiscard]] bool grant_frozen(std::int64_t amount);
    [[nodiscard]] bool spend(std::int64_t amount);

    // Moves rights to where they are needed, as a write with that stamp. `delivered` says up to
    // which stamp each peer has this origin's writes.
    void tend(Hlc stamp, const std::map<model::Origin, Hlc>& delivered);
    // Call it only if no more writes of dropped regions can arrive.
    void inherit();
    // Likewise.
    void adopt(Hlc stamp, const std::function<bool(const model::Origin&)>& may_be_dropped);
    // Likewise. Returns the frozen rights of that region's former origins, and takes them unless
    // they are more than `agreed`. kRetry: this origin may not take them, or not yet.
    Result<std::int64_t> release(Hlc stamp, model::RegionId region, std::int64_t agreed);
};

}  // namespace distkv::crdt
