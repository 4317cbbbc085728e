#include "gateway/client_networks.h"

#include <arpa/inet.h>

#include "base/log.h"
#include "directory/region_names.h"
#include "world/stream.h"

namespace distkv::gateway {

namespace {

constexpr std::array<unsigned char, 12> kBeforeIpv4{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

bool is_ipv4(const IpAddress& address) {
    return std::ranges::equal(kBeforeIpv4, std::span(address).first<kBeforeIpv4.size()>());
}

std::optional<IpAddress> parse_address(const std::string& text) {
    IpAddress address{};
    if (::inet_pton(AF_INET, text.c_str(), address.data() + kBeforeIpv4.size()) == 1) {
        std::ranges::copy(kBeforeIpv4, address.begin());
        return address;
    }
    return ::inet_pton(AF_INET6, text.c_str(), address.data()) == 1 ? std::optional(address)
                                                                    : std::nullopt;
}

std::string to_text(const IpAddress& address) {
    std::array<char, INET6_ADDRSTRLEN> text{};
    const bool is_short = is_ipv4(address);
    ::inet_ntop(is_short ? AF_INET : AF_INET6, address.data() + (is_short ? kBeforeIpv4.size() : 0),
                text.data(), text.size());
    return text.data();
}

// Clears all but the first `bits` bits.
IpAddress begin_of(IpAddress address, std::size_t bits) {
    for (std::size_t i = 0; i < address.size(); ++i) {
        const std::size_t kept = std::min<std::size_t>(bits - std::min(bits, 8 * i), 8);
        address.at(i) &= static_cast<unsigned char>(0xff00U >> kept);
    }
    return address;
}

Result<ClientNetwork> parse_network(std::string_view text) {
    const auto instead = [text](const std::string& right) {
        return fail(Errc::kInvalid, right + " instead of " + base::quoted(text.substr(0, 100)));
    };
    text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
    const std::string_view network = text.substr(0, text.find(' '));
    const std::string_view first = network.substr(0, network.find('/'));
    const std::string region = directory::region_name(
        text.substr(std::min(text.find_first_not_of(' ', network.size()), text.size())));
    const auto address = parse_address(std::string(first));
    const std::size_t bits_max = first.contains(':') ? 128 : 32;
    std::size_t bits = bits_max;
    if (first.size() < network.size()) {
        bits =
            base::to_number<std::size_t>(network.substr(first.size() + 1)).value_or(bits_max + 1);
    }
    if (!address || bits > bits_max || region.empty()) {
        return instead(R"(a network and a region like "10.1.0.0/16 us-east")");
    }
    const std::size_t all_bits = bits + 8 * address->size() - bits_max;
    const IpAddress begin = begin_of(*address, all_bits);
    if (begin != *address) {
        const std::size_t shown = all_bits - (is_ipv4(begin) ? 8 * kBeforeIpv4.size() : 0);
        return instead('"' + to_text(begin) + "/" + std::to_string(shown) + " " + region + '"');
    }
    return ClientNetwork{.address = begin, .bits = all_bits, .region = region};
}

}  // namespace

Result<ClientNetworks> parse_client_networks(const std::vector<std::string>& texts) {
    if (texts.size() > kClientNetworksMax) {
        return fail(Errc::kInvalid, "at most " + std::to_string(kClientNetworksMax) + " networks");
    }
    ClientNetworks networks;
    for (const std::string& text : texts) {
        ClientNetwork network = TRY(parse_network(text));
        for (const ClientNetwork& other : networks) {
            if (other.address == network.address && other.bits == network.bits &&
                other.region != network.region) {
                return fail(Errc::kInvalid, "one region instead of " + other.region + " and " +
                                                network.region + " for " +
                                                to_text(network.address));
            }
        }
        networks.push_back(std::move(network));
    }
    std::ranges::sort(networks, std::ranges::greater(), &ClientNetwork::bits);
    return networks;
}

std::string_view region_of_client(const ClientNetworks& networks, std::string_view client) {
    const auto endpoint =
        networks.empty() ? Result<world::Endpoint>() : world::parse_endpoint(client);
    if (!endpoint) {
        return "";
    }
    // A '%' starts the zone id, which names a link of this machine.
    const auto address = parse_address(endpoint->host.substr(0, endpoint->host.find('%')));
    if (!address) {
        return "";
    }
    const auto network = std::ranges::find_if(networks, [&address](const ClientNetwork& each) {
        return is_ipv4(*address) == is_ipv4(each.address) &&
               begin_of(*address, each.bits) == each.address;
    });
    return network == networks.end() ? std::string_view() : network->region;
}

}  // namespace distkv::gateway
