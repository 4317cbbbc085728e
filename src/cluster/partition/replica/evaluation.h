// Evaluates a request on the keys of a partition, as they are applied or as they will be.
#pragma once

#include "commands/workspace.h"
#include "model/request.h"
#include "partition/machine/applied_keys.h"
#include "partition/machine/store.h"
#include "partition/replica/cache.h"
#include "partition/replica/try_result.h"
#include "partition/state/group_state.h"
#include "partition/state/key_counts.h"

namespace distkv::partition {

class Evaluation final : commands::Source {
public:
    // A write names the group that it is for, and then builds on its pending versions.
    Evaluation(Store& store, const GroupState& state, std::optional<GroupId> writes_to = {})
        : store_(store),
          state_(state),
          writes_to_(writes_to),
          keys_(*this, &store.spare_buffers()) {
        if (state.rules().merges) {
            keys_.set_active(
                {state.slots, state.origin, state.peers, state.merge, state.has_idempotency});
        }
        if (state.journal_ms > 0 && writes_to) {
            keys_.make_labels();
        }
    }

    [[nodiscard]] commands::Workspace& workspace() { return keys_; }

    // Both return is_complete(). If that is false, needs() says what must come first.
    Result<bool> open_keys(const model::Request& request);
    Result<bool> run(const model::Request& request, std::uint64_t seed, const LastWrites& gone,
                     model::Reply& reply);
    [[nodiscard]] bool is_complete() const override { return missing_.empty() && !needs_driver(); }
    [[nodiscard]] TryResult needs() {
        return needs_driver() ? TryResult{NeedsDriver{work_.is_exceeded()}}
                              : TryResult{NeedsRows{missing()}};
    }
    [[nodiscard]] std::vector<storage::Range> missing() { return std::move(missing_); }
    // If run() has met a large operation in a pipeline, returns a request of those before it. They
    // are evaluated again by themselves, so that only the large one goes to the driver.
    [[nodiscard]] std::optional<model::Request> before_large(const model::Request& request,
                                                             const model::Reply& reply) const;

    // With more work than this in open_keys() and run(), the request is large, and needs a driver.
    void limit_work(std::uint64_t most) { work_.most = most; }
    // What it has cost its batch. A large value cannot be copied in steps, so its bytes do not make
    // the request large. But they take time, about one unit of work for each KiB.
    [[nodiscard]] std::uint64_t work() const { return work_.spent + loaded_bytes_ / 1024; }

    // Lets the request list and count keys. The counts are those of the store, and are not copied.
    void allow_listing(const KeyCounts& stored) { stored_counts_ = &stored; }
    // Whether the request has listed or counted keys. It then depends on keys that it has not
    // opened, and cannot run at a driver. So its AwaitLock names no holder, which keeps LockWaits
    // from sending it there.
    [[nodiscard]] bool has_listed() const { return has_listed_; }

    // For OBJECT FREQ, which is itself no use of a key.
    void show_uses(const Uses& uses) { uses_ = &uses; }
    [[nodiscard]] bool has_shown_uses() const { return has_shown_uses_; }

    // Removes a key that exists, and counts it as evicted.
    Result<model::OpReply> evict(ByteView key);

    // Whether it has read something that is not applied yet.
    [[nodiscard]] bool rests_on_pending() const { return rests_on_pending_; }
    // Returns when the last of the expired keys that it found expired; zero if it found none.
    [[nodiscard]] Hlc gone_since();
    // What the changes add to the counts of the partition.
    [[nodiscard]] KeyCounts adds();
    [[nodiscard]] const GroupState& state() const { return state_; }

private:
    [[nodiscard]] bool needs_driver() const { return meets_others_ || work_.is_exceeded(); }
    Result<void> spend(std::uint64_t work) override;
    [[nodiscard]] bool has_worked_long() const override { return work() > work_max() / 2; }
    [[nodiscard]] std::uint64_t work_max() const {
        return std::min(work_.most, commands::kWorkAtOnce);
    }
    [[nodiscard]] Hlc last_gone(ByteView key) const override { return gone_->last_written(key); }
    Result<void> core(model::KeyName& name, crdt::KeyState& into) override;
    Result<void> element(const model::KeyName& name, crdt::Tag tag, ByteView element,
                         crdt::KeyState& into) override;
    std::optional<Bytes> lone_value(const model::KeyName& name, crdt::Tag tag,
                                    ByteView element) override;
    lua::Interpreter& interpreter() override { return store_.interpreter(); }
    Result<commands::ListedKeys> list_keys(SlotId from, std::uint64_t count) override;
    Result<commands::CountedKeys> count_keys() override;
    [[nodiscard]] std::optional<model::SlotRange> slots_of_conflicts() const override {
        return state_.may_have_conflicts() ? std::optional(state_.slots) : std::nullopt;
    }
    std::optional<std::uint64_t> uses_of(ByteView key) override;
    Result<void> begin_listing();
    Result<commands::ListedKeys> list_stored(SlotId from, std::uint64_t count);
    Result<void> take(storage::Load load, crdt::KeyState& into);
    bool find(const storage::PartName& name, crdt::KeyState& into);
    void count_loaded(const crdt::KeyState& cells);
    [[nodiscard]] storage::BufferPool::Which which() const;
    [[nodiscard]] Result<void> check_room() const;

    Store& store_;
    const GroupState& state_;
    std::optional<GroupId> writes_to_;
    const LastWrites* gone_ = nullptr;  // Set during run().
    commands::Workspace keys_;
    std::vector<storage::Range> missing_;
    commands::Allowance work_;
    KeyCounts counted_before_;
    std::int64_t evicted_ = 0;
    std::size_t loaded_bytes_ = 0;
    const KeyCounts* stored_counts_ = nullptr;
    storage::BufferPool::Cores pending_;  // Filled by the first listing.
    Hlc listed_gone_;  // As gone_since(), for the keys that listings have passed.
    const Uses* uses_ = nullptr;
    bool has_shown_uses_ = false;
    bool has_listed_ = false;
    bool rests_on_pending_ = false;
    bool meets_others_ = false;  // It has met a key of another partition.
};

}  // namespace distkv::partition
