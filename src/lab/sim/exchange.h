// All connections and listeners of the planet: the part of every kernel that a program sees as
// listen(), connect() and accept(). A connection is a Call with two sides; side 0 is the caller.
//
//     connect() ─► knocks ─► at the listener: waits for accept() ─► open ─► over
//                    │                                               │
//                    └── no listener: refused                        ├ both closed
//                                                                    └ broken: reset, crash,
//                                                                      timeout
//
// A side that is gone (closed, or its node died) hears nothing more. A side is told of a change by
// its Wake, in an event of its own: never while node code runs.
#pragma once

#include "sim/pipe.h"
#include "sim/stage.h"

namespace distkv::sim {

struct Port {
    NodeId node;
    std::uint16_t number = 0;

    auto operator<=>(const Port&) const = default;
};

// "node-7:7001"
Result<Port> parse_port(std::string_view endpoint);

class Exchange {
public:
    using Wake = std::function<void()>;
    struct End {
        std::uint64_t call;
        std::size_t side;
    };

    Exchange(Stage& stage, Fabric& fabric) : stage_(stage), fabric_(fabric) {}

    // Port 0 picks a free port. Fails with kInvalid if the port is in use.
    Result<Port> listen(Port at, Wake wake);
    void stop_listening(Port at);
    std::optional<End> accept(Port at);

    // Fails with kRetry if there is no such node.
    Result<End> connect(NodeId from, Port to);

    // The holder of an end registers its Wake with hold(), and finally calls close().
    void hold(End end, Wake wake);
    void close(End end);

    // True once the other side has answered; kRetry when it has refused.
    Result<bool> is_open(End end) const;

    // nullopt means wait; no bytes, that the other side has finished; kUnknown, that it is broken.
    Result<std::optional<Bytes>> read(End end, std::size_t bytes_max);
    // Returns how many bytes were taken; 0 means wait.
    Result<std::size_t> write(End end, ByteView bytes);
    Result<void> finish(End end);
    [[nodiscard]] std::string peer(End end) const;

    // The process or its machine is gone. The other sides find out sooner or later.
    void node_died(NodeId node);

    // send_garbage() connects and sends nonsense. It requires has_listener(to).
    [[nodiscard]] bool has_listener(NodeId node) const;
    void send_garbage(NodeId from, NodeId to, ByteView bytes);

    // For tests: calls that are not over.
    [[nodiscard]] std::size_t calls() const { return calls_.size(); }

private:
    struct Side {
        NodeId node;
        Wake wake;
        bool gone = false;
        bool broken = false;
        std::optional<TrueTime> step_at;  // The next step of the pipe that this side writes to.
    };
    struct Call {
        std::array<Side, 2> sides;
        std::array<Pipe, 2> pipes;  // pipes[i] carries what sides[i] writes.
        std::uint16_t port;
        bool answered = false;
    };
    struct Listening {
        Wake wake;
        std::deque<std::uint64_t> waiting;  // Calls that have not been accepted yet.
    };

    std::uint64_t make_call(NodeId from, Port to);
    Call* find(std::uint64_t number);
    const Call& at(End end) const { return calls_.at(end.call); }
    void arrange(std::uint64_t number);
    void step(std::uint64_t number, std::size_t side, TrueTime at);
    void knock(std::uint64_t number);
    void hang_up(std::uint64_t number, std::size_t side);
    void lose(std::uint64_t number, std::size_t side);
    void break_side(End end);
    void break_side_later(End end, Duration longest);
    void wake(End end);
    void forget_if_over(std::uint64_t number);

    Stage& stage_;
    Fabric& fabric_;
    std::map<std::uint64_t, Call> calls_;
    std::map<Port, Listening> listeners_;
    std::uint64_t next_call_ = 1;
};

}  // namespace distkv::sim
