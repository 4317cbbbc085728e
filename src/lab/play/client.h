// A Redis client in one region of the stage.
#pragma once

#include "play/director.h"
#include "workloads/support/resp_client.h"

namespace distkv::play {

using Words = std::vector<std::string>;
using Reply = Result<wire::RespValue>;  // See RespClient::ask() for its errors.

// Longer than a node tries, so that the client hears the node's own verdict.
inline constexpr Duration kPatience = 35s;

Words words_of(std::string_view line);
// Reads an integer, or a counter's value. A missing key counts as 0.
std::int64_t number_in(const wire::RespValue& value);

// The answer to a read, with parts of its certificate.
struct Certified {
    std::string value;
    std::string level;
    std::string region;
    std::string node;
    Duration took{};
};

class Client {
public:
    Client(Director& director, std::string region, std::string keyspace)
        : director_(director), region_(std::move(region)), keyspace_(std::move(keyspace)) {}

    bool roams = false;  // Whether it turns to another region while its own is dead.

    // These connect if they must. A line is split at its blanks.
    Task<Reply> ask(std::string line, Duration patience = kPatience);
    Task<std::vector<Reply>> ask_all(std::vector<Words> requests, Duration patience = kPatience);
    Task<Result<Certified>> read(std::string level, std::string key, Duration patience = kPatience);

    // Each connection is a session, and has a number of its own.
    [[nodiscard]] std::uint64_t session() const { return session_; }

private:
    Task<Result<void>> connect();
    Task<Reply> enter(const Server& server);

    Director& director_;
    std::string region_;
    std::string keyspace_;
    workloads::RespClient link_{director_.world};
    std::uint64_t session_ = 0;
};

// Waits until all regions give the same answer from their own copies, and that answer fits.
Task<Result<void>> until_all_agree(Director& director, std::string keyspace, std::string line,
                                   std::function<bool(const wire::RespValue&)> fits);

// The values that a counter may have, given that some writes have an unknown outcome.
struct Between {
    std::int64_t least = 0;
    std::int64_t most = least;

    bool operator()(const wire::RespValue& value) const {
        return least <= number_in(value) && number_in(value) <= most;
    }
    // Takes the reply to an increment by one.
    void count(const Reply& reply) {
        least += reply ? 1 : 0;
        most += reply || reply.error().code == Errc::kUnknown ? 1 : 0;
    }
};

}  // namespace distkv::play
