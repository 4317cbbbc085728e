// Removes expired keys and fields, at the leader. They are invisible already, so there is no
// hurry; but they take space, and are still counted.

#include "partition/upkeep/upkeep.h"
#include "storage/scan.h"

namespace distkv::partition {

namespace {

constexpr Duration kReapEvery = 1s;
constexpr storage::PageLimit kReapPage{.items = 200, .looked_at = 400};
constexpr std::size_t kReapedAtOnce = 100;  // Keys per entry.

// The pause between two walks through a partition is this many times as long as a walk.
constexpr std::int64_t kRestFactor = 20;
// A page that has taken longer has waited, as for a disk that hung. That was no work to rest from.
constexpr Duration kWorkOfAPageMax = 50ms;

std::uint64_t millis_of(Hlc now) {
    return now.micros() / 1000;
}

}  // namespace

Task<void> Upkeep::reap() {
    for (;;) {
        co_await world_.sleep_for(kReapEvery);
        for (const GroupId group : host_.groups()) {
            const bool is_done = (co_await reap(group)).has_value();
            if (Leading* const leading = replicas_.last_led(group);
                leading != nullptr && !is_done) {
                leading->reaping.next_expiry_ms_ = 0;  // The next walk finds it again.
            }
            co_await shrink(group);
        }
    }
}

Task<Result<void>> Upkeep::reap(GroupId id) {
    Leading* leading = CO_TRY(replicas_.lead_now(id));
    const GroupState state = store_.find(id)->now().state;
    const std::uint64_t term = leading->tenure.term;
    const auto reaped_until = [&] {
        return state.access != model::Access::kReadWrite
                   ? Hlc{}  // The source of an import may still lift an expiry.
                   : std::min(replicas_.expiry_time(*leading),
                              leading->active.news.closed_by_all(state));
    };
    // A group remembers the time that it was asked for, so an idle one must not see a wrong clock.
    const auto has_expiries = [&] { return store_.find(id)->now().counts.expiring > 0; };
    if (!state.is_decided() || !state.is_home() || world_.mono_now() < leading->reaping.again_ ||
        leading->reaping.next_expiry_ms_ > (has_expiries() ? millis_of(reaped_until()) : 0)) {
        co_return Result<void>();
    }
    // From now on, each write with an expiry lowers this. The walk must see all earlier writes.
    leading->reaping.next_expiry_ms_ = UINT64_MAX;
    if (const std::uint64_t last = leading->proposals.last_index();
        last > store_.find(id)->now().mark.at.index) {
        static_cast<void>(co_await host_.outcome(id, {last, term}));
        static_cast<void>(CO_TRY(replicas_.lead_now(id)));
    }
    if (!has_expiries()) {
        co_return Result<void>();
    }
    std::uint64_t next_expiry_ms = UINT64_MAX;
    storage::Range rows = storage::slots(state.space(), state.slots);
    Duration worked{};
    for (bool ended = false; !ended;) {
        const MonoTime began = world_.mono_now();
        leading = CO_TRY(replicas_.lead_now(id));
        const Hlc until = reaped_until();
        auto found = CO_TRY(storage::scan_keys(store_.engine(), rows, until, kReapPage, nullptr));
        std::vector<Bytes> gone;
        for (storage::ScannedKey& key : found.items) {
            const bool is_due =
                key.expired || key.has_debris || key.fields.first_ms <= millis_of(until);
            if (is_due && replicas_.holder_of(id, *leading, store_.find(id)->now(), key.name.key)) {
                next_expiry_ms = 0;
            } else if (is_due) {
                gone.push_back(std::move(key.name.key));
            }
            if (!key.expired) {
                next_expiry_ms = std::min(
                    {next_expiry_ms, key.expires_ms.value_or(UINT64_MAX), key.fields.first_ms});
            }
        }
        // Where keys are due, the reaper must keep up with the writers.
        const world::Share share = gone.empty() ? world::Share::kTenth : world::Share::kHalf;
        CO_TRY(co_await remove_keys(id, state, std::move(gone)));
        if (!found.missing.from.empty()) {
            CO_TRY(co_await store_.load_rows({std::move(found.missing)}));
        }
        worked += std::min(kWorkOfAPageMax, world_.mono_now() - began);
        co_await world_.pace(share);
        ended = !found.next;
        rows.from = std::move(found.next).value_or(Bytes());
    }
    leading = CO_TRY(replicas_.lead_now(id));
    if (leading->tenure.term == term) {
        leading->reaping.note_expiry(next_expiry_ms);
        leading->reaping.again_ = world_.mono_now() + kRestFactor * worked;
    }
    co_return Result<void>();
}

Task<Result<void>> Upkeep::remove_keys(GroupId id, GroupState state, std::vector<Bytes> keys) {
    std::vector<model::Op> ops;
    ops.reserve(keys.size());
    for (Bytes& key : keys) {
        ops.push_back({.key = std::move(key), .action = model::Reap{}});
    }
    return reap_each(id, std::move(state), std::move(ops));
}

Task<Result<void>> Upkeep::reap_each(GroupId id, GroupState state, std::vector<model::Op> ops) {
    std::size_t at_once = kReapedAtOnce;
    while (!ops.empty()) {
        model::Request request{.context = {.keyspace = state.keyspace},
                               .policy_version = state.policy_version,
                               .watched = {},
                               .ops = {},
                               .clears = {}};
        for (; !ops.empty() && request.ops.size() < at_once; ops.pop_back()) {
            request.ops.push_back(std::move(ops.back()));
        }
        CHECK(!request.ops.empty());
        co_await world_.pace(world::Share::kHalf);
        const Result<model::Reply> reply = co_await write_for_upkeep(id, request);
        // Collections with long members may be too much for one entry together.
        if (!reply && (reply.error().code != Errc::kInvalid || std::exchange(at_once, 1) == 1)) {
            co_return std::unexpected(reply.error());
        }
        CHECK(!reply || reply->answers.size() == request.ops.size());
        for (std::size_t i = 0; i < request.ops.size(); ++i) {
            if (!reply || std::get<std::int64_t>(reply->answers[i].answer) == model::Reap::kMore) {
                ops.push_back(std::move(request.ops[i]));
            }
        }
    }
    co_return Result<void>();
}

// No client hears of this write, so it does not wait for the standbys.
Task<Result<model::Reply>> Upkeep::write_for_upkeep(GroupId id, const model::Request& request) {
    CHECK(request.id.sequence == 0, "with an id, a failover would list it as an orphan");
    const model::Context context{.write_level = model::WriteLevel::kQuorum};
    co_return co_await writes_.submit(id, request, &context);
}

// A limit may be lowered while no client writes. A request without operations only makes room.
Task<void> Upkeep::shrink(GroupId id) {
    const StoreMachine* const machine = store_.find(id);
    if (machine == nullptr) {
        co_return;
    }
    const Record& record = machine->now();
    if (record.state.limit.is_set() && record.counts.size() > record.state.limit.bytes) {
        const model::Request request{.context = {.keyspace = record.state.keyspace},
                                     .policy_version = record.state.policy_version};
        static_cast<void>(co_await write_for_upkeep(id, request));
    }
}

}  // namespace distkv::partition
