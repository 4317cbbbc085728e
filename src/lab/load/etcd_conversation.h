// Puts and linearizable reads of etcd's API, version 3. Each is a call of gRPC. Any number may be
// in flight on one connection, and they are answered in any order.
#pragma once

#include "load/conversation.h"
#include "load/grpc_client.h"

namespace distkv::load {

// A request with such a value fits into the first window of its stream.
inline constexpr std::size_t kEtcdValueBytesMax = 60'000;

class EtcdConversation final : public Conversation {
public:
    void begin(Bytes& out) override { grpc_.flush(out); }
    void ask(const Request& request, Ticket ticket, Bytes& out) override;
    Result<std::optional<Answer>> hear(ByteView& in, Bytes& out) override;

private:
    GrpcClient grpc_;
    Bytes error_;  // The last Answer points into it.
};

}  // namespace distkv::load
