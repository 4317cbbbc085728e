#include "admin/status/ledger.h"

#include <numeric>

#include "directory/pins.h"

namespace distkv::admin {

namespace {

constexpr const char* kLedgerFile = "ledger";
constexpr std::size_t kLedgerBytesMax = std::size_t{64} << 20;

std::string way_of(peer::Service service) {
    switch (service) {
        case peer::Service::kPartitions:
            return "requests";
        case peer::Service::kChains:
            return "audit";
        case peer::Service::kComparisons:
            return "comparisons";
        case peer::Service::kCopies:
        case peer::Service::kDifferences:
            return "copies";
        case peer::Service::kRelays:
            return "relays";
        default:
            return "stream";
    }
}

KeyspaceId id_in(const LedgerLine& kept) {
    return from_json<KeyspaceId>(kept.keyspace).value_or(KeyspaceId());
}

// A damaged ledger begins anew, which its `since` shows. After any other error the file may be
// sound, and must not be replaced.
Task<Result<KeptLedger>> read_ledger(World& world, WallTime started) {
    const Result<Bytes> file = co_await world.disk().read_all(kLedgerFile, kLedgerBytesMax);
    if (!file && file.error().code != Errc::kNotFound && file.error().code != Errc::kCorrupt) {
        co_return std::unexpected(file.error());
    }
    const Result<KeptLedger> read = from_json<KeptLedger>(file.value_or(""));
    if (!read && (file || file.error().code == Errc::kCorrupt)) {
        world.log().warn("ledger_damaged", {{"why", file ? read.error() : file.error()}});
    }
    co_return read.value_or(KeptLedger{.since = time::to_string(started)});
}

}  // namespace

Task<Result<KeptLedger>> LedgerKeeper::whole_ledger() {
    if (!earlier_ledger_) {
        const KeptLedger read = CO_TRY(co_await read_ledger(parts_.world, started_));
        earlier_ledger_ = earlier_ledger_.value_or(read);  // Another task may have saved meanwhile.
    }
    const auto each = co_await reactors_.ask_all(
        [](LedgerKeeper& there) { return there.parts_.border.ledger(); });
    if (each.size() < parts_.world.reactor_count()) {
        co_return fail(Errc::kRetry, "an event loop thread does not answer");
    }
    const directory::State& state = parts_.copy.state();
    std::map<std::tuple<std::string, std::string, std::string>, LedgerLine> sums;
    for (const LedgerLine& line : earlier_ledger_->lines) {
        sums[{line.keyspace, line.way, line.region}] = line;
    }
    for (const auto& [way, more] : std::views::join(each)) {
        const auto& [id, service, to] = way;
        const std::tuple name(to_string(id), way_of(service), directory::list_of(state, {to}));
        LedgerLine& sum = sums[name];
        std::tie(sum.keyspace, sum.way, sum.region) = name;
        sum.calls += more.calls;
        sum.sent_bytes += more.sent_bytes;
        sum.received_bytes += more.received_bytes;
        sum.refused += more.refused;
    }
    KeptLedger whole{.since = earlier_ledger_->since};
    for (auto& [name, sum] : sums) {
        // After a start, the directory here may not have heard of a keyspace yet.
        if (state.find(id_in(sum)) != nullptr || id_in(sum) >= state.cluster().next_keyspace) {
            whole.lines.push_back(std::move(sum));
        }
    }
    co_return whole;
}

Task<Result<NodeLedger>> LedgerKeeper::node_ledger(KeyspaceId keyspace) {
    const auto concerns = [keyspace](const LedgerKeeper& there, KeyspaceId id) {
        const directory::Keyspace* const found = there.parts_.copy.state().find(id);
        return found != nullptr && (id == keyspace || found->source == keyspace);
    };
    const auto count_replicas = [concerns](LedgerKeeper& there) {
        return std::ranges::count_if(there.parts_.store.machines(), [&](const auto& at) {
            return concerns(there, at.second->now().state.keyspace);
        });
    };
    const auto replicas = co_await reactors_.ask_all(count_replicas);
    KeptLedger whole = CO_TRY(co_await whole_ledger());
    const directory::State& state = parts_.copy.state();
    const NodeId here = parts_.world.node();
    const directory::Member* const member = state.find(here);
    NodeLedger own{
        .node = here,
        .region = member == nullptr ? "" : directory::list_of(state, {member->region}),
        .inside = parts_.border.admits(here, keyspace),
        .replicas = static_cast<std::uint64_t>(std::reduce(replicas.begin(), replicas.end())),
        .since = whole.since};
    for (LedgerLine& line : whole.lines) {
        if (concerns(*this, id_in(line))) {
            line.keyspace = state.find(id_in(line))->name;
            own.lines.push_back(std::move(line));
        }
    }
    co_return own;
}

Task<Result<void>> LedgerKeeper::save_ledger() {
    Bytes text = to_json(CO_TRY(co_await whole_ledger())).line();
    if (text != saved_ledger_) {
        CO_TRY(co_await parts_.world.disk().replace(kLedgerFile, text));
    }
    saved_ledger_ = std::move(text);
    co_return Result<void>();
}

}  // namespace distkv::admin
