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

}  // namespace distkv::partition
