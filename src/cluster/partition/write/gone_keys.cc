#include "partition/write/gone_keys.h"

#include <algorithm>

#include "model/hidden.h"
#include "model/scan.h"

namespace distkv::partition {

using namespace std::chrono_literals;

namespace {

// A read of hidden keys asks by their name, so they share its place.
std::uint64_t hash_of_name(ByteView key) {
    return model::scan_hash(model::is_hidden(key) ? model::name_in(key) : key);
}

}  // namespace

void LastWrites::add(ByteView key, time::Hlc written) {
    places_.resize(kPlaces);
    time::Hlc& place = places_[hash_of_name(key) % kPlaces];
    place = std::max(place, written);
}

time::Hlc LastWrites::last_written(ByteView key) const {
    return places_.empty() ? all_ : std::max(all_, places_[hash_of_name(key) % kPlaces]);
}

time::Hlc gone_since(const crdt::Header& header, time::Hlc now) {
    if (!header.expired(now)) {
        return header.has_expired_fields(now) ? now : time::Hlc{};
    }
    const std::uint64_t ms = std::min(header.expires_ms.value_or(UINT64_MAX), header.fields.all_ms);
    return time::Hlc::at(time::WallTime(ms * 1ms));
}

}  // namespace distkv::partition
