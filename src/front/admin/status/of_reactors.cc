// Joins what the reactors of this node know into its answers to RegionWatch.
#include <numeric>

#include "admin/status/held_keys.h"
#include "admin/status/region_watch.h"

namespace distkv::admin {

Task<RegionReport> RegionWatch::node_report() {
    co_return joined(co_await reactors_.ask_all(std::mem_fn(&RegionWatch::own)));
}

Task<HotList> RegionWatch::node_heat(NodeId asker) {
    auto each =
        co_await reactors_.ask_all([=](RegionWatch& there) { return there.own_heat(asker); });
    HotList all;
    for (HotList& one : each) {
        std::ranges::move(one.partitions, std::back_inserter(all.partitions));
        std::ranges::move(one.keys, std::back_inserter(all.keys));
    }
    co_return all;
}

Task<TransactionList> RegionWatch::node_transactions(ListTransactions asked, NodeId asker) {
    const auto work = [=](RegionWatch& there) { return there.own_transactions(asked, asker); };
    co_return joined(co_await reactors_.ask_all(work), asked.limit);
}

std::vector<ParkedSaga> RegionWatch::own_parked(NodeId asker) const {
    constexpr std::size_t kListedMax = 100;
    std::vector<ParkedSaga> all;
    for (const auto& [name, why] : parts_.sagas.parked) {
        const directory::Keyspace* const keyspace = parts_.copy.state().find(name.first);
        if (keyspace != nullptr && all.size() < kListedMax) {
            all.push_back({keyspace->name, std::string(why)});
            if (parts_.border.admits(asker, name.first)) {
                show_bytes(name.second, all.back().id, all.back().id_base64);
            }
        }
    }
    return all;
}

Task<std::vector<ParkedSaga>> RegionWatch::node_parked(NodeId asker) {
    auto each =
        co_await reactors_.ask_all([=](RegionWatch& there) { return there.own_parked(asker); });
    std::vector<ParkedSaga> all;
    for (std::vector<ParkedSaga>& one : each) {
        std::ranges::move(one, std::back_inserter(all));
    }
    co_return all;
}

Task<Result<std::uint64_t>> RegionWatch::own_journal_bytes(KeyspaceId id) {
    std::vector<storage::Range> ranges;
    for (const auto& [group, machine] : parts_.store.machines()) {
        if (const partition::GroupState& state = machine->now().state; state.keyspace == id) {
            ranges.push_back(storage::journal_rows(machine->rows_id(state)));
        }
    }
    std::uint64_t bytes = 0;
    for (const storage::Range& range : ranges) {
        bytes += (co_await parts_.store.engine().disk_bytes(range)).value_or(0);
    }
    co_return bytes;
}

Task<std::uint64_t> RegionWatch::journal_bytes(KeyspaceId id) {
    const auto work = [id](RegionWatch& there) { return there.own_journal_bytes(id); };
    const std::vector<std::uint64_t> each = co_await reactors_.ask_all(work);
    co_return std::reduce(each.begin(), each.end());
}

// The asker's timeout ends the wait.
Task<void> RegionWatch::await_revision(std::uint64_t revision) {
    while (parts_.copy.state().revision() < revision) {
        co_await parts_.world.sleep_for(std::chrono::milliseconds(5));
    }
    co_await await_reactors();
}

// The question arrives behind the changes of the directory.
Task<void> RegionWatch::await_reactors() {
    const auto ask_all = [](RegionWatch& first) -> Task<Result<bool>> {
        co_return (co_await first.reactors_.ask_all([](RegionWatch&) { return true; })).front();
    };
    static_cast<void>(co_await reactors_.ask(world::kFirstReactor, ask_all));
}

}  // namespace distkv::admin
