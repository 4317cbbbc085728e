#include "admin/status/held_keys.h"

#include "wire/base64.h"
#include "wire/json.h"

namespace distkv::admin {

using partition::AttemptId;

namespace {

// These bound the answer of one node.
constexpr std::uint64_t kPartsToldMax = 1000;
constexpr std::size_t kKeyBytesToldMax = std::size_t{256} << 10;
constexpr std::size_t kKeysListedMax = 4;    // Of one part, in a list.
constexpr std::size_t kKeysShownMax = 1000;  // The same, if one attempt is asked for.

// What one attempt has at one partition.
struct Holding {
    AttemptId attempt;
    GroupId group;
    TransactionState state = {};
    std::map<ByteView, std::uint64_t> keys;  // Each with the number of its waiters.
    std::uint64_t waiters = 0;
    std::optional<AttemptId> waits_for;
};

std::map<AttemptId, Holding> holdings_in(const partition::Locks& locks,
                                         const partition::Transactions& logged) {
    std::map<AttemptId, Holding> all;
    for (const auto& [attempt, holder] : locks.holders()) {
        Holding& holding = all[attempt];
        for (const Bytes& key : holder.keys) {
            holding.keys.emplace(key, 0);
        }
    }
    for (const auto& [attempt, intent] : logged.intents()) {
        all[attempt].state = TransactionState::kPrepared;
        for (const partition::WrittenKeys::Key& key : intent.keys.all) {
            all[attempt].keys.emplace(key.name, 0);
        }
    }
    for (const auto& [attempt, decision] : logged.decisions()) {
        all[attempt].state = TransactionState::kDecided;
    }
    return all;
}

// The table of waits identifies a waiter only by its age. A waiting attempt is found by looking for
// a holder of locks that has the same age.
void count_waiters(const partition::KeyWaits& waits, GroupId group, const partition::Locks& locks,
                   std::map<AttemptId, Holding>& all) {
    std::map<ByteView, AttemptId> by_key;
    for (const auto& [attempt, holding] : all) {
        for (const ByteView key : std::views::keys(holding.keys)) {
            by_key[key] = attempt;
        }
    }
    std::map<Hlc, AttemptId> by_age;
    for (const auto& [attempt, holder] : locks.holders()) {
        by_age[holder.age] = attempt;
    }
    for (auto each = waits.all().lower_bound({group, Bytes(), Hlc{}});
         each != waits.all().end() && std::get<GroupId>(each->first) == group; ++each) {
        const auto holder = by_key.find(std::get<Bytes>(each->first));
        if (holder == by_key.end()) {
            continue;
        }
        Holding& holding = all.at(holder->second);
        ++holding.keys.at(holder->first);
        ++holding.waiters;
        if (const auto waiter = by_age.find(std::get<Hlc>(each->first)); waiter != by_age.end()) {
            all.at(waiter->second).waits_for = holder->second;
        }
    }
}

std::vector<HeldKey> keys_to_tell(const Holding& holding, std::size_t count_max,
                                  std::size_t& bytes_left) {
    using Key = std::pair<ByteView, std::uint64_t>;
    std::vector<Key> keys(holding.keys.begin(), holding.keys.end());
    std::ranges::sort(keys, {},
                      [](const Key& one) { return std::pair(UINT64_MAX - one.second, one.first); });
    std::vector<HeldKey> told;
    for (const auto& [key, waiters] : keys) {
        if (const std::size_t bytes = sizeof(HeldKey) + key.size();
            told.size() < count_max && bytes <= bytes_left) {
            bytes_left -= bytes;
            HeldKey& held = told.emplace_back(HeldKey{.waiters = waiters});
            show_bytes(key, held.key, held.key_base64);
        }
    }
    return told;
}

}  // namespace

std::string id_text(const model::ProposalId& id) {
    return fmt::format("{}-{}-{}", id.coordinator, id.incarnation, id.sequence);
}

void show_bytes(ByteView bytes, std::optional<std::string>& text,
                std::optional<std::string>& base64) {
    if (wire::is_text(bytes)) {
        text = bytes;
    } else {
        base64 = wire::to_base64(bytes);
    }
}

const partition::Locks* locks_of_home(partition::LocalReplicas& replicas, GroupId group) {
    if (!replicas.store().find(group)->now().state.is_home()) {
        return nullptr;
    }
    const Result<partition::Leading*> leading = replicas.lead_now(group);
    return leading ? &(*leading)->locks : nullptr;
}

TransactionList transactions_at(partition::LocalReplicas& replicas, const directory::State& state,
                                const ListTransactions& asked) {
    partition::Store& store = replicas.store();
    const auto keyspace_of = [&](GroupId group) {
        const directory::Keyspace* const found =
            state.find(store.find(group)->now().state.keyspace);
        return found == nullptr ? std::string() : found->name;
    };
    std::vector<Holding> all;
    for (const auto& [group, machine] : store.machines()) {
        const partition::Locks* const locks = locks_of_home(replicas, group);
        if (locks == nullptr || (asked.keyspace && *asked.keyspace != keyspace_of(group))) {
            continue;
        }
        std::map<AttemptId, Holding> here = holdings_in(*locks, machine->now().transactions);
        count_waiters(store.key_waits(), group, *locks, here);
        for (auto& [attempt, holding] : here) {
            holding.attempt = attempt;
            holding.group = group;
            if (!asked.attempt || *asked.attempt == id_text(attempt)) {
                all.push_back(std::move(holding));
            }
        }
    }
    // Decisions come last, because a busy partition has thousands that only wait to be removed.
    std::ranges::sort(all, {}, [](const Holding& one) {
        return std::tuple(UINT64_MAX - one.waiters, one.state == TransactionState::kDecided,
                          one.attempt.sequence, one.attempt, one.group);
    });
    TransactionList list{.truncated = all.size() > kPartsToldMax};
    const std::uint64_t now_us = Hlc::at(replicas.clock().stamping_wall()).micros();
    std::size_t bytes_left = kKeyBytesToldMax;
    for (const Holding& one : all | std::views::take(kPartsToldMax)) {
        const TransactionPart part{
            .partition = one.group,
            .leader = replicas.world().node(),
            .state = one.state,
            .key_count = one.keys.size(),
            .keys = keys_to_tell(one, asked.attempt ? kKeysShownMax : kKeysListedMax, bytes_left),
            .waits_for = one.waits_for.transform(id_text)};
        const std::uint64_t began_us = std::min(Hlc{one.attempt.sequence}.micros(), now_us);
        list.transactions.push_back({.attempt = id_text(one.attempt),
                                     .driver = one.attempt.node(),
                                     .keyspace = keyspace_of(one.group),
                                     .age_ms = (now_us - began_us) / 1000,
                                     .state = one.state,
                                     .waiters = one.waiters,
                                     .partitions = {part}});
    }
    return list;
}

TransactionList joined(std::vector<TransactionList> lists, std::uint64_t limit) {
    TransactionList all;
    std::map<std::string, std::size_t> places;
    for (TransactionList& list : lists) {
        all.truncated = all.truncated || list.truncated;
        std::ranges::copy(list.unanswered, std::back_inserter(all.unanswered));
        for (TransactionInfo& one : list.transactions) {
            const auto [place, is_new] = places.try_emplace(one.attempt, all.transactions.size());
            if (is_new) {
                all.transactions.push_back(std::move(one));
                continue;
            }
            TransactionInfo& whole = all.transactions[place->second];
            whole.state = std::max(whole.state, one.state);
            whole.waiters += one.waiters;
            std::ranges::move(one.partitions, std::back_inserter(whole.partitions));
        }
    }
    std::ranges::sort(all.transactions, std::greater(), [](const TransactionInfo& one) {
        const bool is_busy = one.state != TransactionState::kDecided || one.partitions.size() > 1;
        return std::tuple(one.waiters, is_busy, one.age_ms, ByteView(one.attempt));
    });
    if (all.transactions.size() > limit) {
        all.transactions.resize(limit);
        all.truncated = true;
    }
    return all;
}

}  // namespace distkv::admin
