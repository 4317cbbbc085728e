// The cells that one attempt has fetched, as the source of its runs. It notes what a run misses.
//
// A run goes on past a key that is not fetched yet, as if that were missing, so that one round
// fetches many. Such a run counts for nothing: only one that misses nothing is used.
#pragma once

#include "commands/workspace.h"
#include "model/request.h"
#include "partition/txn/messages.h"

namespace distkv::txn {

using partition::WantedKeys;

// Both take the slots of a keyspace's partitions, and name a partition by its first slot.
SlotId first_slot_of(std::span<const model::SlotRange> partitions, SlotId slot);
std::map<SlotId, WantedKeys> by_partition(std::span<const model::SlotRange> partitions,
                                          WantedKeys wanted);

class FetchedKeys final : public commands::Source {
public:
    FetchedKeys(lua::Interpreter& interpreter, std::size_t bytes_max)
        : interpreter_(interpreter), bytes_max_(bytes_max) {}

    // The runs of a large request can wait (large.cc). An error of any call ends the run.
    class Waits {
    public:
        virtual Result<void> spend(std::uint64_t work) = 0;
        // Returns an element that needs no fetch.
        virtual std::optional<crdt::KeyState> peek(const model::KeyName& name,
                                                   const partition::ElementName& element) = 0;
        // May fetch that at once. Else it counts as missing.
        virtual Result<void> miss(const model::KeyName& name, partition::Wanted wanted) = 0;
        virtual Result<commands::ListedKeys> list_keys(SlotId from, std::uint64_t count) = 0;
        virtual Result<commands::CountedKeys> count_keys() = 0;
        virtual lua::Interpreter& interpreter() = 0;

    protected:
        ~Waits() = default;
    };
    // Null ends the waiting. If `lists` is set, runs may also list and count keys.
    void set_waits(Waits* waits, bool lists = false) {
        CHECK(waits == nullptr || waits_ == nullptr, "one fiber runs on these keys");
        waits_ = waits;
        lists_ = lists;
    }
    // Counts the work of runs that cannot wait.
    [[nodiscard]] commands::Allowance& work() { return work_; }
    // Forgets all keys, and returns them for the caller to free.
    auto release() { return std::exchange(keys_, {}); }

    // Returns whether all keys that the request names are fetched. The others count as missing.
    bool want_named_keys(const model::Request& request);
    // The key must be fetched.
    [[nodiscard]] const partition::FetchedKey& at(ByteView key) const;

    // If elements were missed since the last call, their owners get this operation as a *trial*:
    // they run it on their own keys, and send all elements that it reads. That saves round trips.
    void note_trial(const model::Op& op) override;

    [[nodiscard]] const WantedKeys& missing() const { return missing_; }
    WantedKeys take_missing();

    // kInvalid: the attempt has fetched too much.
    Result<void> add(std::map<Bytes, partition::FetchedKey> keys);

    // Returns what a new attempt must ask for to have all this in one round.
    [[nodiscard]] WantedKeys known() const;
    [[nodiscard]] std::vector<Bytes> names() const;
    [[nodiscard]] std::size_t size() const { return keys_.size(); }
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

    Result<void> core(model::KeyName& name, crdt::KeyState& into) override;
    Result<void> element(const model::KeyName& name, crdt::Tag tag, ByteView element,
                         crdt::KeyState& into) override;
    [[nodiscard]] bool is_complete() const override { return missing_.empty(); }
    [[nodiscard]] Hlc last_gone(ByteView key) const override { return at(key).last_gone; }
    Result<commands::ListedKeys> list_keys(SlotId from, std::uint64_t count) override {
        return lists_ ? waits_->list_keys(from, count) : refuse_listing();
    }
    Result<commands::CountedKeys> count_keys() override {
        return lists_ ? waits_->count_keys() : refuse_listing();
    }
    // Whether a run has tried in vain to list or count keys since the last call. Its reply does not
    // tell, because a script may have caught the error.
    bool take_refused_listing() { return std::exchange(has_refused_listing_, false); }
    void note_spoiled(wire::RespArguments words) override;
    std::optional<Bytes> lone_value(const model::KeyName& name, crdt::Tag tag,
                                    ByteView element) override;
    Result<void> spend(std::uint64_t work) override {
        return waits_ != nullptr ? waits_->spend(work) : work_.spend(work);
    }
    lua::Interpreter& interpreter() override {
        return waits_ != nullptr ? waits_->interpreter() : interpreter_;
    }

private:
    struct Key {
        partition::FetchedKey cells;  // Invariant: it has a core.
        std::uint64_t rounds = 0;     // Those that have brought something of it.
    };
    // Returns null, and notes the key as missing, if it is not fetched.
    const partition::FetchedKey* want(ByteView key);
    // Whether the next fetch has room for that many more bytes. If so, they are counted.
    bool has_room(std::size_t bytes);
    std::unexpected<Error> refuse_listing() {
        has_refused_listing_ = true;
        return commands::cannot_list_keys();
    }

    lua::Interpreter& interpreter_;
    std::size_t bytes_max_;
    Waits* waits_ = nullptr;
    bool lists_ = false;
    commands::Allowance work_;
    std::map<Bytes, Key, std::less<>> keys_;
    std::size_t bytes_ = 0;  // Of keys_.
    WantedKeys missing_;
    std::size_t missing_bytes_ = 0;
    bool has_refused_listing_ = false;
    std::set<Bytes> untried_;  // Keys with missing elements that no trial covers yet.
};

}  // namespace distkv::txn
