#include "service/session.h"

#include "world/deadline.h"

namespace distkv::service {

namespace {

Task<Result<void>> drain(world::Stream& stream) {
    constexpr std::size_t kReadBytes = std::size_t{16} << 10;
    CO_TRY(co_await stream.finish());
    while (!CO_TRY(co_await stream.read(kReadBytes)).empty()) {
    }
    co_return Result<void>();
}

}  // namespace

Task<void> send_away(World& world, world::Stream& stream) {
    constexpr Duration kLingerTimeout = std::chrono::seconds(2);
    static_cast<void>(co_await world::with_deadline(
        world.scheduler(), world.mono_now() + kLingerTimeout, drain(stream)));
}

Task<bool> hangs_up(world::Stream& stream, Bytes& early) {
    constexpr std::size_t kEarlyBytesMax = std::size_t{64} << 10;
    while (early.size() < kEarlyBytesMax) {
        const auto received = co_await stream.read(kEarlyBytesMax);
        if (!received || received->empty()) {
            co_return true;
        }
        early += *received;
    }
    co_return false;
}

}  // namespace distkv::service
