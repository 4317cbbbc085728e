// Checks after every event that a branch is no older than it claims: it has all that its home had
// committed at that moment. A home's entry counts as committed once a replica has applied it.
#include <iterator>

#include "time/text.h"
#include "workloads/workload.h"

namespace distkv::workloads {

namespace {

class Staleness final : public Workload {
public:
    explicit Staleness(Testbed& bed) : Workload(bed) {
        bed.on.replica.emplace_back(
            [this](node::Running& running, GroupId group, const partition::Record& record) {
                if (record.state.is_decided()) {
                    record.state.is_home() ? note_commit(group, record)
                                           : check_age(running, group, record);
                }
            });
        // The logs on that disk will use the lost indices again.
        bed.on.disk_restored.emplace_back([this](NodeId) { committed_.clear(); });
    }

private:
    struct Claim {
        MonoTime current_at{};
        std::uint64_t taken = 0;
        bool operator==(const Claim&) const = default;
    };

    void note_commit(GroupId home, const partition::Record& record) {
        auto& committed = committed_[home];
        if (committed.empty() || committed.back().second < record.mark.at.index) {
            committed.emplace_back(bed_.planet.stage().now(), record.mark.at.index);
        }
    }

    void check_age(node::Running& running, GroupId group, const partition::Record& record) {
        const auto age = running.partitions.replicas.age_of(group);
        if (!age) {
            return;
        }
        const NodeId node = running.world.node();
        const Claim claim{.current_at = running.world.mono_now() - *age,
                          .taken = record.followed.index};
        if (std::exchange(claims_[{node, group}], claim) == claim) {
            return;
        }
        ++ages_checked_;
        const sim::TrueTime at = bed_.planet.node(node).clock().when_mono(claim.current_at);
        const auto& committed = committed_[record.state.follows];
        const auto later =
            std::ranges::upper_bound(committed, at, {}, [](auto& one) { return one.first; });
        const std::uint64_t was = later == committed.begin() ? 0 : std::prev(later)->second;
        if (*age < 0ns || was > claim.taken) {
            bed_.violate(
                fmt::format("node {} says that group {} is {} old; it has its home's log up to "
                            "index {}, but {} was committed then",
                            node, group, time::to_text(*age), claim.taken, was));
        }
    }

    // For each home: the commit indices, with the time at which a replica first applied each.
    std::map<GroupId, std::vector<std::pair<sim::TrueTime, std::uint64_t>>> committed_;
    std::map<std::pair<NodeId, GroupId>, Claim> claims_;  // The last ones checked.
    std::uint64_t& ages_checked_ = bed_.counter("ages checked");
};

}  // namespace

std::unique_ptr<Workload> make_staleness(Testbed& bed) {
    return std::make_unique<Staleness>(bed);
}

}  // namespace distkv::workloads
