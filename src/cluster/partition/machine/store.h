// What the partitions of one reactor share: an engine, a buffer pool, and flushes. Everything in
// one engine becomes durable together, so one flush serves all partitions.
//
// What an engine keeps of a partition:
//   * Rows of its slots, as entries were applied.
//   * A record (record.h): everything else that the entries have come to, as of a mark. It is
//     written when the engine is to be flushed, not with every entry.
// After a crash the rows may be ahead of the record. Then the entries behind the record are
// applied once more, which changes nothing: a cell that is there already is written as it is.
#pragma once

#include "base/id_map.h"
#include "commands/workspace.h"
#include "lua/interpreter.h"
#include "partition/machine/recent_events.h"
#include "partition/state/entry.h"
#include "partition/state/record.h"
#include "partition/state/remembered.h"
#include "storage/buffer_pool.h"
#include "storage/key_load.h"
#include "storage/version_key.h"
#include "time/hlc.h"
#include "world/signal.h"
#include "world/task.h"
#include "world/world.h"

namespace distkv::partition {

// The requests of this reactor that wait for a locked key. Those of one key wake oldest first.
class KeyWaits {
public:
    // The age is 0 for a request that takes no lock: it is done before the next one wakes.
    using Waiter = std::tuple<GroupId, Bytes, Hlc>;  // With the key and the age.

    explicit KeyWaits(world::Scheduler& scheduler) : scheduler_(scheduler) {}

    // Returns when the key may be free. It never fails, and has no deadline.
    Task<Result<void>> wait(Waiter waiter);
    void wake(GroupId group, ByteView key);

    [[nodiscard]] const std::multimap<Waiter, world::Signal*>& all() const { return waiters_; }

private:
    world::Scheduler& scheduler_;
    std::multimap<Waiter, world::Signal*> waiters_;
};

// Waits for the signal, in the form that with_deadline() takes.
inline Task<Result<void>> woken_by(world::Signal& signal) {
    co_await signal.wait();
    co_return Result<void>();
}

class StoreMachine;

// Says where the engine has the rows of one group. A group has two spaces, so that a copy from
// another region can be built in one while reads use the other. Its state says which is current.
class GroupRows {
public:
    explicit GroupRows(GroupId group) : group_(group) {}

    [[nodiscard]] GroupId id(const GroupState& state) const;
    [[nodiscard]] GroupState with_spare_space(GroupState state) const;
    [[nodiscard]] std::vector<storage::Range> all_of(const GroupState& of) const;
    [[nodiscard]] std::vector<storage::Range> all_of(const Record& of) const;
    [[nodiscard]] storage::Range of_kind(const GroupState& state, Copied::Row::Of kind) const;

    // Returns the name that a copied row has here.
    [[nodiscard]] Result<Bytes> name_of(const Copied::Row& row, const GroupState& state) const;
    // Checks that every replica of this group could apply the piece.
    [[nodiscard]] Result<void> check(const Copied& copied, const GroupState& state) const;
    // Writes the row that says from which stamp on the past can be read.
    void put_past_from(Hlc stamp, const GroupState& state, storage::Batch& batch) const;

private:
    GroupId group_;
};

void remove_rows(std::vector<storage::Range> ranges, storage::Batch& batch);

class Store {
public:
    Store(World& world, std::unique_ptr<storage::Engine> engine, std::size_t pool_bytes);
    ~Store();
    Store(const Store&) = delete;
    Store& operator=(const Store&) = delete;

    [[nodiscard]] World& world() { return world_; }
    [[nodiscard]] storage::Engine& engine() { return *engine_; }
    [[nodiscard]] storage::BufferPool& pool() { return pool_; }
    [[nodiscard]] lua::Interpreter& interpreter() { return interpreter_; }
    [[nodiscard]] commands::Workspace::Spare& spare_buffers() { return spare_buffers_; }

    // Returns a key's applied core from the pool or the engine, or what must be brought in first.
    Result<storage::Load> load(const model::KeyName& name);
    Task<Result<void>> load_rows(std::vector<storage::Range> missing);

    // Applies a batch that must not be dropped: waits out a write stall or a full disk.
    Task<Result<void>> apply(storage::Batch batch);

    // Makes all partitions durable as they are, or were when a flush that is under way began.
    Task<Result<void>> flush();

    // An empty batch that has memory already. A machine takes it to apply entries, and returns it.
    storage::Batch spare_batch;

    // Woken when some partition here has applied something.
    [[nodiscard]] world::Signal& applied() { return applied_; }
    [[nodiscard]] KeyWaits& key_waits() { return key_waits_; }
    [[nodiscard]] LongReplies& long_replies() { return long_replies_; }

    [[nodiscard]] std::map<GroupId, GroupEvents>& events() { return events_; }
    [[nodiscard]] GroupEvents& events_of(GroupId group) {
        return events_.try_emplace(group, world_.scheduler()).first->second;
    }

    // Each partition here registers its machine for as long as it lives.
    void enter(GroupId group, StoreMachine& machine);
    void leave(GroupId group);
    [[nodiscard]] std::uint64_t next_life() { return ++lives_; }
    [[nodiscard]] StoreMachine* find(GroupId group);
    // Groups whose removal is not durable yet: a crash would bring their rows back.
    [[nodiscard]] std::set<GroupId>& being_removed() { return being_removed_; }
    [[nodiscard]] const base::IdMap<GroupId, StoreMachine*>& machines() const { return machines_; }

private:
    struct Recorded;

    Task<Result<void>> put_record(GroupId group, std::vector<Recorded>& recorded);
    Task<Result<void>> flush_alone();

    World& world_;
    std::unique_ptr<storage::Engine> engine_;
    storage::BufferPool pool_;
    lua::Interpreter interpreter_;
    commands::Workspace::Spare spare_buffers_;
    base::IdMap<GroupId, StoreMachine*> machines_;
    std::set<GroupId> being_removed_;
    std::map<GroupId, GroupEvents> events_;
    std::uint64_t lives_ = 0;
    bool flushing_ = false;
    world::Signal flushed_;
    world::Signal applied_;
    KeyWaits key_waits_{world_.scheduler()};
    LongReplies long_replies_;
};

}  // namespace distkv::partition
