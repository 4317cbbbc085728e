// A stamp in the log of each of some regions. Stamps of different regions say nothing of each
// other.
#pragma once

#include "model/version_vector.h"

namespace distkv::model {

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
