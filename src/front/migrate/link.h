// A connection to a server that speaks RESP2. Unlike a usual client it can take a reply in pieces,
// since an RDB or a DUMP may be larger than memory.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "wire/receive_buffer.h"
#include "world/world.h"

namespace distkv::migrate {

using Words = std::vector<base::Bytes>;

struct Server {
    std::string endpoint;  // "host:port", or "tls://host:port".
    std::string user = "default";
    std::optional<std::string> password = {};
};

// Whether it may help to connect again.
inline bool may_pass(const base::Error& error) {
    return error.code == base::Errc::kRetry || error.code == base::Errc::kUnknown;
}

// An error reply is kInvalid, or kRetry if it says "not now". After others the link is of no use.
class Link {
public:
    static world::Task<base::Result<Link>> open(world::World& world, Server server);

    world::Task<base::Result<void>> send(std::vector<Words> commands);
    // Returns the strings and numbers of the next reply, however they are nested. Null is "".
    world::Task<base::Result<Words>> reply();
    world::Task<base::Result<Words>> ask(Words command);

    // Returns the next line that is not empty, without its end.
    world::Task<base::Result<base::Bytes>> line();
    world::Task<base::Result<base::Bytes>> exactly(std::size_t bytes);
    // Returns at least one byte.
    world::Task<base::Result<base::Bytes>> some(std::size_t bytes_max);
    // Returns what has come or comes within `patience`, which may be nothing.
    world::Task<base::Result<base::Bytes>> poll(time::Duration patience);
    void put_back(base::ByteView bytes);

private:
    Link(world::World& world, std::string name, std::unique_ptr<world::Stream> stream)
        : world_(&world), name_(std::move(name)), stream_(std::move(stream)) {}

    world::Task<base::Result<void>> receive();
    world::Task<base::Result<void>> await_more();
    base::Bytes take(std::size_t bytes_max);

    world::World* world_;
    std::string name_;
    std::unique_ptr<world::Stream> stream_;
    wire::ReceiveBuffer buffer_;
    std::optional<base::Error> broken_;
    time::MonoTime heard_;
};

}  // namespace distkv::migrate
