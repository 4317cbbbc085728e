// One connection of a client. When it breaks, it connects again, with growing pauses.
#pragma once

#include "load/conversation.h"
#include "load/stage.h"
#include "world/stream.h"
#include "world/task.h"

namespace distkv::load {

class Client;

class Link {
public:
    // `endpoint` is an index for Routes::endpoint().
    Link(Stage& stage, Client& client, std::size_t endpoint)
        : stage_(stage), client_(client), endpoint_(endpoint), written_(stage.world.scheduler()) {}

    Task<void> run();

    [[nodiscard]] bool is_connected() const { return conversation_ != nullptr; }
    [[nodiscard]] std::size_t endpoint() const { return endpoint_; }

    // Requires is_connected(). All requests made before the caller next waits go out in one write.
    void ask(const Request& request, Ticket ticket);

private:
    Task<bool> converse(world::Stream& stream);
    Task<void> write(world::Stream& stream);
    Result<void> hear(ByteView in);

    Stage& stage_;
    Client& client_;
    std::size_t endpoint_;
    std::unique_ptr<Conversation> conversation_;
    Bytes out_;
    std::size_t batch_bytes_ = 0;  // Of the last write. The next will be about as large.
    world::Signal written_;        // Wakes the writer when out_ gets bytes.
};

}  // namespace distkv::load
