#include "node/announcement.h"

namespace distkv::node {

namespace {

constexpr Duration kLookEvery = 100ms;

// Shorter waits are not logged; long ones are logged again now and then.
constexpr Duration kWorthTelling = 3s;
constexpr Duration kAnnounceAgainAfter = 30s;

}  // namespace

Task<void> announce(World& world, std::function<std::string()> waits_for, directory::Endpoints at) {
    MonoTime tell_at = world.mono_now() + kWorthTelling;
    for (std::string why = waits_for(); !why.empty(); why = waits_for()) {
        const MonoTime now = world.mono_now();
        if (now >= tell_at) {
            world.log().warn("not_ready", {{"waits_for", why}});
            tell_at = now + kAnnounceAgainAfter;
        }
        co_await world.sleep_aligned(kLookEvery);
    }
    world.log().info("ready", {{"node", world.node()}, {"redis", at.resp}, {"http", at.http}});
}

}  // namespace distkv::node
