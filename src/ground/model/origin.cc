#include "model/origin.h"

namespace distkv::model {

void Origin::encode(base::Encoder& out) const {
    out.varint(region.value);
    out.varint(incarnation);
}

Result<Origin> Origin::decode(base::Decoder& in) {
    const std::uint64_t region = TRY(in.varint());
    const std::uint64_t incarnation = TRY(in.varint());
    if (region > kRegionIdMax || incarnation > kIncarnationMax) {
        return fail(Errc::kCorrupt, "origin {}.{} is beyond region 65535 or incarnation 4294967295",
                    region, incarnation);
    }
    return Origin{{region}, incarnation};
}

void Dot::encode(base::Encoder& out) const {
    hlc.encode(out);
    origin.encode(out);
}

Result<Dot> Dot::decode(base::Decoder& in) {
    const Hlc hlc = TRY(Hlc::decode(in));
    return Dot{hlc, TRY(Origin::decode(in))};
}

std::string to_string(const Origin& origin) {
    return fmt::format("{}.{}", origin.region.value, origin.incarnation);
}

std::string to_string(const Dot& dot) {
    return fmt::format("{}@{}", time::to_string(dot.hlc), to_string(dot.origin));
}

}  // namespace distkv::model
