// Step 1 of a transaction, at an owner: locks keys, and reads the cells that the driver asks for.

#include "commands/workspace.h"
#include "crdt/liveness.h"
#include "model/slot.h"
#include "partition/read/past_keys.h"
#include "partition/replica/evaluation.h"
#include "partition/replica/route.h"
#include "partition/state/spans.h"
#include "partition/txn/participant.h"

namespace distkv::partition {

using crdt::KeyState;

namespace {

// A reply takes no further cells beyond this size. The first ones may be larger.
constexpr std::size_t kFetchedBytesMax = std::size_t{4} << 20;
constexpr std::size_t kFetchedCellBytes = 64;  // Beside its element and its value.
constexpr std::uint64_t kWholeBytesOfElement = 256;

// Reads keys of the store, and puts all that it is asked for into a reply.
class Recorder final : public commands::Source {
public:
    Recorder(commands::Source& store, const WantedKeys& wanted, Fetched& fetched)
        : store_(store), wanted_(wanted), fetched_(fetched) {}

    // A trial (Wanted::trials) may touch keys that the call has not locked. Those appear to be
    // missing.
    Result<void> core(model::KeyName& name, KeyState& into) override {
        const auto wanted = wanted_.find(name.key);
        if (wanted == wanted_.end()) {
            return {};
        }
        TRY(store_.core(name, into));
        if (FetchedKey& key = fetched_.keys[name.key]; !wanted->second.has_core && !key.core) {
            TRY(count(name.key, into));
            key.core = into;
        }
        return {};
    }

    Result<void> element(const model::KeyName& name, crdt::Tag tag, ByteView element,
                         KeyState& into) override {
        TRY(store_.element(name, tag, element, into));
        auto& elements = fetched_.keys[name.key].elements;
        if (ElementName named{tag, element}; !elements.contains(named)) {
            TRY(count(element, into));
            elements.emplace(std::move(named), into);
        }
        return {};
    }

    lua::Interpreter& interpreter() override { return store_.interpreter(); }
    Result<void> spend(std::uint64_t work) override { return work_.spend(work); }
    void limit_work(std::uint64_t most) { work_ = {.most = most}; }

    [[nodiscard]] bool is_full() const { return is_full_; }

private:
    Result<void> count(ByteView name, const KeyState& cells) {
        std::size_t bytes = kFetchedCellBytes + name.size();
        for (const auto& [field, cell] : cells.all()) {
            bytes += kFetchedCellBytes + field.element.size() + cell.value.size();
        }
        is_full_ = is_full_ || (bytes_ > 0 && bytes_ + bytes > kFetchedBytesMax);
        bytes_ += bytes;
        return is_full_ ? fail(Errc::kRetry, "the reply is full") : Result<void>();
    }

