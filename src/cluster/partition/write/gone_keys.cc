#include "partition/write/gone_keys.h"

#include "model/hidden.h"
#include "model/scan.h"

namespace distkv::partition {

namespace {

// A read of hidden keys asks by their name, so they share its place.
std::uint64_t hash_of_name(ByteView key) {
    return model::scan_hash(model::is_hidden(key) ? model::name_in(key) : key);
}

}  // namespace

void LastWrites::add(ByteView key, Hlc written) {
    places_.resize(kPlaces);
    Hlc& place = places_[hash_of_name(key) % kPlaces];
    place = std::max(place, written);
}

Hlc LastWrites::last_written(ByteView key) const {
    return places_.empty() ? all_ : std::max(all_, places_[hash_of_name(key) % kPlaces]);
}

Hlc gone_since(const crdt::Header& header, Hlc now) {
    if (!header.expired(now)) {
        return header.has_expired_fields(now) ? now : Hlc{};
    }
    const std::uint64_t ms = std::min(header.expires_ms.value_or(UINT64_MAX), header.fields.all_ms);
    return Hlc::at(WallTime(ms * 1ms));
}

}  // namespace distkv::partition
