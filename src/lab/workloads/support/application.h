// What the clients of owners.h, queues.h and listeners.h share: the servers, the time and the
// violations found. A client's machine may crash at any moment, so a client records each request
// before it sends it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "workloads/support/resp_client.h"

namespace distkv::scenario {

using Words = std::vector<std::string>;
using Replies = std::vector<base::Result<wire::RespValue>>;

Words split(std::string_view text, char separator = ' ');

enum class Outcome : std::uint8_t { kUnknown, kRefused, kAnswered };

// An error that blames the command, such as WRONGTYPE, is an answer.
Outcome outcome_of(const base::Result<wire::RespValue>& reply);

class Applications {
public:
    static constexpr time::Duration kPatience = std::chrono::seconds(6);

    struct Options {
        std::vector<std::string> endpoints;   // Neighbours are in different regions.
        std::function<time::Duration()> now;  // True time since the run began.
        time::Duration quiet_from;            // Clients begin no write after that.
    };
    explicit Applications(Options options) : options_(std::move(options)) {}

    [[nodiscard]] time::Duration now() const { return options_.now(); }
    [[nodiscard]] bool is_quiet() const { return now() > options_.quiet_from; }
    // Returns whether every client has had the answer to its last write, or has given up.
    [[nodiscard]] bool is_settled() const { return now() > options_.quiet_from + kPatience; }
    world::Task<void> until_settled(world::World& world) const;

    // Connects to server number `server`, modulo their count. Returns whether the server accepted
    // the whole greeting. If it did not, the client is left disconnected.
    world::Task<bool> connect(RespClient& client, std::uint64_t server,
                              std::vector<Words> greeting = {});
    world::Task<Replies> ask(RespClient& client, std::vector<Words> requests,
                             time::Duration patience = kPatience);

    void violate(const std::string& what);
    void count(const std::string& what, std::uint64_t more = 1) { judged_.at(what) += more; }

    [[nodiscard]] const std::vector<std::string>& violations() const { return violations_; }
    // Returns the replies that reported an unreadable value. Not even a lossy failover excuses
    // them.
    [[nodiscard]] const std::vector<std::string>& damage() const { return damage_; }
    [[nodiscard]] const std::map<std::string, std::uint64_t>& judged() const { return judged_; }

private:
    [[nodiscard]] std::string dated(const std::string& what) const;

    Options options_;
    std::vector<std::string> violations_;
    std::vector<std::string> damage_;
    std::map<std::string, std::uint64_t> judged_{
        {"writes modelled", 0}, {"scripts modelled", 0}, {"MULTIs modelled", 0},
        {"reads modelled", 0},  {"ends modelled", 0},    {"jobs judged", 0},
        {"queues judged", 0},   {"messages judged", 0},  {"cached keys judged", 0}};
};

world::Task<void> pause(world::World& world, time::Duration longest);

}  // namespace distkv::scenario
