// Redis's databases, which clients select by number. 0 is the default keyspace. 1 to 15 are
// keyspaces of one partition each, so that programs written for a single Redis find all keys
// together. Each is created by its first write.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"

namespace distkv::service {

inline constexpr std::uint64_t kDatabases = 16;  // The default of Redis.

// "default", "db1" to "db15": what their keyspaces are called, also over HTTP. (A bare number would
// be taken for the id of a keyspace.)
std::string database_name(std::uint64_t number);

// Returns nullopt if the keyspace is no database.
std::optional<std::uint64_t> database_named(ByteView name);

}  // namespace distkv::service
