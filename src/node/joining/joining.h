// How a new node joins a cluster. It cannot speak to peers before it knows its own id and its
// cluster, so it asks over HTTP. A repeated request of the same incarnation gets the same
// answer.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "control/directory_client.h"
#include "http/route.h"
#include "node/joining/identity.h"

namespace distkv::node {

struct JoinAsk {
    std::string secret;
    directory::Incarnation incarnation;
    std::string region;
    directory::MemberInfo info;
    bool peers_speak_tls = false;

    bool operator==(const JoinAsk&) const = default;
};

std::string encode(const JoinAsk& ask);
base::Result<JoinAsk> decode_join_ask(std::string_view json);
std::string encode(const Membership& membership);
base::Result<Membership> decode_membership(std::string_view json);

// Returns what the directory keeps of a secret. An empty secret gives zeros, which let any node in.
directory::SecretHash hash_of(std::string_view secret);

// `directory` must outlive the route. A cluster whose nodes speak TLS refuses a node that does not,
// and the other way round.
http::HttpRoute join_route(control::DirectoryClient& directory, bool peers_speak_tls);

// Tries the endpoints in turn until one answers. Returns kInvalid if the cluster refuses the node.
world::Task<base::Result<Membership>> ask_to_join(world::World& world,
                                                  std::vector<std::string> endpoints, JoinAsk ask,
                                                  time::Budget budget);

}  // namespace distkv::node
