// The leader of a branch that follows its home. It commits what the home sends. After a failover it
// keeps the writes that the new home lacks until they are listed as orphans (state/loss.h), and
// takes back those above a cut (follower.cc).
#pragma once

#include "partition/regions/following.h"
#include "partition/regions/standby_gate.h"

namespace distkv::partition {

class Follower : OnReplicas {
public:
    Follower(LocalReplicas& replicas, StandbyGate& standbys)
        : OnReplicas(replicas), standbys_(standbys) {}

    // Appends entries that the followed branch has committed (entry.h), and returns once they are
    // committed here too. Appends nothing if they do not begin at BranchStatus::expects.
    Task<Result<BranchStatus>> follow(GroupId id, Followed next, HomeStatus told);

    // Lets a branch continue in the log of a new home, if it holds what that home began with.
    Task<Result<void>> join(GroupId id, std::uint64_t epoch, Joined home);

    // Takes a piece of a copy. Returns kRetry if another piece, or another copy, is expected.
    Task<Result<void>> take_copy(GroupId id, std::uint64_t epoch, Copied piece);

    // Woken when some branch here has made progress.
    [[nodiscard]] world::Signal& followed() { return followed_; }

    // Describes a branch that is led here and could take over: it has had its first copy, or
    // `may_be_empty` is set.
    [[nodiscard]] Result<Survivor> survivor(GroupId id, bool may_be_empty);

    // A branch that is led here takes no copy until its loss is listed.
    [[nodiscard]] std::optional<Loss> unlisted(GroupId id);
    void note_listed(GroupId id, const Loss& loss);
    // Returns kRetry while a branch that is led here has writes above the cut: they are its loss.
    Result<void> check_cut(GroupId id, Hlc cut);
    // Takes a listed loss back, and sets `loss` to what is left. Returns kNotFound if it cannot.
    Task<Result<void>> take_back(GroupId id, Loss& loss);

    // Commits up to which stamp the branch has every write, if that is news.
    Result<void> note_closed(GroupId id);

private:
    Result<Leading*> lead_follower(GroupId id, GroupId source, std::uint64_t epoch);
    void take_news(GroupId id, Leading& leading, const HomeStatus& told);

    static Result<void> check_listed(Leading& leading, const Record& record, const Reigns& home);
    static Result<void> check_listed(Leading& leading, const Loss& loss);

    Task<Result<TakenBack>> latest_writes(GroupId id, Loss& loss, std::uint64_t& index);

    StandbyGate& standbys_;
    world::Signal followed_{world_.scheduler()};
};

}  // namespace distkv::partition
