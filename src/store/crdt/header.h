// The header of a key: what holds for all of its cells. Every origin has a header cell of its own;
// what holds is the join of all of them.
//
//   * "Cleared up to": every value and removal whose dot this vector covers is gone, so deleting a
//     key of a million members is one small write. (Amounts are absorbed one by one instead, see
//     cell.h: an increment that the clearing did not see must keep its part, exactly.)
//   * The expiry. The longest wins between concurrent settings, and to persist beats all of them; a
//     setting that has seen another replaces it.
//
// In the cell: `clears` is the cleared-up-to vector, `value` the origin's own setting of the
// expiry, empty when it made none:
//
//     byte    version, 1
//     byte    0 lifted, 1 expires, 2 persists
//     8 bytes the stamp of the setting
//     8 bytes milliseconds since 1970, of kind 1
//     version vector: the settings that it has seen
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "base/result.h"
#include "crdt/key_state.h"

namespace distkv::crdt {

struct ExpirySetting {
    // kLifted: there is no expiry, because the value was written anew. kPersists: a client asked
    // for the key to stay.
    enum class Kind : std::uint8_t { kLifted = 0, kExpires = 1, kPersists = 2 };
    Kind kind = Kind::kLifted;
    time::Hlc set;
    std::uint64_t at_ms = 0;
    model::VersionVector seen;

    bool operator==(const ExpirySetting&) const = default;
};

base::Bytes encode_setting(const ExpirySetting& setting);
base::Result<ExpirySetting> decode_setting(base::ByteView bytes);

// When the first field of a hash expires, and when none is left. UINT64_MAX: never.
struct FieldExpiry {
    std::uint64_t first_ms = UINT64_MAX;
    std::uint64_t all_ms = UINT64_MAX;
};
FieldExpiry field_expiry_of(const Summary& summary);

struct Header {
    model::VersionVector cleared;
    std::optional<std::uint64_t> expires_ms;
    bool any_setting_lives = false;  // A writer that sets the value anew must replace it.
    model::Dot newest_setting;       // The newest living setting.
    FieldExpiry fields = {};         // From the summary, not from the header's cells.

    // A hash also expires with its last field.
    [[nodiscard]] bool expired(time::Hlc now) const;
    [[nodiscard]] bool has_expired_fields(time::Hlc now) const {
        return fields.first_ms <= now.micros() / 1000;
    }
    // When time alone will first change the key. UINT64_MAX: never.
    [[nodiscard]] std::uint64_t first_expiry_ms() const {
        return std::min(expires_ms.value_or(UINT64_MAX), fields.first_ms);
    }
    [[nodiscard]] bool depends_on_time() const { return first_expiry_ms() != UINT64_MAX; }
};

// Header cells come from disk and wire, but only checked ones get into a KeyState: see
// check_cell().
Header header_of(const KeyState& state);

}  // namespace distkv::crdt
