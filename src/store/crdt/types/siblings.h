// A register that keeps all concurrent values until a client that has read them writes (dotted
// version vectors; Preguica et al., 2012). Reading gives the values and a context, an opaque token;
// writing with it replaces exactly the values that the token covers. Writing without one replaces
// nothing.
//
// An origin's cell holds its own values that live (sibling_values.h), and clears what it ever
// replaced of others. Deleting the key clears all that is seen. There is no removal with a context:
// it would leave a cell newer than all its values (see there).
//
//     context  byte version, 1; version vector; 4 bytes CRC-32C of the key and of what stands
//              before (a token of another key would replace what its holder never saw)
#pragma once

#include "crdt/writer.h"

namespace distkv::crdt {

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
