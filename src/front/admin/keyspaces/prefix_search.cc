#include "admin/keyspaces/prefix_search.h"

namespace distkv::admin {

Task<Result<bool>> has_key_with(World& world, coordinator::Coordinator& coordinator,
                                KeyspaceId keyspace, Bytes prefix) {
    const auto context = [&] {
        return model::Context{
            .keyspace = keyspace,
            .passes_closed = true,
            .budget = time::Budget::starting(world.mono_now(), time::kDefaultTimeout)};
    };
    // A partition answers only at this node's policy version. A scan waits for the intents that it
    // finds when it arrives, so it must not arrive before that.
    static_cast<void>(CO_TRY(co_await coordinator.count_keys(context())));
    const auto has_it = [&prefix](const model::ScannedKey& one) {
        return model::placing_name(one.key).starts_with(prefix);
    };
    for (std::optional next = model::ScanPlace(); next;) {
        const model::ScanPage page =
            CO_TRY(co_await coordinator.scan(context(), *next, model::kScanKeysMax, {}, true));
        if (std::ranges::any_of(page.keys, has_it)) {
            co_return true;
        }
        next = page.next;
    }
    co_return false;
}

}  // namespace distkv::admin
