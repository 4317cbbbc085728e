#include "world/network.h"

#include "world/world.h"

namespace distkv::world {

std::string to_string(const Address& address) {
    return fmt::format("{}.{}", address.node, to_string(address.reactor));
}

void FrameQueue::grow() {
    constexpr std::size_t kSlotsMin = 16;
    std::vector<Frame> larger(std::max(kSlotsMin, 2 * slots_.size()));
    for (std::size_t i = 0; i < size_; ++i) {
        larger[i] = std::move(slots_[(first_ + i) & (slots_.size() - 1)]);
    }
    slots_ = std::move(larger);
    first_ = 0;
}

void Inbox::expect_no_other_receiver() const {
    CHECK(receiver_.empty(), "two tasks receive from one network");
}

Result<void> Network::send_within(World& here, base::ReactorId to, Bytes payload) {
    auto deliver = [frame = Frame{here.address(), std::move(payload)}](World& there) mutable {
        if (Inbox& inbox = there.network().inbox_; inbox.has_room()) {
            inbox.push(std::move(frame));
        }
    };
    if (to.value >= here.reactor_count() || !here.reactors().post(to, std::move(deliver))) {
        return fail(Errc::kRetry, "reactor " + to_string(to) + " takes no frames");
    }
    return {};
}

}  // namespace distkv::world