    commands::Source& store_;
    const WantedKeys& wanted_;
    Fetched& fetched_;
    std::size_t bytes_ = 0;
    bool is_full_ = false;
    commands::Allowance work_;
};

// What was asked for by name comes first, so each reply brings the driver further.
Result<void> record_named(const WantedKeys& all, Recorder& recorder) {
    commands::Workspace keys(recorder);
    for (const auto& [name, wanted] : all) {
        const Result<commands::OpenKey*> key = keys.open(name);
        for (auto each = wanted.elements.begin(); key && each != wanted.elements.end(); ++each) {
            static_cast<void>(keys.part(**key, each->first, each->second));
        }
        if (recorder.is_full()) {
            return {};
        }
    }
    return keys.check_unspoiled();
}

// Adds what the driver is likely to need next. Errors do not matter: it would ask again.
void record_likely(const WantedKeys& all, Recorder& recorder, Fetched& fetched) {
    // The floor may be that of an earlier fetch, and so below the cells of a key locked later.
    const Hlc above = std::max(fetched.floor, fetched.seen.newest());
    for (const auto& [name, wanted] : all) {
        if (recorder.is_full()) {
            return;
        }
        if (const auto& core = fetched.keys[name].core; core && core->summary.written.empty()) {
            continue;  // It has no elements.
        }
        commands::Workspace keys(recorder);
        keys.begin(fetched.now, {Hlc{above.word + 1}, fetched.origin}, fetched.seen);
        const bool is_whole =
            keys.load_whole(name, wanted.whole_up_to, wanted.whole_up_to * kWholeBytesOfElement)
                .value_or(false);
        fetched.keys[name].is_whole = is_whole;
        // A snapshot cannot become a large request, so it needs all that a trial finds.
        recorder.limit_work(fetched.hold == Hold() ? UINT64_MAX : commands::kWorkAtOnce);
        for (auto op = wanted.trials.begin(); !is_whole && op != wanted.trials.end(); ++op) {
            static_cast<void>(keys.run(*op));
        }
        recorder.limit_work(UINT64_MAX);
    }
}

// Fills `fetched.keys`; its other members must be set. If the source misses rows, the result counts
// for nothing.
Result<void> record(const WantedKeys& wanted, commands::Source& source, Fetched& fetched) {
    fetched.keys.clear();
    Recorder recorder(source, wanted, fetched);
    TRY(record_named(wanted, recorder));
    record_likely(wanted, recorder, fetched);
    return {};
}

// A key without a core was fetched before, and has been locked since.
Hlc last_change_in(const Fetched& fetched, const LastWrites& removed) {
    Hlc last;
    for (const auto& [name, key] : fetched.keys) {
        if (key.core) {
            last = std::max({last, crdt::last_written(*key.core), removed.last_written(name)});
        }
    }
    return last;
}

}  // namespace

// Keeps the locks that it gets while it waits for others, so the oldest attempt gets all.
std::optional<TryResult> Participant::lock_all(const Home& home, Locks::Holder& holder,
                                               const Fetch& fetch) {
    Locks& locks = home.leading.locks;
    std::optional<TryResult> waits;
    for (const auto& [key, wanted] : fetch.keys) {
        const std::span<const AttemptId> holders = locks.holders_of(key);
        if (std::ranges::count(holders, holder.attempt) > 0) {
            continue;
        }
        if (!holder.is_shared || locks.writer_of(key) != nullptr) {
            for (const AttemptId& other : std::vector(holders.begin(), holders.end())) {
                if (locks.find(other)->yields_to(holder)) {
                    world_.mark(world::Mark::kLockTaken);
                    replicas_.unlock(home.id, home.leading, other);
                }
            }
        }
        const auto other = holder.is_shared
                               ? replicas_.writer_of(home.id, home.leading, home.record(), key)
                               : replicas_.holder_of(home.id, home.leading, home.record(), key);
        if (!other) {
            locks.lock(holder, key);
        } else if (!waits) {
            waits = TryResult{AwaitLock{key, *other, holder.age}};
        }
    }
    CHECK(waits || holder.keys.size() >= fetch.keys.size(), "an attempt reads only locked keys");
    return waits;
}

Result<TryResult> Participant::try_step(const Home& home, const TxnCall& call, const Fetch& fetch,
                                        TxnReply& reply) {
    const GroupState& state = home.record().state;
    for (const auto& [key, wanted] : fetch.keys) {
        TRY(check_slot(state, model::slot_of(key)));
        TRY(check_prefix(state, key));
    }
    if (fetch.keys.empty()) {
        // The driver wants to know that this owner answers, or to keep its locks.
        if (Locks::Holder* const holder = home.holder(call.attempt, fetch.hold)) {
            holder->lapses_at = world_.mono_now() + kLockLapse;
        }
        return TryResult{Answered{}};
    }
    // After a wait, the call must still have the locks that it took before.
    Fetched& fetched = reply.fetched;
    const Hold known = fetch.hold != Hold() ? fetch.hold : fetched.hold;
    Locks& locks = home.leading.locks;
    Locks::Holder* holder =
        known != Hold() ? home.holder(call.attempt, known) : locks.find(call.attempt);
    if (holder == nullptr ? known != Hold() : holder->is_firm) {
        reply.status = TxnReply::Status::kLost;
        return TryResult{Answered{}};
    }
    if (holder == nullptr && world_.mono_now() < locks.barred_until) {
        return TryResult{AwaitLock{.key = fetch.keys.begin()->first, .age = fetch.age}};
    }
    if (const auto clear = home.leading.writes.pending_clear(home.record().mark.at.index)) {
        return home.await(*clear);
    }
    if (holder == nullptr) {
        holder = &locks.add(call.attempt, fetch.age);
        holder->is_shared = fetch.is_shared;
    }
    holder->lapses_at = world_.mono_now() + kLockLapse;
    fetched.hold = {home.leading.tenure.term, home.leading.tenure.epoch, holder->number};
    if (auto waits = lock_all(home, *holder, fetch)) {
        return *std::move(waits);
    }
    bool has_new_keys = false;
    for (const auto& [key, wanted] : fetch.keys) {
        has_new_keys = has_new_keys || !wanted.has_core;
        if (store_.pool().is_pending({state.space(), model::slot_of(key), key})) {
            return home.await(home.leading.proposals.last_index());
        }
    }
    // Without new keys the floor stays, and with it the stamps of the next run. The holder keeps
    // the first one: this call may be a late copy, whose reply the driver never takes.
    fetched.floor =
        has_new_keys ? proposer_.floor_for_locks(home.leading, home.here) : holder->floor;
    holder->floor = holder->floor == Hlc{} ? fetched.floor : holder->floor;
    fetched.now = replicas_.expiry_time(home.leading);
    fetched.seen = home.record().seen;
    fetched.origin = state.origin;
    Evaluation store(store_, state);
    const Result<void> recorded = record(fetch.keys, store.workspace().source(), fetched);
    if (!store.is_complete()) {
        return store.needs();
    }
    TRY(recorded);
    reply.at = last_change_in(fetched, home.leading.writes.removed());
    for (auto& [name, key] : fetched.keys) {
        key.last_gone = home.leading.writes.gone().last_written(name);
        if (state.limit.is_set() && key.core && !key.core->empty()) {
            replicas_.note_read(home.leading, home.record(), name);
        }
    }
    home.leading.requests += fetch.hold == Hold() ? 1 : 0;
    return TryResult{Answered{}};
}

std::optional<crdt::KeyState> Participant::peek(GroupId id, const AttemptId& attempt,
                                                const Hold& hold, model::KeyName name,
                                                const ElementName& element) {
    const Result<LocalReplica> here = replicas_.here(id);
    Leading* const leading = here ? replicas_.lead(id, *here).value_or(nullptr) : nullptr;
    if (leading == nullptr || Home{id, *here, *leading}.holder(attempt, hold) == nullptr) {
        return std::nullopt;
    }
    name.space = here->machine.now().state.space();
    const auto& [tag, bytes] = element;
    if (crdt::KeyState cells; store_.pool().find(storage::PartName::of(name, tag, bytes),
                                                 storage::BufferPool::Which::kApplied,
                                                 cells) != storage::BufferPool::Found::kNothing) {
        return cells;
    }
    // It is not kept: one large request would push all else out of the pool.
    return storage::load_element(store_.engine(), name, tag, bytes).value_or(storage::Load()).state;
}

// The clock that chose the moment may be ahead of this one. Then the moment is yet to come.
Task<Result<void>> Participant::close_past(GroupId id, Hlc as_of) {
    constexpr Duration kEarlyMax = std::chrono::milliseconds(250);
    const Duration early =
        as_of.physical() - end_of_tick(Hlc::at(clock_.stamping_wall())).physical();
    if (early > Duration::zero() && early < kEarlyMax) {
        co_await world_.sleep_for(early);
    }
    const Result<Hlc> closed = co_await reads_.close_past(id, as_of);
    if (closed) {
        co_return Result<void>();
    }
    const auto& [code, detail] = closed.error();
    co_return fail(code == Errc::kInvalid ? Errc::kRetry : code, detail);
}

Result<TryResult> Participant::try_step(const Home& home, const TxnCall& /*call*/,
                                        const FetchPast& fetch, TxnReply& reply) {
    Hlc shown = fetch.as_of;
    for (const auto& [key, wanted] : fetch.keys) {
        TRY(check_slot(home.record().state, model::slot_of(key)));
        TRY(check_prefix(home.record().state, key));
        if (auto waits = reads_.find_lock_as_of(home.id, home.record(), key, fetch.as_of)) {
            return *std::move(waits);
        }
        shown = std::max(shown, home.here.machine.last_transacted(key));
    }
    if (const Hlc moment = home.record().spans.moment_for(fetch.as_of);
        moment > fetch.as_of.end_of_micro()) {
        reply = {.status = TxnReply::Status::kLost, .at = moment};
        return TryResult{Answered{}};
    }
    PastKeys past(store_, home.here.machine, home.leading.writes.removed(), fetch.as_of);
    reply.fetched = {.floor = fetch.as_of,
                     .now = fetch.as_of,
                     .seen = past.seen(),
                     .origin = home.record().state.origin};
    const Result<void> recorded = record(fetch.keys, past, reply.fetched);
    if (!past.is_complete()) {
        return past.needs();
    }
    if (!recorded && recorded.error().code == Errc::kInvalid &&
        !home.here.machine.check_past(fetch.as_of)) {
        return model::conflict(
            "it is too old: a key has changed since it began, and the earlier value is gone. The "
            "keyspace's setting 'history' keeps values for longer");
    }
    TRY(recorded);
    ++home.leading.requests;
    return home.rest_on(shown);
}

}  // namespace distkv::partition
