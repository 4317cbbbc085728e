#include "partition/machine/store.h"

#include "partition/machine/machine.h"

namespace distkv::partition {

namespace {

constexpr Duration kAgainAfter = 10ms;
constexpr std::size_t kKeyLoadBytes = std::size_t{64} << 10;

}  // namespace

Store::Store(World& world, std::unique_ptr<storage::Engine> engine, std::size_t pool_bytes)
    : world_(world),
      engine_(std::move(engine)),
      pool_(pool_bytes),
      interpreter_([&world] { return world.mono_now(); }),
      flushed_(world.scheduler()),
      applied_(world.scheduler()) {}

Store::~Store() {
    CHECK(machines_.empty());
}

Result<storage::Load> Store::load(const model::KeyName& name) {
    const auto core = storage::PartName::of(name);
    storage::Load load;
    if (pool_.find(core, storage::BufferPool::Which::kApplied, load.state.emplace()) !=
        storage::BufferPool::Found::kNothing) {
        return load;
    }
    load = TRY(storage::load_core(*engine_, name));
    if (load.state) {
        pool_.keep(core, *load.state);
    }
    return load;
}

Task<Result<void>> Store::load_rows(std::vector<storage::Range> missing) {
    CHECK(!missing.empty(), "the next attempt would miss the same rows");
    return engine_->prefetch_ranges(std::move(missing), kKeyLoadBytes, nullptr);
}

Task<Result<void>> Store::apply(storage::Batch batch) {
    for (;;) {
        const auto applied = engine_->apply(batch);
        if (applied) {
            co_return Result<void>();
        }
        if (applied.error().code == Errc::kCorrupt) {
            co_return std::unexpected(applied.error());
        }
        co_await world_.sleep_for(kAgainAfter);
    }
}

Task<Result<void>> Store::flush() {
    while (flushing_) {
        co_await flushed_.wait();
    }
    struct Turn {
        explicit Turn(Store& owner) : store(owner) {
            CHECK(!store.flushing_);
            store.flushing_ = true;
        }
        ~Turn() {
            store.flushing_ = false;
            store.flushed_.wake_all();
        }
        Turn(const Turn&) = delete;
        Turn& operator=(const Turn&) = delete;
        Store& store;
    };
    const Turn turn(*this);
    co_return co_await flush_alone();
}

struct Store::Recorded {
    GroupId group;
    std::uint64_t life = 0;
    multiraft::Mark mark;
};

// Waits out a stall: a caller that loads many rows and then flushes may just have caused one.
Task<Result<void>> Store::put_record(GroupId group, std::vector<Recorded>& recorded) {
    for (;;) {
        StoreMachine* machine = find(group);
        if (machine == nullptr || !machine->wants_record()) {
            co_return Result<void>();
        }
        storage::Batch batch;
        machine->add_record(batch);
        const auto applied = engine_->apply(batch);
        if (applied) {
            machine->past_was_written();
            recorded.push_back({group, machine->life(), machine->now().mark});
            co_return Result<void>();
        }
        if (applied.error().code != Errc::kRetry) {
            co_return std::unexpected(applied.error());
        }
        co_await world_.sleep_for(kAgainAfter);
    }
}

Task<Result<void>> Store::flush_alone() {
    CHECK(flushing_);
    std::vector<Recorded> recorded;
    std::vector<GroupId> groups;
    for (const auto& [group, machine] : machines_) {
        groups.push_back(group);
    }
    for (const GroupId group : groups) {
        // One batch per partition: together they may be too large.
        CO_TRY(co_await put_record(group, recorded));
        co_await world_.yield();
    }
    CO_TRY(co_await engine_->flush());
    for (const Recorded& one : recorded) {
        StoreMachine* machine = find(one.group);
        if (machine != nullptr &&
            (machine->life() == one.life || MUTANT(partition_trusts_an_old_flush))) {
            CHECK(one.mark.at.index <= machine->now().mark.at.index ||
                      MUTANT(partition_trusts_an_old_flush),
                  "only what is applied is durable");
            // The log is cut below what is durable, so that must never go back.
            CHECK(one.mark.at.index >= machine->durable() || MUTANT(partition_trusts_an_old_flush));
            machine->recorded(one.mark);
        }
    }
    co_return Result<void>();
}

void Store::enter(GroupId group, StoreMachine& machine) {
    CHECK(!machines_.contains(group));
    machines_[group] = &machine;
}

void Store::leave(GroupId group) {
    CHECK(machines_.erase(group));
    pool_.drop_pending(group);
}

StoreMachine* Store::find(GroupId group) {
    const auto* const found = machines_.find(group);
    return found == nullptr ? nullptr : *found;
}

// ---- The rows of one group

// Rows without a slot are named by a group id. While a group has its keys in its second space, it
// uses a second id for these rows.
GroupId GroupRows::id(const GroupState& state) const {
    const bool is_second = state.own_space == model::second_space_of(group_);
    return is_second ? GroupId{group_.value + model::kGroupIdMax + 1} : group_;
}

// Returns the state with the spare space, where a copy is built while reads use the current one.
GroupState GroupRows::with_spare_space(GroupState state) const {
    const bool first_is_free = state.own_space != model::space_of(group_);
    state.own_space = first_is_free ? model::space_of(group_) : model::second_space_of(group_);
    return state;
}

// Returns all rows but the record: those of the keys, those of their past, and the journal.
std::vector<storage::Range> GroupRows::all_of(const GroupState& of) const {
    if (!of.is_decided()) {
        return {};
    }
    const Bytes past_from = storage::threshold_key(id(of));
    std::vector<storage::Range> rows{storage::slots(of.space(), of.stored_slots()),
                                     {past_from, past_from + '\0'},
                                     storage::past_rows(id(of))};
    if (of.journal_ms > 0) {
        rows.push_back(storage::journal_rows(id(of)));
    }
    return rows;
}

std::vector<storage::Range> GroupRows::all_of(const Record& of) const {
    std::vector<storage::Range> rows = all_of(of.state);
    if (of.copying.next_piece > 0) {
        std::ranges::move(all_of(with_spare_space(of.state)), std::back_inserter(rows));
    }
    return rows;
}

storage::Range GroupRows::of_kind(const GroupState& state, Copied::Row::Of kind) const {
    using enum Copied::Row::Of;
    return kind == kKeys   ? storage::slots(state.space(), state.slots)
           : kind == kPast ? storage::past_rows(id(state))
                           : storage::journal_rows(id(state));
}

Result<Bytes> GroupRows::name_of(const Copied::Row& row, const GroupState& state) const {
    const storage::Range rows = of_kind(state, row.of);
    const std::size_t shared =
        row.of == Copied::Row::Of::kKeys ? storage::kSpaceBytes : rows.from.size();
    Bytes name = rows.from.substr(0, shared) + row.name;
    if (name < rows.from || name >= rows.until) {
        return fail(Errc::kCorrupt, "a copy has rows of another partition");
    }
    return name;
}

Result<void> GroupRows::check(const Copied& copied, const GroupState& state) const {
    const GroupState beside = with_spare_space(state);
    for (const Copied::Row& row : copied.rows) {
        static_cast<void>(TRY(name_of(row, beside)));
    }
    if (!copied.record.empty()) {
        static_cast<void>(TRY(decode_record(copied.record)));
    }
    return {};
}

void GroupRows::put_past_from(Hlc stamp, const GroupState& state, storage::Batch& batch) const {
    model::VersionVector kept;
    kept.raise({stamp, state.origin});
    batch.put(storage::threshold_key(id(state)), storage::encode_threshold(kept));
}

void remove_rows(std::vector<storage::Range> ranges, storage::Batch& batch) {
    for (storage::Range& rows : ranges) {
        batch.remove_range(std::move(rows.from), std::move(rows.until));
    }
}

Task<Result<void>> KeyWaits::wait(Waiter waiter) {
    struct Listed {
        decltype(waiters_)& all;
        decltype(waiters_)::iterator place;
        ~Listed() { all.erase(place); }
    };
    world::Signal woken(scheduler_);
    const Listed listed{waiters_, waiters_.emplace(std::move(waiter), &woken)};
    co_await woken.wait();
    co_return Result<void>();
}

void KeyWaits::wake(GroupId group, ByteView key) {
    if (waiters_.empty()) {
        return;
    }
    const auto end = waiters_.upper_bound({group, Bytes(key), time::kHlcMax});
    for (auto each = waiters_.lower_bound({group, Bytes(key), {}}); each != end; ++each) {
        each->second->wake_all();
    }
}

}  // namespace distkv::partition
