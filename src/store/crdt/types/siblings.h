// A register that keeps all concurrent values until a client that has read them writes (dotted
// version vectors; Preguica et al., 2012). Reading gives the values and a context, an opaque token;
// writing with it replaces exactly the values that the token covers. Writing without one replaces
// nothing.
//
// An origin's cell holds its own values that live, and clears what it ever
// replaced of others. Deleting the key clears all that is seen. There is no removal with a context:
// it would leave a cell newer than all its values.
//
//     context  byte version, 1; version vector; 4 bytes CRC-32C of the key and of what stands
//              before (a token of another key would replace what its holder never saw)
#pragma once

#include "crdt/liveness.h"
#include "crdt/writer.h"

namespace distkv::crdt {

// What a cell of a multi-value register holds: those values of its owner that the owner has not
// replaced, each with the stamp at which it was written.
//
// A value lives until the header, or a cell of another origin, clears its stamp. The newest value
// has the stamp of the cell itself (a cell is only written to add a value). So a cell lives exactly
// if its newest value does, and code that sees only cells counts correctly. But a cell may live
// while some of its values do not, so collection asks here what a cell hides.
//
//     byte    version, 1
//     varint  number of values, at least one, then of each, stamps ascending:
//             8 bytes stamp, varint length and bytes
struct SiblingValue {
    model::Dot dot;
    ByteView value;  // A view into the cell.

    bool operator==(const SiblingValue&) const = default;
};
using SiblingValues = std::vector<SiblingValue>;

Bytes encode_siblings(const SiblingValues& values);

// kCorrupt unless the newest value has the stamp of the cell.
Result<SiblingValues> decode_siblings(const Cell& cell);

// All values of the group that live, dots ascending.
Result<SiblingValues> living_siblings(KeyState::Group group, const Header& header);

// Whether the header hides a value of a cell that it does not cover: the header must stay then.
bool hides_siblings(KeyState::Group group, const Header& header);

struct Siblings {
    std::vector<Bytes> values;  // Oldest first.
    Bytes context;
};

// `key` is the key's name in the cluster; the context is tied to it.
Result<Siblings> read_siblings(const KeyState& state, ByteView key, Hlc now);

struct SiblingWrite {
    ByteView key;
    Bytes value;
    std::optional<ByteView> context;
};

// Reply: how many values there are now. kInvalid for a context that is damaged or of another key,
// and for the write that would make more than limits::kSiblingsMax; kRetry for a context that
// covers what has not arrived here yet.
Result<Outcome<std::uint64_t>> write_sibling(const KeyState& state, const SiblingWrite& write,
                                             const Writer& writer);

// Returns the cell that replaces all values that are here.
Result<Effect> replace_siblings(const KeyState& state, Bytes value, const Writer& writer);

Bytes encode_context(const model::VersionVector& covered, ByteView key);
Result<model::VersionVector> decode_context(ByteView token, ByteView key);

}  // namespace distkv::crdt
