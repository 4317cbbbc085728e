// Step 1 of a transaction, at an owner: locks keys, and reads the cells that the driver asks for.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/limits.h"
#include "model/slot.h"
#include "partition/route.h"
#include "partition/txn/participant.h"
#include "partition/write/evaluation.h"

namespace distkv::partition {

using base::Result;
using crdt::KeyState;

namespace {

// A reply takes no further cells beyond this size. The first ones may be larger.
constexpr std::size_t kFetchedBytesMax = std::size_t{4} << 20;
constexpr std::size_t kFetchedCellBytes = 64;  // Beside its element and its value.
constexpr std::uint64_t kWholeBytesOfElement = 256;

// Reads keys of the store, and puts all that it is asked for into a reply.
class Recorder final : public commands::Source {
public:
    Recorder(commands::Source& store, const Fetch& fetch, Fetched& fetched)
        : store_(store), fetch_(fetch), fetched_(fetched) {}

    // A trial takes the keys that it does not hold for missing.
    Result<KeyState> core(model::KeyName& name) override {
        const auto wanted = fetch_.keys.find(name.key);
        if (wanted == fetch_.keys.end()) {
            return KeyState();
        }
        KeyState core = TRY(store_.core(name));
        if (FetchedKey& key = fetched_.keys[name.key]; !wanted->second.has_core && !key.core) {
            TRY(count(name.key, core));
            key.core = core;
        }
        return core;
    }

    Result<KeyState> element(const model::KeyName& name, crdt::Tag tag,
                             base::ByteView element) override {
        KeyState cells = TRY(store_.element(name, tag, element));
        auto& elements = fetched_.keys[name.key].elements;
        if (ElementName named{tag, element}; !elements.contains(named)) {
            TRY(count(element, cells));
            elements.emplace(std::move(named), cells);
        }
        return cells;
    }

    lua::Interpreter& interpreter() override { return store_.interpreter(); }
    [[nodiscard]] bool is_full() const { return is_full_; }

private:
    Result<void> count(base::ByteView name, const KeyState& cells) {
        std::size_t bytes = kFetchedCellBytes + name.size();
        for (const auto& [field, cell] : cells.all()) {
            bytes += kFetchedCellBytes + field.element.size() + cell.value.size();
        }
        is_full_ = is_full_ || (bytes_ > 0 && bytes_ + bytes > kFetchedBytesMax);
        bytes_ += bytes;
        return is_full_ ? base::fail(base::Errc::kRetry, "the reply is full") : Result<void>();
    }

