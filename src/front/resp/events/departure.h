// Tells clients that this node is about to leave, and where they can go. A client asks for that
// with CLIENT MAINT_NOTIFICATIONS ON, and gets the RESP3 push that Redis Enterprise sends:
//
//     ["MOVING", number of the notice, seconds that the client has, "host:port" or null]
#pragma once

#include "world/signal.h"
#include "world/task.h"

namespace distkv::resp {

struct Connection;

class Departure {
public:
    explicit Departure(world::Scheduler& scheduler) : announced_(scheduler), left_(scheduler) {}

    // Clients are spread over the successors, "host:port" each. Those that connect later are told
    // too. Without successors there is no notice: this also takes a former one back.
    void announce(std::vector<std::string> successors, std::chrono::seconds within);

    // Waits until every connection that got the notice has closed. Never fails.
    Task<Result<void>> all_moved();

    // Registers a connection for as long as it wants notices.
    class Listener {
    public:
        Listener(Departure& departure, const Connection& client);
        ~Listener();
        Listener(const Listener&) = delete;
        Listener& operator=(const Listener&) = delete;

        // Waits for a notice that the client has not had, and returns its push.
        Task<Bytes> next();

    private:
        Departure& departure_;
        const Connection& client_;
        std::int64_t told_ = 0;
    };

private:
    std::vector<std::string> successors_;
    std::chrono::seconds within_{};
    std::int64_t number_ = 0;
    std::size_t listeners_ = 0;
    world::Signal announced_;
    world::Signal left_;
};

}  // namespace distkv::resp
