#include "service/database.h"

#include "service/cluster.h"

namespace distkv::service {

std::string database_name(std::uint64_t number) {
    return number == 0 ? std::string(kDefaultKeyspace) : "db" + std::to_string(number);
}

std::string database_name(std::uint64_t number, const access::User& user) {
    return number == 0 && !user.keyspace.empty() ? user.keyspace : database_name(number);
}

std::optional<std::uint64_t> database_named(ByteView name) {
    for (std::uint64_t number = 0; number < kDatabases; ++number) {
        if (name == database_name(number)) {
            return number;
        }
    }
    return std::nullopt;
}

}  // namespace distkv::service
