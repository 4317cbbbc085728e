// A client keeps a fixed number of operations in flight, over one connection, or over one to each
// leader of a cluster. In a closed loop, each answer makes room for the next operation. In an open
// loop, operations are due at fixed times, and wait if there is no room.
#pragma once

#include "load/link.h"
#include "load/pace.h"
#include "load/stage.h"

namespace distkv::load {

class Client {
public:
    struct Options {
        std::size_t number;  // Counted from 0.
        std::size_t depth;   // Operations in flight.
        bool in_batches;     // Sends them all at once, when none is in flight.
    };
    Client(Stage& stage, Options options);

    // Makes the first connection. Nothing is sent before begin().
    void connect();
    void begin(std::optional<Pace> pace);

    // True if nothing is in flight, and nothing is due before the end.
    [[nodiscard]] bool finished() const;

    // Stops waiting. Operations that are in flight or overdue count as unknown or as unsent.
    void give_up(MonoTime now);

    // For Link.
    void answered(const Answer& answer, MonoTime now);
    void go_on(MonoTime now);  // Starts as many operations as there is room for.
    void ask_again();          // Sends the operations that wait for a connection.
    void lost(const Link& link);

private:
    // An operation in flight.
    struct Pending {
        Operation operation;
        MonoTime due;
        const Link* link = nullptr;  // Where it was sent. Null while it waits for a connection.
        bool taken = false;
        bool has_read = false;  // Of kReadModifyWrite: the write is next.
        int redirects = 0;
    };

    [[nodiscard]] bool is_due(MonoTime now) const;
    Link& link_to(std::size_t endpoint);
    void ask(Ticket ticket);
    void finish(Ticket ticket);
    Task<void> keep_pace();

    Stage& stage_;
    Options options_;
    std::vector<Pending> pending_;  // By ticket.
    std::vector<Ticket> free_;
    std::vector<std::unique_ptr<Link>> links_;  // By endpoint. Null until it is needed.
    bool begun_ = false;
    std::optional<Pace> pace_;
    world::Signal freed_;
};

}  // namespace distkv::load
