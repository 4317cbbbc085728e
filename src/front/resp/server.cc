#include "resp/server.h"

#include "resp/rights.h"
#include "resp/session.h"

namespace distkv::resp {

RespService::RespService(World& world, service::Cluster& cluster, Duration timeout)
    : Service(world, cluster, timeout),
      departure_(world.scheduler()),
      interpreter_([&world] { return world.mono_now(); }),
      waiters_(world, cluster),
      channels_(world, cluster),
      tracking_(world, cluster, sessions_) {
    users().on_change = [this] { apply_user_changes(*this); };
}

Task<void> RespService::await_reactors() {
    static_cast<void>(
        co_await reactors_.ask_all([](RespService&) { return true; }, std::chrono::seconds(2)));
}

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
