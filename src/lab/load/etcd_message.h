// The protocol buffers of etcd's API that a load needs. Each message has gRPC's prefix of five
// bytes: 0 for "not compressed", then the length.
//
//     PutRequest      1: key, 2: value
//     RangeRequest    1: key                     one key; linearizable unless told otherwise
//     RangeResponse   1: header, 2: key and value (none: there is no such key), 4: count
//     StatusResponse  1: header (2: who answers), 4: who leads
#pragma once

#include "base/prelude.h"

namespace distkv::load {

inline constexpr std::size_t kGrpcPrefixBytes = 5;

Bytes encode_put(ByteView key, ByteView value);
Bytes encode_range(ByteView key);
Bytes encode_status();

// Whether a RangeResponse holds a key. Fails with kCorrupt if the message is malformed.
Result<bool> has_found(ByteView message);

// Whether the sender of a StatusResponse leads. Fails with kCorrupt if the message is malformed.
Result<bool> is_leader(ByteView message);

}  // namespace distkv::load
