// A simulated client: one connection with a node, one request after the other.
#pragma once

#include <functional>
#include <initializer_list>
#include <memory>
#include <string>
#include <vector>

#include "time/instant.h"
#include "wire/resp_reply.h"
#include "world/world.h"

namespace distkv::scenario {

class RespClient {
public:
    explicit RespClient(world::World& world) : world_(world) {}

    [[nodiscard]] bool is_connected() const { return stream_ != nullptr; }
    // An error: nobody answers there.
    world::Task<base::Result<void>> connect(std::string endpoint, time::Duration patience);
    void hang_up() { stream_.reset(); }

    // kUnknown: no answer came; then the connection is given up. An error that the server says is
    // kUnknown, too, where it does not know the outcome; kRetry: nothing has happened.
    world::Task<base::Result<wire::RespValue>> ask(std::vector<std::string> words,
                                                   time::Duration patience);

    // Several requests at once, one behind the other. As many outcomes, in their order.
    world::Task<std::vector<base::Result<wire::RespValue>>> ask_all(
        std::vector<std::vector<std::string>> requests, time::Duration patience);

    // Pushes of RESP3 go there while the client waits, in their order among the replies. The push
    // that confirms a subscription counts as a reply.
    std::function<void(const wire::RespValue& push)> on_push = [](const wire::RespValue&) {};

    // Waits for one push, at most so long. A connection that breaks meanwhile is given up.
    world::Task<void> listen(time::Duration longest);

private:
    world::Task<base::Result<void>> send(base::Bytes requests);
    world::Task<base::Result<wire::RespValue>> receive();
    world::Task<base::Result<wire::RespValue>> receive_reply();
    world::Task<base::Result<void>> receive_push();

    world::World& world_;
    std::unique_ptr<world::Stream> stream_;
    wire::RespReplyDecoder replies_;
};

}  // namespace distkv::scenario
