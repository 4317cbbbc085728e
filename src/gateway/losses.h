// Tells a session, once, that a failover may have lost what it has written or read.
//
// A session carries the id of the last lossy failover that it was checked against. It is told when
// it next uses a keyspace that a later one has cut below the session's stamp. The stamp does not
// say which keys the session has seen, so it may be told although none of them was lost.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/session_token.h"

namespace distkv::gateway {

struct Losses {
    struct Loss {
        std::uint64_t failover = 0;
        std::string keyspace;
        time::Hlc kept_until;
    };
    std::vector<Loss> all;
    std::uint64_t latest = 0;   // The greatest id among them.
    std::size_t keyspaces = 0;  // In the cluster.

    // Returns one session that stands for both.
    [[nodiscard]] model::SessionToken join(model::SessionToken one,
                                           model::SessionToken other) const;

    // Returns what the session must be told before it uses the keyspace, and updates it.
    [[nodiscard]] std::optional<std::string> check(model::SessionToken& session,
                                                   std::string_view keyspace) const;
};

}  // namespace distkv::gateway
