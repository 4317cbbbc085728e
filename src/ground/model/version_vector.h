// For each origin, the stamp up to which everything it wrote has been seen. An origin that is not
// there has not been seen at all.
#pragma once

#include "model/origin.h"

namespace distkv::model {

enum class Causality { kBefore, kAfter, kEqual, kConcurrent };

class VersionVector {
public:
    struct Entry {
        Origin origin;
        Hlc stamp;  // Never zero.

        bool operator==(const Entry&) const = default;
    };

    VersionVector() = default;

    [[nodiscard]] Hlc of(const Origin& origin) const {
        return !several_.empty() ? of_several(origin) : one_.origin == origin ? one_.stamp : Hlc{};
    }
    [[nodiscard]] bool covers(const Dot& dot) const { return dot.hlc <= of(dot.origin); }
    [[nodiscard]] bool covers(const VersionVector& other) const;

    // How this one stands to the other.
    [[nodiscard]] Causality compared_to(const VersionVector& other) const;

    [[nodiscard]] Hlc newest() const;  // The maximum over all origins; 0 if empty.

    void raise(const Dot& dot);  // Never lowers.
    void join(const VersionVector& other);
    void meet(const VersionVector& other);  // For each origin the lesser.
    void forget(const Origin& origin);

    [[nodiscard]] bool empty() const { return entries().empty(); }
    // Origins ascend.
    [[nodiscard]] std::span<const Entry> entries() const {
        return several_.empty() ? std::span(&one_, one_.stamp == Hlc{} ? 0 : 1)
                                : std::span(several_);
    }

    bool operator==(const VersionVector&) const = default;

    //     varint  number of entries, then of each, origins ascending:
    //             origin (varint region, varint incarnation), 8 bytes stamp, not zero
    void encode(base::Encoder& out) const;
    static Result<VersionVector> decode(base::Decoder& in);

private:
    [[nodiscard]] Hlc of_several(const Origin& origin) const;

    // Nearly all vectors have one origin or none, and need no allocation then.
    Entry one_;                   // All zero unless there is exactly one.
    std::vector<Entry> several_;  // Empty unless there are two or more.
};

std::string to_string(const VersionVector& vector);

// A stamp in the log of each of some regions. Stamps of different regions say nothing of each
// other.
class RegionStamps {
public:
    [[nodiscard]] Hlc of(RegionId region) const { return stamps_.of({region, 1}); }
    [[nodiscard]] bool empty() const { return stamps_.empty(); }
    [[nodiscard]] RegionStamps without(RegionId region) const {
        RegionStamps rest = *this;
        rest.stamps_.forget({region, 1});
        return rest;
    }

    void raise(RegionId region, Hlc stamp) { stamps_.raise({stamp, {region, 1}}); }
    void join(const RegionStamps& other) { stamps_.join(other.stamps_); }
    // Adds the writes of active regions, whichever of their origins has made them.
    void add_writes(const VersionVector& writes);

    [[nodiscard]] Causality compared_to(const RegionStamps& other) const {
        return stamps_.compared_to(other.stamps_);
    }
    // The *vector* that clients see: "1=2026-11-20T10:15:00.123456Z+42,3=...", or "-".
    [[nodiscard]] std::string text() const;
    static Result<RegionStamps> parse(std::string_view text);

    void encode(base::Encoder& out) const { stamps_.encode(out); }
    static Result<RegionStamps> decode(base::Decoder& in) {
        RegionStamps read;
        read.stamps_ = TRY(VersionVector::decode(in));
        return read;
    }

    bool operator==(const RegionStamps&) const = default;

private:
    VersionVector stamps_;
};

}  // namespace distkv::model
