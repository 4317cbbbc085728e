// The payload of DUMP and RESTORE. It is not Redis's format.
//
//     3 bytes "DKV"
//     byte    version, 1
//     byte    crdt::Type; + 128 for a hash with lifetimes
//     of a string: its text; of a HyperLogLog: its crdt::Sketch; else of each element, in order:
//         hash, stream  bytes element, bytes value; with lifetimes also varint expiry, or 0
//         set           bytes member
//         sorted set    bytes member, 8 bytes score
//         list          bytes value
//     4 bytes CRC-32C of all before
//
// DUMP gives a HyperLogLog as the string of Redis, and below feature level 2 as its crdt::Sketch.
#pragma once

#include "commands/keys/whole_value.h"

namespace distkv::commands {

Bytes encode_dump(const WholeValue& value);

// The payload is untrusted. Returns a value that replace_value() takes, or kInvalid with the text
// for the client. The elements of a stream are checked when its commands read them.
Result<WholeValue> decode_dump(ByteView payload);

}  // namespace distkv::commands
