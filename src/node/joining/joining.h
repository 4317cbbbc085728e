// How a new node joins a cluster. It cannot speak to peers before it knows its own id and its
// cluster, so it asks over HTTP. A repeated request of the same incarnation gets the same
// answer.
//
// It needs a token (token.h), unless the cluster has neither TLS for clients nor a password.
#pragma once

#include "http/route.h"
#include "node/joining/admission.h"
#include "node/joining/identity.h"
#include "node/secrets/keyring.h"

namespace distkv::node {

struct JoinAsk {
    std::string token;
    directory::Incarnation incarnation;
    std::string region;
    directory::MemberInfo info;
    bool peers_speak_tls = false;
    bool needs_authority = false;  // It makes its own certificate.

    bool operator==(const JoinAsk&) const = default;
};

struct Admitted {
    Membership member;
    ClusterSecrets secrets;

    bool operator==(const Admitted&) const = default;
};

std::string encode(const JoinAsk& ask);
Result<JoinAsk> decode_join_ask(std::string_view json);
std::string encode(const Admitted& admitted);
Result<Admitted> decode_admitted(std::string_view json);

// The routes that admit nodes, and those of invitations.h.
struct Gate;
std::vector<http::HttpRoute> join_routes(const Gate& gate);

// Tries the endpoints in turn until one answers. Returns kInvalid if the cluster refuses the node.
Task<Result<Admitted>> ask_to_join(World& world, std::vector<std::string> endpoints, JoinAsk ask,
                                   time::Budget budget);
// The next step for a node that was admitted, makes its own certificate, and was not given the
// authority's key. Returns the certificate with its chain.
Task<Result<std::string>> ask_for_certificate(World& world, std::vector<std::string> endpoints,
                                              JoinAsk ask, CertificateRequest request,
                                              time::Budget budget);

}  // namespace distkv::node
