// A connection to a server that speaks RESP2. Unlike a usual client it can take a reply in pieces,
// since an RDB or a DUMP may be larger than memory.
#pragma once

#include "wire/receive_buffer.h"
#include "world/world.h"

namespace distkv::migrate {

using Words = std::vector<Bytes>;

struct Server {
    std::string endpoint;  // "host:port", or "tls://host:port".
    std::string user = "default";
    std::optional<std::string> password = {};
};

// Whether it may help to connect again.
inline bool may_pass(const Error& error) {
    return error.code == Errc::kRetry || error.code == Errc::kUnknown;
}

// An error reply becomes kInvalid, or kRetry if it means "not now". After any other error the link
// cannot be used any more.
class Link {
public:
    static Task<Result<Link>> open(World& world, Server server);

    Task<Result<void>> send(std::vector<Words> commands);
    // Returns the strings and numbers of the next reply, however they are nested. Null is "".
    Task<Result<Words>> reply();
    Task<Result<Words>> ask(Words command);

    // Returns the next line that is not empty, without its end.
    Task<Result<Bytes>> line();
    Task<Result<Bytes>> exactly(std::size_t bytes);
    // Returns at least one byte.
    Task<Result<Bytes>> some(std::size_t bytes_max);
    // Gathers what comes within `patience`, up to 1 MiB. That may be nothing.
    Task<Result<Bytes>> poll(Duration patience);
    void put_back(ByteView bytes);

private:
    Link(World& world, std::string name, std::unique_ptr<world::Stream> stream)
        : world_(&world), name_(std::move(name)), stream_(std::move(stream)) {}

    Task<Result<void>> receive();
    Task<Result<void>> await_more();
    Bytes take(std::size_t bytes_max);

    World* world_;
    std::string name_;
    std::unique_ptr<world::Stream> stream_;
    wire::ReceiveBuffer buffer_;
    std::optional<Error> broken_;
    MonoTime heard_;
};

}  // namespace distkv::migrate
