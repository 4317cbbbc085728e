// What the leader of the directory does when the home of a partition falls silent or is stuck:
//
//     most of its replicas answer no probes, and no branch hears it;
//     or most of them cannot write, and a branch can                  ──► directory: FailOver
//     the branches enter the next epoch, which fences the old home off
//     its permission has run out; the foremost branch is known       ──► directory: MoveHome
//
// succession.h has the rules. Both commands name the epoch, so a leader with an old view changes
// nothing, and the next leader continues from the directory's state.
#pragma once

#include "control/failover/succession.h"
#include "control/probes/probes.h"

namespace distkv::control {

class Failovers {
public:
    // Answers Service::kSurvivors from now on; the question is empty.
    explicit Failovers(const Parts& parts);

    // Runs until it is cancelled.
    Task<void> run();

    // Asks all nodes that are not silent about the branches that they lead.
    Task<Survivors> ask_survivors();

    // How long a majority of the partition's voters has not been heard.
    [[nodiscard]] Duration silence_of(const directory::Branch& branch) const;

private:
    [[nodiscard]] Survivors led_here() const;
    Task<Survivors> led_by_node();
    [[nodiscard]] std::vector<GroupId> homes_in_doubt();
    Task<void> decide(Survivors survivors);
    [[nodiscard]] bool awaits_absent(const directory::MoveHome& move, const Survivors& survivors);
    Task<void> submit(directory::Command command);

    Parts parts_;
    // When this node first knew of each deposed home, by its group and epoch.
    std::map<std::pair<GroupId, std::uint64_t>, MonoTime> deposed_;
    // Since when each branch has given no answer, while a failover with loss waited for it.
    std::map<GroupId, MonoTime> absent_;
    world::Counterparts<Failovers> reactors_{parts_.world, *this};
};

}  // namespace distkv::control
