// A certificate may be revoked while commands of its connection wait, in a buffer or for a key.
#pragma once

#include "resp/connection.h"
#include "world/stream.h"

namespace distkv::resp {

inline bool has_lost_certificate(const Connection& client, const world::Stream& stream) {
    return !client.certified_name.empty() && stream.certified_name().empty();
}

}  // namespace distkv::resp
