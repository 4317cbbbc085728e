// CLIENT PAUSE holds back the commands of this node's RESP connections. Those under way go on.
#pragma once

#include "world/world.h"

namespace distkv::resp {

struct Turn;

class Pause {
public:
    explicit Pause(World& world) : world_(world), lifted_(world.scheduler()) {}

    // A second pause never shortens or weakens the first.
    void begin(Duration length, bool holds_reads);
    void lift();

    [[nodiscard]] bool may_hold() const { return until_.has_value(); }  // The fast path of holds().
    [[nodiscard]] bool holds(const Turn& turn);
    // Call it only while the pause holds something. Another one may have begun when it returns.
    Task<void> await_end();

    [[nodiscard]] Duration left();  // Zero if there is no pause.
    [[nodiscard]] bool holds_reads() const { return holds_reads_; }

private:
    Task<Result<void>> await_lift();

    World& world_;
    world::Signal lifted_;
    std::optional<MonoTime> until_;
    bool holds_reads_ = false;
};

}  // namespace distkv::resp
