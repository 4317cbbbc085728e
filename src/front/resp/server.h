// Serves RESP at one endpoint.
#pragma once

#include "gateway/server.h"

namespace distkv::gateway {

// The clients that an endpoint is for. Any node can answer for any key, so most clients need to
// know nothing. Redis Cluster clients save a hop, and want to hear when a key is led elsewhere.
enum class Clients : std::uint8_t { kAny, kWhoChooseNodes };

class RespServer : public Server {
public:
    // The service must outlive the server.
    RespServer(Service& service, Options options, Clients clients = Clients::kAny);
};

}  // namespace distkv::gateway
