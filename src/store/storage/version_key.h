// How versions are named in an engine. The order matters: related rows are contiguous, and the
// newest version of a cell comes first.
//
//     4 bytes space (model/key_name.h), big-endian, at least 1
//     2 bytes slot, big-endian
//     key, escaped
//     byte    tag (crdt/field.h)
//     element, escaped            if the tag has elements
//     owner, 6 bytes              unless the tag is shared
//     byte    2, which says that a version follows
//     8 bytes stamp, big-endian, every bit flipped, so that newer ones stand first
//     origin, 6 bytes, flipped    if the tag is shared (else the owner says it)
//
//     escaped: 00 becomes 00 ff; the end is 00 00. So the order of the bytes is kept, and no name
//     is the beginning of another. owner, origin: 2 bytes region, 4 bytes incarnation, big-endian
//
// The summary of a key stands under its tag with nothing behind it. It exists whenever the key is
// more than a register: without it nothing but a register needs to be looked for.
//
// Before all spaces, the store's own records:
//
//     4 bytes 0; byte kind: 2 what of a group's past is kept (see below), 3 the record of a
//     partition's group (partition/state/record.h), 4 names of versions that are past
//     (partition/machine/past.h), 5 the journal (partition/machine/journal.h); 8 bytes id of the
//     group, big-endian
//     of kinds 4 and 5 also: two stamps of 8 bytes, big-endian
#pragma once

#include "crdt/field.h"
#include "model/key_name.h"
#include "model/version_vector.h"
#include "storage/engine.h"

namespace distkv::storage {

inline constexpr std::size_t kSpaceBytes = 4;  // The start of the name of a version.

struct VersionKey {
    model::KeyName name;
    crdt::Field field;
    model::Dot dot;  // Empty for a summary.

    [[nodiscard]] bool is_summary() const { return field.tag == crdt::Tag::kSummary; }
    bool operator==(const VersionKey&) const = default;
};

Bytes version_key(const model::KeyName& name, const crdt::Field& field, const model::Dot& dot);
// Appends what follows the key's prefix.
void put_version_suffix(const crdt::Field& field, const model::Dot& dot, base::Encoder& into);
Bytes summary_key(const model::KeyName& name);

// Returns kCorrupt if the bytes are not a valid name.
Result<VersionKey> decode_version_key(ByteView bytes);

// Decodes what follows the tag in the name of a register's row.
Result<model::Dot> decode_register_suffix(ByteView suffix);

// The common prefix of all names in a space, slot, key, tag or element.
Bytes space_prefix(model::SpaceId space);
Bytes slot_prefix(model::SpaceId space, SlotId slot);
Bytes key_prefix(const model::KeyName& name);
void put_key_prefix(model::SpaceId space, SlotId slot, ByteView key, base::Encoder& into);
Bytes tag_prefix(const model::KeyName& name, crdt::Tag tag);
Bytes element_prefix(const model::KeyName& name, crdt::Tag tag, ByteView element);

// The lengths of two prefixes of a name: that of its key, and that of its field.
struct Extents {
    std::size_t key = 0;
    std::size_t field = 0;
};
Result<Extents> extents_of(ByteView bytes);

// Returns Extents::key of any bytes, or nullopt if they name no key. It is fast: the engine calls
// it on all it is given. All names that begin with that prefix have the same extent.
std::optional<std::size_t> key_extent(ByteView bytes);

// Returns the slot of any bytes that begin with the prefix of a slot.
SlotId slot_of(ByteView bytes);

// Extends a field's prefix to the name at which its versions up to that stamp begin.
Bytes versions_from(ByteView field_prefix, Hlc stamp);

// Returns the first name after all that begin with `prefix`. `prefix` must not be all ff.
Bytes behind(Bytes prefix);
Range everything_below(Bytes prefix);
Range slots(model::SpaceId space, model::SlotRange range);

// The names of the store's own records.
Bytes threshold_key(GroupId group);
Bytes partition_key(GroupId group);
Bytes past_key(GroupId group, Hlc last, Hlc first);
Range past_rows(GroupId group);
// Returns kCorrupt if past_key() did not make the name.
Result<Hlc> last_of_past_key(ByteView key);

struct JournalPlace {
    Hlc at;
    Hlc finished_at = {};  // If not 0, the entry has this stamp, and `at` is its decision's.
};
Bytes journal_key(GroupId group, JournalPlace place);
Range journal_rows(GroupId group);
// Returns kCorrupt if journal_key() did not make the name.
Result<JournalPlace> place_of_journal_key(ByteView key);

// ---- Parts

// The rows of a key fall into parts: its core, and each of its elements. Most
// lookups stay within one part, and many find nothing. So engines keep filters of parts.
//
// These functions accept any bytes. The rows of one part are contiguous.

// Returns the prefix that all rows of the row's part share: that of its element, or else of its
// key. Returns an empty view if the row belongs to no part.
ByteView part_of(ByteView row);
// The same, if the length of the prefix of its key is known.
ByteView part_of(ByteView row, std::size_t key);

// Whether every row in [from, until) belongs to the same part as `from`.
bool is_of_one_part(ByteView from, ByteView until);

// Whether every row in [prefix, until) begins with `prefix`. The prefix ends with a zero.
bool ends_with_prefix(ByteView prefix, ByteView until);

// ---- The threshold

// Where the readable past of a partition begins. The row is written with the batch that removes
// older versions, so that after a crash no read goes where versions are missing.
//
//     record: version u8 1, version vector
Bytes encode_threshold(const model::VersionVector& collected);
Result<model::VersionVector> decode_threshold(ByteView bytes);

}  // namespace distkv::storage
