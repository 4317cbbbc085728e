// Creates, lists and revokes join tokens (token.h), and counts their uses. Below feature level 2
// the directory has no records of tokens, so each admits any number of nodes.
#pragma once

#include "admin/tls_facts.h"
#include "node/secrets/keeper.h"

namespace distkv::node {

// What the routes that admit nodes need. The keeper must outlive them.
struct Gate {
    SecretsKeeper& keeper;
    admin::TlsFacts tls;
};
std::vector<http::HttpRoute> token_routes(const Gate& gate);

// Fails with kRetry until this node can judge a token.
Result<void> check_knows_cluster(const Gate& gate);

// Fails with kInvalid unless the token admits the node with that incarnation. Only the first call
// for a node counts as a use, so the node can safely repeat its request. If the cluster has neither
// TLS for clients nor a password, an empty token is accepted.
Task<Result<void>> use_token(const Gate& gate, std::string token, std::string incarnation,
                             time::Budget budget);

}  // namespace distkv::node
