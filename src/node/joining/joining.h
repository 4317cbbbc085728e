// How a new node joins a cluster. It cannot speak to peers before it knows its own id and its
// cluster, so it asks over HTTP. A repeated request of the same incarnation gets the same
// answer.
//
// It needs a token (token.h), unless the cluster has neither TLS for clients nor a password.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "admin/tls_facts.h"
#include "control/directory_client.h"
#include "http/route.h"
#include "node/joining/admission.h"
#include "node/joining/identity.h"
#include "service/service.h"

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

// The routes that make tokens and admit nodes. The references must outlive them.
struct Gate {
    world::World& world;
    control::DirectoryClient& directory;
    service::Service& service;
    Admission admission;
    admin::TlsFacts tls;
};
std::vector<http::HttpRoute> join_routes(const Gate& gate);

// Tries the endpoints in turn until one answers. Returns kInvalid if the cluster refuses the node.
Task<Result<Admitted>> ask_to_join(world::World& world, std::vector<std::string> endpoints,
                                   JoinAsk ask, time::Budget budget);

}  // namespace distkv::node
