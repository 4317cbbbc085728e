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

void KeyCounts::encode_size(base::Encoder& out) const {
    out.signed_varint(bytes);
    out.signed_varint(evicted);
}

base::Result<void> KeyCounts::decode_size(base::Decoder& in) {
    bytes = TRY(in.signed_varint());
    evicted = TRY(in.signed_varint());
    return {};
}

KeyCounts counted(base::ByteView key, const crdt::KeyState& state) {
    const crdt::Header header = crdt::header_of(state);
    const bool exists = crdt::type_at(state, header, {}) != crdt::Type::kNone;
    return {.keys = exists ? 1 : 0,
            .expiring = (exists && header.expires_ms) || crdt::has_debris(state) ? 1 : 0,
            .bytes = static_cast<std::int64_t>(
                exists ? key.size() + crdt::value_bytes(state, header) : 0)};
}

}  // namespace distkv::partition
