#include "workloads/support/merged_keyspace.h"

#include "storage/key_load.h"

namespace distkv::workloads {

Task<bool> MergingApplication::enter(RespClient& client, std::uint64_t server,
                                     std::string_view greeting) {
    const std::array<std::vector<Words>, 3> ways{{
        {{"SELECT", kMergedKeyspace}},
        {{"SELECT", std::to_string(kMergedDatabase)}},
        {{"AUTH", kMergedUser, "any"}, {"SELECT", "0"}},
    }};
    std::vector<Words> requests = ways.at(server / bed_.layout.endpoints.size() % ways.size());
    requests.push_back(split(greeting));
    return connect(client, server, std::move(requests));
}

Task<Result<KeyStates>> all_keys_of(partition::Store& store, partition::GroupState state) {
    constexpr std::size_t kBytesAtOnce = std::size_t{256} << 10;
    storage::Engine& engine = store.engine();
    const storage::Range rows = storage::slots(state.space(), state.slots);
    const auto at = engine.snapshot();
    auto walk = CO_TRY(storage::VersionWalk::over(engine, rows, at.get(), nullptr));
    KeyStates keys;
    for (storage::WalkResult place = CO_TRY(walk.seek(rows.from));
         place != storage::WalkResult::kEnd;) {
        if (place == storage::WalkResult::kWouldBlock) {
            CO_TRY(co_await engine.prefetch_ranges({walk.missing()}, kBytesAtOnce, at.get()));
            place = CO_TRY(walk.resume());
            continue;
        }
        crdt::KeyState& key = keys[CO_TRY(walk.key()).name.key];
        if (place == storage::WalkResult::kAtCell) {
            key.put(CO_TRY(walk.cell()));
        } else {
            key.summary = CO_TRY(crdt::decode_summary(walk.raw_value()));
        }
        place = CO_TRY(walk.next());
    }
    co_return keys;
}

}  // namespace distkv::workloads
