// What a home and the branches that follow it tell each other, beside the entries of the log.
#pragma once

#include "partition/state/reigns.h"
#include "time/instant.h"

namespace distkv::partition {

// A standby's receipt permits its home to answer for this long after the replication batch was
// sent. It equals the silence that starts a failover, so it has run out by then if the home is
// dead.
inline constexpr Duration kStandbyPermission = std::chrono::seconds(2);

// What a home tells a branch along with entries of its log. It holds once the branch has them.
struct HomeStatus {
    std::uint64_t epoch = 0;
    // At that time, by the branch's clock, the home had no entries beyond these. nullopt: that is
    // not known.
    std::optional<MonoTime> current_at = {};
    Hlc closed;        // The home will stamp nothing more up to this.
    Hlc acknowledged;  // All other standbys have the writes up to this.
    bool asks_permission = false;
    Hlc settled = {};                   // No further row will appear up to this (read/recency.h).
    std::uint64_t versions_behind = 0;  // If not 0, a promise. It counts from `current_at`.
};

// What the branch answers.
struct BranchStatus {
    std::uint64_t taken = 0;    // The position in the home's log that the branch has committed.
    std::uint64_t expects = 0;  // The same, including pending entries.
    Hlc newest;                 // The stamp of the last write up to `taken`.
    bool permits = false;       // See kStandbyPermission.
    std::uint64_t reign = 0;    // The epoch in which the branch's last reign began.
    bool differs = false;       // The entries were refused: they continue other writes than these.

    bool operator==(const BranchStatus&) const = default;
};

// What the leader of a home knows about its own log. After a start on an older copy of its disk,
// the log lacks entries that the branches have. Only they can tell.
enum class History : std::uint8_t {
    kAgreed,     // No branch has contradicted it.
    kComparing,  // The node has just started, and some branches have not answered yet.
    kOutdated,   // A branch is ahead of the home, or differs from it. The home must be deposed.
};

// How far a branch has come, as the home's leader knows it.
struct Progress {
    std::optional<std::uint64_t> taken;  // In the home's log; nullopt: the branch has not said.
    std::uint64_t committed = 0;         // At the home.
    // The branch has everything that was committed this long ago. Until it has `caught_up` once,
    // this is the time since the leader began to send.
    Duration lag{};
    bool caught_up = false;
    Hlc closed;          // The branch knows that it has every write up to this.
    Duration silence{};  // Since its last receipt. It is zero while it is sent a copy.
};

// What the leader of a branch says when its home seems to be lost.
struct Survivor {
    std::uint64_t epoch = 0;  // The branch accepts nothing from earlier epochs any more.
    Tip tip;
    Hlc closed;            // It has every write up to this.
    Duration silence{};    // Since it last knew that it had everything.
    Duration permitted{};  // Since it last gave permission, at least.
    Duration unheard{};    // Since it last got news, from its home or through another region.
    Hlc firm;              // It can take back every write above this.
    bool closed_by_home = false;  // `closed` came from the home. Else it is only the last write.
    bool is_verified = false;     // Its disk cannot be an older copy: it has caught up since.

    bool operator==(const Survivor&) const = default;
};

}  // namespace distkv::partition
