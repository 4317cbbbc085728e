// All that a key holds, of any type, for the commands that copy or replace it. It is written
// element by element, as by a client that deletes the key and fills it anew.
#pragma once

#include "commands/collections/collection.h"
#include "crdt/types/hyperloglog.h"

namespace distkv::commands {

struct WholeValue {
    crdt::Type type = crdt::Type::kNone;
    Bytes bytes;  // The text of a string, or the encoded crdt::Sketch of a HyperLogLog.
    // The items of a collection. A list's `element`s do not matter: it gets new positions.
    std::vector<Item> items;
};

bool is_collection(crdt::Type type);

// The type is kNone if the key is missing.
Result<WholeValue> whole_value_of(Workspace& keys, ByteView key);
// Returns nullopt if the key is missing, and kInvalid (WRONGTYPE) if it is no string.
Result<model::MaybeBytes> string_of(Workspace& keys, ByteView key);

// The most that a change may carry of one string, or of all siblings of a key together.
inline constexpr std::size_t kPieceStringBytesMax = base::limits::kValueBytesMax / 2;
std::string too_large_siblings();  // The error for siblings beyond that.

// The key has no expiry afterwards.
Result<void> replace_value(Workspace& keys, ByteView key, const WholeValue& value);
// Does nothing without a moment.
Result<void> expire_at(Workspace& keys, ByteView key, std::optional<std::uint64_t> moment_ms);

// Replaces the key by a HyperLogLog, and keeps its expiry.
Result<void> convert_to_sketch(Workspace& keys, ByteView key, const crdt::Sketch& sketch);

// Ends a command like SINTERSTORE: replaces the key, notifies, and answers the size of the result.
// An empty result deletes the key.
Result<void> store_result(Invocation& call, ByteView key, const WholeValue& result, char kind,
                          ByteView event);

}  // namespace distkv::commands
