// Finds out whether a home runs on an older copy of its disk, such as a restored backup or a
// snapshot of its machine. Its own files cannot tell. Its branches can: they hold entries of its
// log that the log no longer has, or has in another form.
//
//                  all that can answer agree            a branch is ahead, or differs
//     kComparing ─────────────────────────► kAgreed ─────────────────────────────► kOutdated
//
// A home serves only in kAgreed. In kOutdated its leader has it deposed
// (control/failover/move_home.cc), and it then gets a copy like any former home. Nothing is durable
// here: the next leader asks again.
#pragma once

#include "replication/parts.h"

namespace distkv::replication {

class HistoryCheck {
public:
    // From now on, the homes on this node ask it for permission. `parts` must outlive it.
    explicit HistoryCheck(const Parts& parts);
    HistoryCheck(const HistoryCheck&) = delete;
    HistoryCheck& operator=(const HistoryCheck&) = delete;

    // Call it regularly. It forgets what no longer matters.
    void tick();

    // Judges the receipt of a branch. `last` is the stamp that the branch's last write must have,
    // if that is known. Returns false if the receipt must not be used.
    [[nodiscard]] bool agrees(GroupId home, GroupId branch, const partition::BranchStatus& standing,
                              std::optional<Hlc> last);

    [[nodiscard]] partition::History of(GroupId home) const;

private:
    [[nodiscard]] bool awaits(GroupId branch) const;

    const Parts& parts_;
    // When this node first heard enough others. Set only for a while after a start with data.
    std::optional<MonoTime> started_;
    std::set<GroupId> agreed_;  // While `started_`: the branches that have answered.
    // Each with the term of its leader here. A deposed leader that does not know it yet sees its
    // branches ahead too, so the finding ends with the term.
    std::map<GroupId, std::uint64_t> outdated_;
};

}  // namespace distkv::replication
