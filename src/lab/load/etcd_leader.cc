#include "load/etcd_leader.h"

#include "load/etcd_message.h"
#include "load/grpc_client.h"
#include "world/deadline.h"

namespace distkv::load {

namespace {

constexpr Duration kEtcdTimeout = 2s;
constexpr std::size_t kStatusBytesMax = std::size_t{64} << 10;

Task<Result<bool>> ask(World& world, std::string endpoint) {
    const auto stream = CO_TRY(co_await world.streams().connect(std::move(endpoint)));
    GrpcClient grpc;
    Bytes out;
    grpc.call("/etcdserverpb.Maintenance/Status", encode_status(), 0);
    grpc.flush(out);
    for (;;) {  // The caller's deadline ends it.
        if (!out.empty()) {
            CO_TRY(co_await stream->write(std::exchange(out, {})));
        }
        const Bytes bytes = CO_TRY(co_await stream->read(kStatusBytesMax));
        if (bytes.empty()) {
            co_return fail(Errc::kUnknown, "the server closed the connection");
        }
        ByteView in = bytes;
        if (const auto reply = CO_TRY(grpc.hear(in, out))) {
            co_return is_leader(reply->message);
        }
    }
}

}  // namespace

Task<Result<std::string>> find_etcd_leader(World& world, std::vector<std::string> endpoints) {
    std::string trouble = "no etcd endpoint is the leader; list all endpoints of the cluster";
    for (const std::string& endpoint : endpoints) {
        const auto leads = co_await world::with_deadline(
            world.scheduler(), world.mono_now() + kEtcdTimeout, ask(world, endpoint));
        if (leads && *leads) {
            co_return endpoint;
        }
        if (!leads) {
            trouble = endpoint + ": " + leads.error().detail;
        }
    }
    co_return fail(Errc::kRetry, trouble);
}

}  // namespace distkv::load
