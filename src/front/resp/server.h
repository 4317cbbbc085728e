// Serves RESP at one endpoint.
#pragma once

#include "resp/service.h"
#include "service/server.h"

namespace distkv::resp {

// The clients that an endpoint is for. Any node can answer for any key, so most clients need to
// know nothing. Redis Cluster clients save a hop, and want to hear when a key is led elsewhere.
enum class Clients : std::uint8_t { kAny, kClusterAware };

class RespServer : public service::Server {
public:
    // The service must outlive the server.
    RespServer(RespService& service, Options options, Clients clients = Clients::kAny);
};

}  // namespace distkv::resp
