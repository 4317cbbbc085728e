// Chooses the server for a key. Without a cluster, each client keeps to one endpoint, and all
// endpoints have equally many clients. In a cluster, a key goes to the leader of its slot, as
// `CLUSTER SLOTS` and MOVED name it.
#pragma once

#include "wire/resp/resp_reply.h"

namespace distkv::load {

class Routes {
public:
    // At least one endpoint.
    explicit Routes(std::vector<std::string> endpoints) : endpoints_(std::move(endpoints)) {}

    // Returns an index for endpoint().
    [[nodiscard]] std::size_t find(ByteView key, std::size_t client) const;

    [[nodiscard]] const std::string& endpoint(std::size_t index) const { return endpoints_[index]; }
    [[nodiscard]] std::size_t endpoints() const { return endpoints_.size(); }

    // Takes the answer of endpoint `asked` to CLUSTER SLOTS. Returns false if it is malformed.
    bool learn(const wire::RespValue& slots, std::size_t asked);

    // Takes an error such as "MOVED 3999 10.0.0.7:6379". Returns false for any other error.
    bool learn_moved(ByteView error, std::size_t asked);

private:
    static constexpr std::uint16_t kNobody = UINT16_MAX;

    // Returns kNobody if the address is invalid, or if there are too many endpoints.
    std::uint16_t index_of(ByteView host, std::uint64_t port, std::size_t asked);

    std::vector<std::string> endpoints_;
    std::vector<std::uint16_t> leaders_;  // By slot. Empty without a cluster.
};

}  // namespace distkv::load
