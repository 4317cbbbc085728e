#include "resp/server.h"

#include <utility>

#include "resp/session.h"

namespace distkv::resp {

RespServer::RespServer(RespService& service, Options options, Clients clients)
    : Server(service.world(), std::move(options),
             {.name = "resp",
              .counters = service.counters(),
              .refusal = [] { return "-ERR max number of clients reached\r\n"; },
              .begin =
                  [&service, clients](world::Stream& stream, std::uint64_t /*id*/) {
                      return std::make_unique<RespSession>(service, stream,
                                                           clients == Clients::kClusterAware);
                  }}) {}

}  // namespace distkv::resp
