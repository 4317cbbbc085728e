#include "partition/state/key_counts.h"

#include "crdt/liveness.h"
#include "model/hidden.h"

namespace distkv::partition {

KeyCounts counted(ByteView key, const crdt::KeyState& state) {
    const crdt::Header& header = crdt::header_of(state);
    const bool exists = crdt::type_at(state, header, {}) != crdt::Type::kNone;
    const auto hidden = exists ? model::hidden_kind(key) : std::nullopt;
    return {.keys = exists ? 1 : 0,
            .expiring = (exists && header.depends_on_time()) || crdt::has_debris(state) ? 1 : 0,
            .bytes = static_cast<std::int64_t>(
                exists ? key.size() + crdt::value_bytes(state, header) : 0),
            .hidden = hidden ? 1 : 0,
            .sagas = hidden == model::Hidden::kRunningSaga ? 1 : 0};
}

}  // namespace distkv::partition