    commands::Source& store_;
    const Fetch& fetch_;
    Fetched& fetched_;
    std::size_t bytes_ = 0;
    bool is_full_ = false;
};

// What was asked for by name comes first, so each reply brings the driver further.
Result<void> record_named(const Fetch& fetch, Recorder& recorder) {
    commands::Workspace keys(recorder);
    for (const auto& [name, wanted] : fetch.keys) {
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
void record_likely(const Fetch& fetch, const model::Origin& origin, Recorder& recorder,
                   Fetched& fetched) {
    for (const auto& [name, wanted] : fetch.keys) {
        if (recorder.is_full()) {
            return;
        }
        if (const auto& core = fetched.keys[name].core; core && core->summary.written.empty()) {
            continue;  // It has no elements.
        }
        commands::Workspace keys(recorder);
        keys.begin(fetched.now, {time::Hlc{fetched.floor.word + 1}, origin}, fetched.seen);
        const bool is_whole =
            keys.load_whole(name, wanted.whole_up_to, wanted.whole_up_to * kWholeBytesOfElement)
                .value_or(false);
        fetched.keys[name].is_whole = is_whole;
        for (auto op = wanted.trials.begin(); !is_whole && op != wanted.trials.end(); ++op) {
            static_cast<void>(keys.run(*op));
        }
    }
}

}  // namespace

// Keeps the locks that it gets while it waits for others, so the oldest attempt gets all.
std::optional<Attempt> Participant::lock_all(const Home& home, Locks::Holder& holder,
                                             const Fetch& fetch) {
    Locks& locks = home.leading.locks;
    std::optional<Attempt> waits;
    for (const auto& [key, wanted] : fetch.keys) {
        if (const Locks::Holder* const other = locks.holder_of(key);
            other != nullptr && other != &holder && other->yields_to(holder)) {
            world_.mark(world::Mark::kLockTaken);
            replicas_.unlock(home.id, home.leading, other->attempt);
        }
        if (locks.holder_of(key) == &holder) {
            continue;
        }
        const auto other = replicas_.holder_of(home.id, home.leading, home.record(), key);
        if (!other) {
            locks.lock(holder, key);
        } else if (!waits) {
            waits = Attempt{AwaitLock{key, *other, holder.age}};
        }
    }
    return waits;
}

Result<Attempt> Participant::try_step(const Home& home, const TxnCall& call, const Fetch& fetch,
                                      TxnReply& reply) {
    const GroupState& state = home.record().state;
    for (const auto& [key, wanted] : fetch.keys) {
        TRY(check_slot(state, model::slot_of(key)));
    }
    if (fetch.keys.empty()) {
        return Attempt{Answered{}};  // The driver only wants to know that this owner answers.
    }
    // After a wait, the call must still have the locks that it took before.
    Fetched& fetched = reply.fetched;
    const Hold known = fetch.hold != Hold() ? fetch.hold : fetched.hold;
    Locks& locks = home.leading.locks;
    Locks::Holder* holder =
        known != Hold() ? home.holder(call.attempt, known) : locks.find(call.attempt);
    if (holder == nullptr ? known != Hold() : holder->is_firm) {
        reply.status = TxnReply::Status::kLost;
        return Attempt{Answered{}};
    }
    if (holder == nullptr && world_.mono_now() < locks.barred_until) {
        return Attempt{AwaitLock{.key = fetch.keys.begin()->first, .age = fetch.age}};
    }
    if (const auto clear = home.leading.writes.pending_clear(home.record().mark.at.index)) {
        return home.await(*clear);
    }
    holder = holder != nullptr ? holder : &locks.add(call.attempt, fetch.age);
    holder->lapses_at = world_.mono_now() + kLockLapse;
    fetched.hold = {home.leading.tenure.term, home.leading.tenure.epoch, holder->number};
    if (auto waits = lock_all(home, *holder, fetch)) {
        return *std::move(waits);
    }
    bool has_new_keys = false;
    for (const auto& [key, wanted] : fetch.keys) {
        has_new_keys = has_new_keys || !wanted.has_core;
        if (home.leading.writes.is_pending({state.space(), model::slot_of(key), key})) {
            return home.await(home.leading.proposals.last_index());
        }
    }
    if (has_new_keys) {  // Else the floor stays, and with it the stamps of the next run.
        holder->floor = writes_.floor_for_locks(home.leading, home.here);
    }
    fetched.floor = holder->floor;
    fetched.now = replicas_.expiry_time(home.leading);
    fetched.seen = home.record().seen;
    fetched.keys.clear();
    Evaluation store(replicas_.store(), state, nullptr);
    Recorder recorder(store.workspace().source(), fetch, fetched);
    const Result<void> named = record_named(fetch, recorder);
    record_likely(fetch, state.origin, recorder, fetched);
    if (!store.is_complete()) {
        return store.needs();
    }
    TRY(named);
    for (auto& [name, key] : fetched.keys) {
        key.last_gone = home.leading.writes.gone().last_written(name);
        if (state.limit.is_set() && key.core && !key.core->empty()) {
            replicas_.note_read(home.leading, home.record(), name);
        }
    }
    ++home.leading.requests;
    return Attempt{Answered{}};
}

}  // namespace distkv::partition
