// Finds the region of a client by its address, for clients that do not name one themselves.
//
// An IPv4 address written as IPv6 (::ffff:10.0.0.1) counts as IPv4.
#pragma once

#include "base/prelude.h"

namespace distkv::gateway {

using IpAddress = std::array<unsigned char, 16>;  // IPv4 has the prefix ::ffff:

struct ClientNetwork {
    IpAddress address{};   // The first address in the network.
    std::size_t bits = 0;  // The length of the prefix.
    std::string region;

    bool operator==(const ClientNetwork&) const = default;
};
using ClientNetworks = std::vector<ClientNetwork>;  // The smallest first.

// A bound, because each client is looked up in all networks.
inline constexpr std::size_t kClientNetworksMax = 1000;

// Each text is a network and a region: "10.1.0.0/16 us-east". The error says what is expected.
Result<ClientNetworks> parse_client_networks(const std::vector<std::string>& texts);

// Returns the region of the smallest network that the client is in; empty if it is in none.
// `client` is an address and a port, as world::Stream::peer() has them.
std::string_view region_of_client(const ClientNetworks& networks, std::string_view client);

}  // namespace distkv::gateway
