// The load of scenarios: crowds of clients that read and raise counters. A counter's value tells
// which writes it contains, so every answer can be judged (history/levels.h).
#pragma once

#include "history/levels.h"
#include "play/client.h"
#include "play/own.h"

namespace distkv::play {

// The keys "PREFIX:0", "PREFIX:1" and so on, which must be new, and all that clients saw of them.
struct Counters {
    Director& director;
    std::string keyspace;
    std::string prefix;
    std::uint64_t keys = 8;
    bool is_active = false;  // Every region writes, so the writes have no one order.
    std::vector<history::Visit> visits = {};

    [[nodiscard]] std::string key(std::uint64_t number) const {
        return fmt::format("{}:{}", prefix, number);
    }

    // All crowds must have left. Checks that each answer kept the promise of its level.
    void judge_answers() const;
    // The same, and that every region ends with each acknowledged write, once. Needs all regions.
    Task<void> judge() const;
};

struct Tally {
    std::uint64_t answered = 0;
    std::uint64_t failed = 0;
    Duration longest_wait{};   // Of one client, from a request until its next answer.
    std::string problem = {};  // That of the last failed request.

    void add(const Tally& other);
};
std::string to_string(const Tally& tally);

// The clients begin at once.
class Crowd {
public:
    Crowd(Counters& counters, Habits habits);

    // No client begins another request.
    void stop() { is_leaving_ = true; }
    // The same, and waits for the requests that are under way.
    Task<Tally> leave();

private:
    Task<void> visit(std::string region);
    Task<Reply> ask_once(Client& client);

    Counters& counters_;
    Director& director_ = counters_.director;
    Habits habits_;
    Tally tally_;
    bool is_leaving_ = false;
    world::Scope clients_{director_.world.scheduler()};
};

}  // namespace distkv::play
