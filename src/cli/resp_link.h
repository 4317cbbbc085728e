// One connection to a server that speaks Redis's protocol, logged in. After an error it is of no
// more use.
#pragma once

#include "cli/login.h"
#include "wire/resp/resp_reply.h"
#include "world/world.h"

namespace distkv::cli {

using CommandWords = std::vector<std::string>;

class RespLink {
public:
    // Connects, logs in, and selects RESP3. It may ask at the terminal for a missing password, and
    // stores that in `login`. Fails with kInvalid if the server refuses the login.
    static Task<Result<RespLink>> open(World& world, std::string address, Login& login,
                                       const Output& terminal);

    Task<Result<void>> send(CommandWords words);
    // Returns the next reply or push, or nullopt if none has come within `patience`.
    Task<Result<std::optional<wire::RespValue>>> next(Duration patience);
    // For a command that answers at once, with one reply.
    Task<Result<wire::RespValue>> ask(CommandWords words);
    // Tells the server that nothing more comes. Replies may still arrive.
    Task<Result<void>> finish() { return stream_->finish(); }

    [[nodiscard]] bool is_distkv() const { return is_distkv_; }
    [[nodiscard]] const std::string& region() const { return region_; }  // May be empty.

private:
    RespLink(World& world, std::unique_ptr<world::Stream> stream)
        : world_(&world), stream_(std::move(stream)) {}

    Task<Result<wire::RespValue>> greet(const Login& login);
    Task<Result<void>> receive(std::optional<Error>& broken);

    World* world_;
    std::unique_ptr<world::Stream> stream_;
    wire::RespReplyDecoder decoder_;
    bool is_distkv_ = false;
    std::string region_;
};

// Returns the value that a map has for `name`, or null. In RESP2 a map is an array.
const wire::RespValue* member_of(const wire::RespValue& map, std::string_view name);

}  // namespace distkv::cli
