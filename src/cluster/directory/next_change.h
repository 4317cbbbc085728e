// The leader's next step towards the membership that the directory wants. New replicas join as
// learners. A learner that has caught up becomes a voter, in the same change that removes an old
// voter. The number of living voters never drops, unless there are more than wanted.
//
// The directory must hear of each step before the next change of voters: of learners before they
// are promoted, of voters before others follow. So it always knows what a group may have become. It
// needs that when replicas are lost in the middle of a change (has_lost_majority()).
//
// The leader follows two rules, so that a replica that its node destroys is never a voter:
//   - Changes follow a copy of the directory that is at least as new as a linearizable read of it
//     that began after the replica became leader, in its present term. An older copy may want a
//     replica that an earlier leader has already taken out because it is gone.
//   - A report (ReportMembers) holds a membership that was read after the leadership was confirmed
//     (ReadIndex). Its `change` is from a copy that the leader had *before* that confirmation. If
//     such a report shows a gone replica outside the group, no leader will add it: this one knows
//     that it is gone, and every later one reads the directory later. Only then may its node
//     destroy the replica.
#pragma once

#include "directory/state.h"

namespace distkv::directory {

// Returns nullopt if there is nothing to do, or nothing yet. `now` is the membership in effect.
// `caught_up` says whether a learner could vote without delaying commits.
std::optional<raft::Change> next_change(const State& state, GroupId group,
                                        const raft::Membership& now,
                                        const std::function<bool(ReplicaId)>& caught_up);

// The same for the directory's own group: every node is in it, most as learners. Its voters change
// all at once or not yet, because only the whole of the wish is spread over the regions.
std::optional<raft::Change> next_directory_change(const State& state, const raft::Membership& now,
                                                  const std::function<bool(ReplicaId)>& caught_up);

}  // namespace distkv::directory
