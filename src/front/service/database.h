// Redis's databases, which clients select by number. 0 is the default keyspace. 1 to 15 are
// keyspaces of one partition each, so that programs written for a single Redis find all keys
// together. Each is created by its first write.
//
// Two more ways lead a client that knows only numbers to a keyspace with a name. A keyspace can be
// given a number from 16 on (Topology::find_numbered), and a user can have a keyspace of its own,
// which is database 0 for that user (access::User::keyspace).
#pragma once

#include "access/users.h"

namespace distkv::service {

inline constexpr std::uint64_t kDatabases = 16;  // The default of Redis.

// "default", "db1" to "db15": what their keyspaces are called, also over HTTP. (A bare number would
// be taken for the id of a keyspace.)
std::string database_name(std::uint64_t number);

// The same, as that user sees it.
std::string database_name(std::uint64_t number, const access::User& user);

// Returns nullopt if the keyspace is no database.
std::optional<std::uint64_t> database_named(ByteView name);

}  // namespace distkv::service
