// For each origin, the stamp up to which everything it wrote has been seen. An origin that is not
// there has not been seen at all.
#pragma once

#include "base/codec.h"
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

}  // namespace distkv::model
