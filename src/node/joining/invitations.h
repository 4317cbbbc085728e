// Makes, counts, lists and revokes join tokens (token.h). Below feature level 2 the directory has
// no records of them, and each admits any number of nodes.
#pragma once

#include "admin/tls_facts.h"
#include "node/secrets/keeper.h"

namespace distkv::node {

// The keeper must outlive the routes.
struct Gate {
    SecretsKeeper& keeper;
    admin::TlsFacts tls;
};
std::vector<http::HttpRoute> token_routes(const Gate& gate);

// Fails with kRetry until this node can judge a token.
Result<void> check_knows_cluster(const Gate& gate);

// Fails with kInvalid unless the token admits the node with that incarnation. Only its first call
// for that node uses the token up. A cluster without TLS for clients or a password needs none.
Task<Result<void>> use_token(const Gate& gate, std::string token, std::string incarnation,
                             time::Budget budget);

}  // namespace distkv::node
