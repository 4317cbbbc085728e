// CLIENT PAUSE holds back the commands of this node's RESP connections. Those under way go on.
#pragma once

#include <optional>

#include "world/world.h"

namespace distkv::resp {

struct Command;

class Pause {
public:
    explicit Pause(world::World& world) : world_(world), lifted_(world.scheduler()) {}

    // A second pause never shortens or weakens the first.
    void begin(time::Duration length, bool holds_reads);
    void lift();

    [[nodiscard]] bool holds(const Command& command) { return until_ && still_holds(command); }
    Task<void> await_turn(const Command& command);

    [[nodiscard]] time::Duration left();  // Zero if there is no pause.
    [[nodiscard]] bool holds_reads() const { return holds_reads_; }

private:
    bool still_holds(const Command& command);
    Task<Result<void>> await_lift();

    world::World& world_;
    world::Signal lifted_;
    std::optional<time::MonoTime> until_;
    bool holds_reads_ = false;
};

}  // namespace distkv::resp
