#include "service/session.h"

#include "world/deadline.h"

namespace distkv::service {

using base::Result;
using world::Task;

namespace {

Task<Result<void>> drain(world::Stream& stream) {
    constexpr std::size_t kReadBytes = std::size_t{16} << 10;
    CO_TRY(co_await stream.finish());
    while (!CO_TRY(co_await stream.read(kReadBytes)).empty()) {
    }
    co_return Result<void>();
}

}  // namespace

Task<void> send_away(world::World& world, world::Stream& stream) {
    constexpr time::Duration kLingerTimeout = std::chrono::seconds(2);
    static_cast<void>(co_await world::with_deadline(
        world.scheduler(), world.mono_now() + kLingerTimeout, drain(stream)));
}

}  // namespace distkv::service
