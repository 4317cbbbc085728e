#include "model/version_vector.h"

namespace distkv::model {

Hlc VersionVector::of_several(const Origin& origin) const {
    const auto found = std::ranges::lower_bound(entries(), origin, {}, &Entry::origin);
    return found != entries().end() && found->origin == origin ? found->stamp : Hlc{};
}

Hlc VersionVector::newest() const {
    Hlc newest;
    for (const auto& [origin, stamp] : entries()) {
        newest = std::max(newest, stamp);
    }
    return newest;
}

bool VersionVector::covers(const VersionVector& other) const {
    return std::ranges::all_of(other.entries(),
                               [this](const Entry& one) { return one.stamp <= of(one.origin); });
}

Causality VersionVector::compared_to(const VersionVector& other) const {
    const bool above = covers(other);
    const bool below = other.covers(*this);
    if (above && below) {
        return Causality::kEqual;
    }
    return above ? Causality::kAfter : below ? Causality::kBefore : Causality::kConcurrent;
}

void VersionVector::raise(const Dot& dot) {
    if (dot.hlc == Hlc{}) {
        return;
    }
    if (several_.empty() && (empty() || one_.origin == dot.origin)) {
        one_ = {dot.origin, std::max(one_.stamp, dot.hlc)};
        return;
    }
    if (several_.empty()) {
        several_.reserve(4);  // Three regions, and the origin of merges.
        several_.push_back(std::exchange(one_, {}));
    }
    auto place = std::ranges::lower_bound(several_, dot.origin, {}, &Entry::origin);
    if (place == several_.end() || place->origin != dot.origin) {
        place = several_.insert(place, {dot.origin, dot.hlc});
    }
    place->stamp = std::max(place->stamp, dot.hlc);
}

void VersionVector::forget(const Origin& origin) {
    if (one_.origin == origin) {
        one_ = {};
    }
    std::erase_if(several_, [&](const Entry& entry) { return entry.origin == origin; });
    if (several_.size() == 1) {
        one_ = several_.front();
        several_.clear();
    }
}

void VersionVector::join(const VersionVector& other) {
    for (const auto& [origin, stamp] : other.entries()) {
        raise({stamp, origin});
    }
}

void VersionVector::meet(const VersionVector& other) {
    VersionVector lesser;
    for (const auto& [origin, stamp] : entries()) {
        lesser.raise({std::min(stamp, other.of(origin)), origin});
    }
    *this = std::move(lesser);
}

void VersionVector::encode(base::Encoder& out) const {
    out.varint(entries().size());
    for (const auto& [origin, stamp] : entries()) {
        origin.encode(out);
        stamp.encode(out);
    }
}

Result<VersionVector> VersionVector::decode(base::Decoder& in) {
    VersionVector vector;
    const std::uint64_t count = TRY(in.varint());
    for (std::uint64_t i = 0; i < count; ++i) {
        const Origin origin = TRY(Origin::decode(in));
        const Hlc stamp = TRY(Hlc::decode(in));
        const bool ascends = vector.empty() || vector.entries().back().origin < origin;
        if (!ascends || stamp == Hlc{}) {
            return fail(Errc::kCorrupt,
                        "a version vector whose origins do not ascend, or with a zero timestamp");
        }
        vector.raise({stamp, origin});
    }
    return vector;
}

std::string to_string(const VersionVector& vector) {
    std::string text = "{";
    for (const auto& [origin, stamp] : vector.entries()) {
        text += fmt::format("{}{}: {}", text.size() > 1 ? ", " : "", to_string(origin),
                            time::to_string(stamp));
    }
    return text + "}";
}

void RegionStamps::add_writes(const VersionVector& writes) {
    for (const auto& [origin, stamp] : writes.entries()) {
        if (origin.is_active()) {
            raise(origin.region, stamp);
        }
    }
}

std::string RegionStamps::text() const {
    std::string all;
    for (const auto& [origin, stamp] : stamps_.entries()) {
        all += fmt::format(",{}={}", origin.region.value, time::to_string(stamp));
    }
    return all.empty() ? "-" : all.substr(1);
}

Result<RegionStamps> RegionStamps::parse(std::string_view text) {
    RegionStamps read;
    for (const auto piece : std::views::split(text == "-" ? "" : text, ',')) {
        const std::string_view one(piece);
        std::uint16_t region = 0;
        const std::size_t digits = std::from_chars(one.begin(), one.end(), region).ptr - one.data();
        if (region == 0 || !one.substr(digits).starts_with('=')) {
            return fail(Errc::kInvalid,
                        "'{:.64}' is no vector; copy one from a certificate, like "
                        "1=2026-11-20T10:15:00.123456Z+0",
                        one);
        }
        read.raise({region}, TRY(time::parse_hlc(one.substr(digits + 1))));
    }
    return read;
}

}  // namespace distkv::model
