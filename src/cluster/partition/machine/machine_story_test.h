// Helpers for tests of machines: a store on a node's disk, and entries as a leader would make them.
#pragma once

#include "crdt/writer.h"
#include "memory_engine/memory_engine.h"
#include "partition/machine/machine.h"
#include "partition/machine/pieces_test.h"
#include "storage/checksum.h"
#include "storage/key_change_test.h"
#include "storage/trim.h"

namespace distkv::partition::test {

constexpr model::Origin kOrigin{{1}, 1};

inline GroupState state_of(std::uint64_t from, std::uint64_t until) {
    return {.keyspace = {1},
            .policy_version = 1,
            .lineage = 1,
            .epoch = 1,
            .slots = {{from}, {until}},
            .sealed = false};
}

// The log of one group. It can be played any number of times.
class Log {
public:
    void configure(const GroupState& state) { add({.what = Configure{state}}); }

    void set(std::uint64_t slot, const Bytes& key, const Bytes& value) {
        write({{1}, {slot}, key}, value, [&value](const auto& state, const crdt::Writer& writer) {
            return crdt::Effects{crdt::set_value(state, crdt::Tag::kRegister, {}, writer, value)};
        });
    }

    void remove(std::uint64_t slot, const Bytes& key) {
        write({{1}, {slot}, key}, "", [](const auto& state, const crdt::Writer& writer) {
            return crdt::clear_key(state, writer);
        });
    }

    // Advances the stamp of the next entry.
    void wait(Duration time) { now_ = now_.ahead_by(time); }

    void add(const Entry& entry) {
        entries_.push_back({.index = entries_.size() + 1,
                            .term = 1,
                            .kind = raft::EntryKind::kNormal,
                            .body = raft::Body(encode(entry))});
    }
    void audit() { add({.what = Audit{}}); }

    // Applies the entries after the machine's mark, up to `until`, in term 1.
    void play(StoreMachine& machine, std::uint64_t until) const {
        const std::uint64_t from = machine.now().mark.at.index;
        ASSERT_LE(from, until);
        ASSERT_LE(until, entries_.size());
        const multiraft::Mark after{.at = {until, 1}, .membership = {}};
        EXPECT_TRUE(machine
                        .apply(std::span(entries_).subspan(static_cast<std::size_t>(from),
                                                           static_cast<std::size_t>(until - from)),
                               after)
                        .has_value());
    }
    void play(StoreMachine& machine) const { play(machine, entries_.size()); }

    [[nodiscard]] std::uint64_t last() const { return entries_.size(); }
    [[nodiscard]] const std::vector<raft::Entry>& entries() const { return entries_; }
    [[nodiscard]] Hlc now() const { return now_.ahead_by(std::chrono::milliseconds(1)); }

private:
    template <class Command>
    void write(const model::KeyName& name, const Bytes& answer, const Command& command) {
        const std::uint64_t sequence = entries_.size() + 1;
        const model::Dot dot{{now_.word + sequence}, kOrigin};
        crdt::KeyState& state = states_[name];
        KeyCounts adds;
        adds -= counted(name.key, state);
        crdt::Effects effects = command(state, {dot, seen_});
        seen_.raise(dot);
        storage::ChangeSet set{{storage::merge_into(state, name, std::move(effects), &seen_)}};
        adds += counted(name.key, state);
        Outcome outcome{.request = {1, 1, sequence},
                        .needs_from = 0,
                        .client = {},
                        .answer = answer,
                        .adds = adds,
                        .set = std::move(set)};
        add({.header = {.hlc = dot.hlc, .origin = kOrigin}, .what = Changes{{std::move(outcome)}}});
    }

    std::vector<raft::Entry> entries_;
    std::map<model::KeyName, crdt::KeyState> states_;
    model::VersionVector seen_;
    Hlc now_{0x1000};
};

// Opens a store. Destroying it acts as a crash: what the engine has not flushed is lost.
inline Task<std::unique_ptr<Store>> open_store(World& world,
                                               memory_engine::MemoryEngineOptions options = {},
                                               std::size_t pool_bytes = std::size_t{64} << 10) {
    auto engine = co_await memory_engine::MemoryEngine::open(world, std::move(options));
    EXPECT_TRUE(engine.has_value());
    co_return std::make_unique<Store>(world, *std::move(engine), pool_bytes);
}

// A machine with a store of its own.
class TestMachine {
public:
    explicit TestMachine(World& its_world, memory_engine::MemoryEngineOptions options = {},
                         GroupId group = {7})
        : world(its_world), options_(std::move(options)), group_(group) {}

    // Opens both, and returns the mark that was found. If they are open, they crash first.
    Task<multiraft::Mark> start_anew() {
        machine_.reset();
        store_.reset();
        store_ = co_await open_store(world, options_);
        machine_.emplace(*store_, group_);
        co_return (co_await machine_->open()).value();
    }

    StoreMachine& operator*() { return *machine_; }
    StoreMachine* operator->() { return &*machine_; }
    Store& store() { return *store_; }

    World& world;

private:
    memory_engine::MemoryEngineOptions options_;
    GroupId group_;
    std::unique_ptr<Store> store_;
    std::optional<StoreMachine> machine_;
};

inline void on_a_machine(const std::function<Task<void>(TestMachine&)>& story,
                         const memory_engine::MemoryEngineOptions& options = {}) {
    on_one_node([&](World& world) -> Task<void> {
        TestMachine machine(world, options);
        EXPECT_EQ(co_await machine.start_anew(), multiraft::Mark());
        co_await story(machine);
    });
}

// Returns the checksum of all keys in the space.
inline storage::Checksum sum_of(Store& store, const model::VersionVector& seen,
                                model::SpaceId space = {1}) {
    const auto snapshot = store.engine().snapshot();
    storage::Summer summer;
    const auto step =
        storage::checksum(store.engine(), storage::slots(space, {{0}, {model::kSlots}}), &seen,
                          *snapshot, 1'000'000, summer);
    EXPECT_TRUE(step.has_value() && !step->next);
    return step ? summer.finish() : storage::Checksum();
}

// Counts rows of the engine. By default these are all: the store's own records, and those of keys.
inline std::size_t rows_of(Store& store, const storage::Range& range = {"", Bytes(8, '\xff')}) {
    const auto cursor = store.engine().cursor(range, nullptr);
    EXPECT_TRUE(cursor.has_value());
    std::size_t rows = 0;
    for (auto place = *(*cursor)->seek(""); place == storage::Cursor::SeekResult::kAtKey;
         place = *(*cursor)->next()) {
        ++rows;
    }
    return rows;
}

inline Log twenty_keys() {
    Log log;
    log.configure(state_of(0, 100));
    for (std::uint64_t i = 0; i < 40; ++i) {
        log.set(i % 20, "key-" + std::to_string(i % 20), "value " + std::to_string(i));
    }
    return log;
}

}  // namespace distkv::partition::test
