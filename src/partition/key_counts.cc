#include "partition/key_counts.h"

#include "crdt/liveness.h"

namespace distkv::partition {

void KeyCounts::encode(base::Encoder& out) const {
    out.signed_varint(keys);
    out.signed_varint(expiring);
}

base::Result<KeyCounts> KeyCounts::decode(base::Decoder& in) {
    const std::int64_t keys = TRY(in.signed_varint());
    return KeyCounts{.keys = keys, .expiring = TRY(in.signed_varint())};
}

KeyCounts counted(const crdt::KeyState& state) {
    const crdt::Header header = crdt::header_of(state);
    const bool exists = crdt::type_at(state, header, {}) != crdt::Type::kNone;
    return {.keys = exists ? 1 : 0,
            .expiring = (exists && header.expires_ms) || crdt::has_debris(state) ? 1 : 0};
}

}  // namespace distkv::partition
