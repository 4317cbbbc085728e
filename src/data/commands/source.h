// Where a workspace finds keys. It asks for the core of a key first, then for single elements.
#pragma once

#include "crdt/key_state.h"
#include "lua/interpreter.h"
#include "model/key_name.h"
#include "model/op.h"

namespace distkv::commands {

// The visible keys of some slots.
struct ListedKeys {
    std::map<Bytes, crdt::Type> keys;
    SlotId until{model::kSlots};  // The first slot after them.
};
struct CountedKeys {
    std::int64_t keys = 0;
    std::int64_t expiring = 0;
};
// The kInvalid of a source that cannot list or count all keys of its keyspace.
std::unexpected<Error> cannot_list_keys();

// The work that a request may do without a pause. One that needs more is *large* (txn/large.cc).
inline constexpr std::uint64_t kWorkAtOnce = 16'000;

// Counts work for a source that cannot pause.
struct Allowance {
    std::uint64_t most = UINT64_MAX;
    std::uint64_t spent = 0;

    [[nodiscard]] bool is_exceeded() const { return spent > most; }
    Result<void> spend(std::uint64_t work) {
        spent += work;
        return is_exceeded() ? fail(Errc::kInvalid, "too much work") : Result<void>();
    }
};

// A source returns kRetry for data that is not in memory. The owner of the workspace then loads it,
// and evaluates the request again.
class Source {
public:
    Source() = default;
    virtual ~Source() = default;
    Source(const Source&) = delete;
    Source& operator=(const Source&) = delete;

    // These two fill a new state. The core is the summary, and the cells that belong to no element;
    // the source also sets the name's space and slot. The cells of an element are what was set
    // under that tag, and what was added.
    virtual Result<void> core(model::KeyName& name, crdt::KeyState& into) = 0;
    virtual Result<void> element(const model::KeyName& name, crdt::Tag tag, ByteView element,
                                 crdt::KeyState& into) = 0;
    // Whether the source could supply all that it was asked for. If not, the request's answers and
    // errors are meaningless, and it must be evaluated again.
    [[nodiscard]] virtual bool is_complete() const { return true; }
    // For a missing key: returns an upper bound on the stamp of its last write. WATCH needs it.
    [[nodiscard]] virtual Hlc last_gone(ByteView /*key*/) const { return {}; }
    // Fast path: returns the element's value if that is in memory, and is its only cell.
    virtual std::optional<Bytes> lone_value(const model::KeyName& /*name*/, crdt::Tag /*tag*/,
                                            ByteView /*element*/) {
        return std::nullopt;
    }
    // These two include what the workspace has written. A list has whole slots from `from` on, with
    // about `count` keys.
    virtual Result<ListedKeys> list_keys(SlotId /*from*/, std::uint64_t /*count*/) {
        return cannot_list_keys();
    }
    virtual Result<CountedKeys> count_keys() { return cannot_list_keys(); }
    // Returns the slots of the partition, if that is active or has been, and so has a conflict log.
    [[nodiscard]] virtual std::optional<model::SlotRange> slots_of_conflicts() const {
        return std::nullopt;
    }
    // Returns how often the key was used lately, if this source counts that.
    virtual std::optional<std::uint64_t> uses_of(ByteView /*key*/) { return std::nullopt; }
    // Charges work, in units of about a microsecond. An error spoils the workspace.
    virtual Result<void> spend(std::uint64_t /*work*/) { return {}; }
    // Whether a pipeline should end its request now, before the request would count as large.
    [[nodiscard]] virtual bool has_worked_long() const { return false; }

    // Reports a command that left the workspace spoiled. A script is reported after its commands.
    virtual void note_spoiled(wire::RespArguments /*words*/) {}
    // Reports an operation that ran while the source was incomplete.
    virtual void note_trial(const model::Op& /*op*/) {}
    // The interpreter caches compiled scripts, so a source should keep it for many requests.
    virtual lua::Interpreter& interpreter() = 0;
};

// Adds to the summary of a core how many elements its index has, and of which type. It is for a
// core of the past, whose summary is not stored. The size in bytes stays unknown.
Result<void> count_by_index(Source& source, const model::KeyName& name, crdt::KeyState& core);

// A source of keys that are in memory with all their cells.
class WholeKeys : public Source {
public:
    using Find = std::function<Result<const crdt::KeyState*>(ByteView key)>;
    explicit WholeKeys(Find find, lua::Interpreter::Clock clock = {})
        : find_(std::move(find)), interpreter_(std::move(clock)) {}

    Result<void> core(model::KeyName& name, crdt::KeyState& into) override;
    Result<void> element(const model::KeyName& name, crdt::Tag tag, ByteView element,
                         crdt::KeyState& into) override;
    lua::Interpreter& interpreter() override { return interpreter_; }

private:
    Find find_;
    lua::Interpreter interpreter_;
};

}  // namespace distkv::commands
