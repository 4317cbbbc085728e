// Proposals that have been applied, with what was answered, so that a request that is sent again
// (to another leader, after a silence) takes effect once and gets the first answer. Part of the
// replicated state: every replica remembers the same.
//
// A coordinator numbers its requests by its clock (the word of a stamp), so upwards, and says with
// each below which number it needs no more answers; so little is kept. What exceeds the bounds goes
// from the lowest number on, and a request at or below what has gone is answered kUnknown: it may
// have happened.
//
//     byte    version, 1
//     varint  number of coordinators, then of each, ascending:
//       varint coordinator, incarnation, highest number that has gone; 8 bytes stamp of its last
//       varint number of answers, then of each, ascending: varint number, bytes answer
//     varint  highest number of a coordinator that was forgotten as a whole
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "base/codec.h"
#include "base/result.h"
#include "model/entry_header.h"

namespace distkv::partition {

struct RememberedLimits {
    std::size_t answers_max = 4096;                  // Of one coordinator,
    std::size_t bytes_max = std::size_t{256} << 10;  // and their bytes.
    std::size_t coordinators_max = 4096;             // A cluster's nodes, and their earlier lives.
    // Of the answers of all. It all stands in one record, which is written with every flush, and
    // must fit into a piece of a saved state.
    std::size_t all_bytes_max = std::size_t{4} << 20;
    time::Duration forgotten_after = std::chrono::minutes(10);  // Far longer than anybody retries.
};

class Remembered {
public:
    Remembered() = default;
    explicit Remembered(RememberedLimits limits) : limits_(limits) {}

    // The answer, if it was applied; nothing if it was not; kUnknown if that is no longer known.
    [[nodiscard]] base::Result<std::optional<base::Bytes>> find(const model::ProposalId& id) const;

    // It was applied at that stamp; its coordinator needs no answers below `needs_from`.
    void add(const model::ProposalId& id, std::uint64_t needs_from, time::Hlc at,
             base::Bytes answer);

    // It was taken back, and may run again.
    void remove(const model::ProposalId& id);

    [[nodiscard]] std::size_t answers() const;

    void encode(base::Encoder& out) const;
    static base::Result<Remembered> decode(base::Decoder& in, RememberedLimits limits = {});

    bool operator==(const Remembered& other) const {
        return lives_ == other.lives_ && forgotten_ == other.forgotten_;
    }

private:
    struct Name {
        std::uint64_t coordinator = 0;
        std::uint64_t incarnation = 0;
        auto operator<=>(const Name&) const = default;
    };
    struct Life {
        std::uint64_t gone = 0;  // All up to here.
        time::Hlc last;
        std::map<std::uint64_t, base::Bytes> answers;
        std::size_t bytes = 0;
        bool operator==(const Life&) const = default;
    };

    void drop_first(Life& life);
    void keep_within_bounds();
    void forget_the_silent(time::Hlc now);

    RememberedLimits limits_;
    std::map<Name, Life> lives_;
    std::size_t bytes_ = 0;        // Of all answers.
    std::uint64_t forgotten_ = 0;  // The highest number of a coordinator that went as a whole.
};

}  // namespace distkv::partition
