// How recent each replica on this node is. A leader knows that. Any other replica *polls* its
// leader while clients read from it (coordinator/polls.h), and can then answer like that leader.
#pragma once

#include "partition/regions/standby_gate.h"

namespace distkv::partition {

// A leader's answer to a poll. It holds for each replica in that epoch that has applied that index.
struct FreshnessReport {
    std::uint64_t epoch = 0;
    std::uint64_t index = 0;
    consistency::Freshness fresh;

    bool operator==(const FreshnessReport&) const = default;
};

class Recency : OnReplicas {
public:
    Recency(LocalReplicas& replicas, StandbyGate& standbys)
        : OnReplicas(replicas), standbys_(standbys) {}

    // ---- At a leader

    // For a home that has its lease and permission. Both stamps are zero if it is not led here.
    struct Closing {
        Hlc closed;   // All entries up to this are applied, and no more will be stamped.
        Hlc settled;  // The same for rows. It is the end of a tick (state/spans.h).
    };
    Closing close(GroupId id);

    // `is_current`: the leader is that of the home, and has its lease and permission.
    consistency::Freshness of_leader(GroupId id, const LocalReplica& here, Leading& leading,
                                     bool is_current);
    // Returns nullopt unless this node is certain that it leads the group.
    std::optional<FreshnessReport> report(GroupId id);

    // ---- At another replica

    // Returns nullopt without a recent report. In any case, the group is polled for a while.
    std::optional<consistency::Freshness> of_follower(GroupId id, const LocalReplica& here);

    // `begin` is called when the first group needs polls.
    void set_poller(std::function<void()> begin) { begin_polls_ = std::move(begin); }
    // Returns the groups to poll. Once that is none, the polls end.
    std::vector<GroupId> wanted();
    // Returns how long after the question a report for that group is of use.
    [[nodiscard]] Duration lifetime(GroupId id) const;
    void take(GroupId id, const FreshnessReport& report, MonoTime asked_at);

private:
    struct Polled {
        struct Answer {
            FreshnessReport report;
            MonoTime asked_at;
        };
        void catch_up(const Record& record);

        MonoTime read_at;
        std::optional<Answer> applied;
        std::optional<Answer> latest;  // Its index may not be applied yet.
    };

    StandbyGate& standbys_;
    std::map<GroupId, Polled> polled_;
    std::function<void()> begin_polls_;
};

}  // namespace distkv::partition
