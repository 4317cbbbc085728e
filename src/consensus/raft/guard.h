// Notices when the group has lost committed entries, because a disk was replaced by an older copy.
//
// Raft assumes that no disk forgets, so that every leader has all committed entries. A guarded
// replica checks that instead (decision 63): it compares what a leader sends with what is committed
// here. If they differ, it has *diverged*. It then ignores that leader, and so keeps its entries.
//
// The comparison is sound for three reasons. No term is used twice, so a position still names one
// entry (next_term). The commit index survives a restart. And the replica acknowledges only what it
// has compared with the leader's log (presumed_match).
#pragma once

#include "raft/persistent_state.h"

namespace distkv::raft {

class Guard {
public:
    Guard(Context& context, PersistentState& state) : context_(context), state_(state) {}

    // The wall time turns the guard on, and nullopt turns it off.
    void set(MonoTime now, std::optional<WallTime> wall);
    [[nodiscard]] bool is_on() const { return wall_offset_.has_value(); }

    // Returns the term in which to campaign.
    [[nodiscard]] std::uint64_t next_term();
    // Returns how far the log is taken to match that of any leader, without a comparison.
    [[nodiscard]] std::uint64_t presumed_match() const {
        return is_on() ? 0 : state_.hard().commit;
    }

    // Whether a log with that position lacks an entry that is committed here.
    [[nodiscard]] bool contradicts(Position theirs) const;
    void diverge() { diverged_in_ = state_.hard().term; }
    [[nodiscard]] bool has_diverged() const { return diverged_in_ == state_.hard().term; }

    // An only voter can tell that its own disk is old, even with the guard off. It is then
    // *outgrown*, and takes no further part in the group.
    [[nodiscard]] bool decides_alone() const;
    [[nodiscard]] bool shows_later_membership(const Message& m, bool leads) const;
    void outgrow();
    [[nodiscard]] bool is_outgrown() const { return is_outgrown_; }

private:
    Context& context_;
    PersistentState& state_;
    std::optional<Duration> wall_offset_;       // If guarded: the wall time minus the monotonic.
    std::optional<std::uint64_t> diverged_in_;  // A term.
    bool is_outgrown_ = false;
};

}  // namespace distkv::raft
