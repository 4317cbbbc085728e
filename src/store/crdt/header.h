// The header of a key: what holds for all of its cells. Every origin has a header cell of its own,
// and header_of() combines them.
//
// Deletion. Each header cell has a version vector. Every value and removal whose dot one of
// these vectors covers is gone, so deleting a key of a million members is one small write, and a
// concurrent write survives it. Amounts are absorbed one by one instead (cell.h), because an
// increment that the deletion did not see must keep exactly its part of the total.
//
// How an expiry merges. Each header cell holds its origin's latest *setting* of the expiry,
// with a vector of what the writer had seen. A setting lives unless a setting of another origin has
// seen it, or a deletion covers it. So a later EXPIRE replaces an earlier one, even with a shorter
// time, and the living settings are concurrent with each other. Of those the latest deadline wins,
// and a PERSIST (kPersists) beats every deadline: keeping a key for too long is the lesser harm.
// The result depends only on the cells of the key, not on the order in which they came or on any
// clock, so all regions arrive at the same deadline (join_expiry() in header.cc).
//
// A deadline belongs to one *life* of the key, from its creation to its deletion. Otherwise one
// region's EXPIRE would kill the list that another region has just deleted and made anew. So from
// feature level 2 on, active regions write two more kinds of setting. A creation writes kBegun,
// which like kPersists beats every concurrent deadline. A deletion writes kEnded, with the deadline
// that the key had. Concurrent writes that survive the deletion inherit that deadline, unless a
// setting of another kind lives.
//
// A plain SET writes a setting only if it finds one that lives. It then writes kLifted, which
// replaces the settings that it has seen, but never lives itself, and so beats no concurrent
// deadline. The string is protected by another rule instead: a setting that has not seen the string
// cannot give it a deadline.
//
// Passing the deadline changes no cell. Each reader compares it with its own time, and the key is
// removed later by an ordinary deletion. The reaper waits with that until it has all that the other
// regions wrote up to the deadline, so it misses no renewal. A client's write to an expired key
// cannot wait. If it has missed a renewal, the region that has the renewal writes the hidden
// elements again (commands/active/renewals.h). Decision 60 lists what is not restored.
//
// In the cell: `clears` is the cleared-up-to vector, `value` the origin's own setting of the
// expiry, empty when it made none:
//
//     byte    version: 2 if its writer marks lives, else 1
//     byte    its kind
//     8 bytes the stamp of the setting
//     8 bytes milliseconds since 1970, of the kinds 1 and 4
//     version vector: the settings that it has seen
//     in version 2, two more vectors: `begun` and `deleted`
#pragma once

#include "crdt/key_state.h"

namespace distkv::crdt {

struct ExpirySetting {
    enum class Kind : std::uint8_t {
        kLifted = 0,    // The key was written anew. This only replaces the settings it has seen.
        kExpires = 1,   //
        kPersists = 2,  // A client has asked for the key to stay.
        kBegun = 3,     // The key was created. It stays, whatever was set for an earlier life.
        // The key was deleted or emptied. Concurrent writes that survive that inherit its deadline,
        // unless another setting lives or they have set a string.
        kEnded = 4,
    };
    Kind kind = Kind::kLifted;
    Hlc set;
    std::uint64_t at_ms = 0;
    model::VersionVector seen;

    bool marks_lives = false;  // Only then does it have the two vectors below.
    // The writes that have created the key. It is empty if all regions have seen them long ago.
    model::VersionVector begun = {};
    // The part of the cell's `clears` that clients have deleted. The rest has expired.
    model::VersionVector deleted = {};

    [[nodiscard]] bool is_of_client() const {
        return kind == Kind::kExpires || kind == Kind::kPersists;
    }
    [[nodiscard]] bool has_time() const { return kind == Kind::kExpires || kind == Kind::kEnded; }
    // UINT64_MAX means never.
    [[nodiscard]] std::uint64_t deadline_ms() const { return has_time() ? at_ms : UINT64_MAX; }

    bool operator==(const ExpirySetting&) const = default;
};

struct OwnedSetting {
    model::Origin by;
    ExpirySetting setting;

    [[nodiscard]] model::Dot dot() const { return {setting.set, by}; }
};

Bytes encode_setting(const ExpirySetting& setting);
Result<ExpirySetting> decode_setting(ByteView bytes);

// When the first field of a hash expires, and when none is left. UINT64_MAX: never.
struct FieldExpiry {
    std::uint64_t first_ms = UINT64_MAX;
    std::uint64_t all_ms = UINT64_MAX;

    bool operator==(const FieldExpiry&) const = default;
};
FieldExpiry field_expiry_of(const Summary& summary);

struct Header {
    model::VersionVector cleared;
    std::optional<std::uint64_t> expires_ms;
    bool any_setting_lives = false;  // A writer that sets the value anew must replace it.
    bool is_inherited = false;       // All living settings are of the kind kEnded.
    model::Dot newest_setting;       // The newest living setting that a client has asked for.
    FieldExpiry fields = {};         // From the summary, not from the header's cells.

    // A hash also expires with its last field.
    [[nodiscard]] bool expired(Hlc now) const {
        return std::min(expires_ms.value_or(UINT64_MAX), fields.all_ms) <= now.micros() / 1000;
    }
    [[nodiscard]] bool has_expired_fields(Hlc now) const {
        return fields.first_ms <= now.micros() / 1000;
    }
    // When time alone will first change the key. UINT64_MAX: never.
    [[nodiscard]] std::uint64_t first_expiry_ms() const {
        return std::min(expires_ms.value_or(UINT64_MAX), fields.first_ms);
    }
    [[nodiscard]] bool depends_on_time() const { return first_expiry_ms() != UINT64_MAX; }
};

inline constexpr Header kNoHeader{};  // It hides nothing.

// The result is valid until the state changes. Header cells come from disk and wire, but only
// checked ones get into a KeyState: see check_cell().
const Header& header_of(const KeyState& state);

// Whether a branch of an active keyspace owns any of these cells. It may have become primary since.
bool has_active_owner(KeyState::Group cells);

// Return the settings of all origins, and those that were neither replaced nor deleted.
std::vector<OwnedSetting> settings_of(const KeyState& state);
std::vector<OwnedSetting> living_settings(const KeyState& state);

// Returns the part of a header cell's `clears` that is not known to have merely expired.
model::VersionVector deleted_by_clients(const Cell& header);

// Whether the write of this cell has only noted that a life begins or ends, and deleted nothing.
bool only_marks_life(const Effect& effect);

}  // namespace distkv::crdt
