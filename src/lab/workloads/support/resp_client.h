// A simulated RESP client with one connection to a node.
#pragma once

#include <initializer_list>

#include "time/instant.h"
#include "wire/resp/resp_reply.h"
#include "world/world.h"

namespace distkv::workloads {

class RespClient {
public:
    explicit RespClient(World& world) : world_(world) {}

    [[nodiscard]] bool is_connected() const { return stream_ != nullptr; }
    // Returns an error if the endpoint does not answer.
    Task<Result<void>> connect(std::string endpoint, Duration timeout);
    void hang_up() { stream_.reset(); }

    // Returns kUnknown and closes the connection if no answer comes. An error reply also becomes
    // kUnknown if the server does not know the outcome, and kRetry if nothing has happened.
    Task<Result<wire::RespValue>> ask(std::vector<std::string> words, Duration timeout);

    // Sends the requests as a pipeline. Returns one outcome for each, in order.
    Task<std::vector<Result<wire::RespValue>>> ask_all(
        std::vector<std::vector<std::string>> requests, Duration timeout);

    // Receives RESP3 pushes while the client waits, in their order among the replies. The push that
    // confirms a subscription counts as a reply.
    std::function<void(const wire::RespValue& push)> on_push = [](const wire::RespValue&) {};

    // Waits up to `longest` for one push. Closes the connection if it breaks.
    Task<void> listen(Duration longest);

private:
    Task<Result<void>> send(Bytes requests);
    Task<Result<wire::RespValue>> receive();
    Task<Result<wire::RespValue>> receive_reply();
    Task<Result<void>> receive_push();

    World& world_;
    std::unique_ptr<world::Stream> stream_;
    wire::RespReplyDecoder replies_;
};

}  // namespace distkv::workloads
