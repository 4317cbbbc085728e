#include "world/switchboard.h"

namespace distkv::world {

namespace {

// After this many frames the switchboard yields to other tasks, even if more have arrived.
constexpr int kFramesAtOnce = 64;

}  // namespace

void Switchboard::connect(FrameFormat format, Actor actor) {
    Actor& place = actors_.at(static_cast<std::size_t>(format));
    CHECK(!place);
    place = std::move(actor);
}

Task<void> Switchboard::run() {
    for (int n = 1;; ++n) {
        hand_over(co_await world_.network().receive());
        if (n % kFramesAtOnce == 0) {
            co_await world_.yield();
        }
    }
}

void Switchboard::hand_over(const Frame& frame) {
    const std::size_t format =
        frame.payload.empty() ? 0 : static_cast<std::uint8_t>(frame.payload.front());
    if (is_deaf_ && frame.from.node != world_.node() &&
        format != static_cast<std::size_t>(FrameFormat::kUsers)) {
        return;
    }
    if (format >= actors_.size() || !actors_[format]) {
        ++refused_;
        world_.mark(Mark::kFrameMalformed);
        return;
    }
    actors_[format](frame);
}

}  // namespace distkv::world
