#include "directory/planet/planet_test.h"

#include <gtest/gtest.h>

#include "directory/branch.h"
#include "directory/overview.h"

namespace distkv::directory::test {

constexpr std::size_t kUnderWayMax = 40;

Planet::Planet(PlanetOptions options) : options_(options), rng_(options.seed) {
    deliver(bootstrap_of(1 + any(2) * 3, 1 + any(4)));
    for (int i = 0; i < 5; ++i) {
        join_one();
    }
    deliver_all();
    for (const auto& [node, member] : State(history_.now()).contents().members) {
        deliver(StartServing{node});
    }
}

std::string Planet::first_violation() const {
    return history_.violations().empty() ? "" : history_.violations().front();
}

const State& Planet::copy_of(const Node& node) const {
    return *history_.versions()[node.copy];
}

std::size_t Planet::some_version_from(std::size_t oldest) {
    // Advance only a little, so that stale copies are common.
    return std::min<std::size_t>(history_.newest(), oldest + any(4));
}

// ---- Commands on their way ----------------------------------------------------------------------

void Planet::propose(const Command& command) {
    under_way_.push_back(command);
    if (under_way_.size() > kUnderWayMax) {
        deliver_one();
    }
}

void Planet::deliver_one() {
    if (under_way_.empty()) {
        return;
    }
    const std::size_t which = any(under_way_.size());
    const Command command = under_way_[which];
    if (!rng_.chance(200'000)) {  // Otherwise it is delivered again.
        under_way_.erase(under_way_.begin() + static_cast<std::ptrdiff_t>(which));
    }
    if (!options_.faults || !rng_.chance(150'000)) {  // Otherwise it is lost.
        deliver(command);
    }
}

void Planet::deliver_all() {
    for (const Command& command : std::exchange(under_way_, {})) {
        deliver(command);
    }
}

void Planet::deliver(const Command& command) {
    const auto answer = history_.apply(command);
    counts_.refused += answer ? 0 : 1;
    if (!answer || !answer->changed) {
        return;
    }
    if (answer->node != kNoNode) {
        nodes_.try_emplace(answer->node, Node{.copy = history_.newest(), .has_read = true});
    }
    const bool lost = std::holds_alternative<ReplicaLost>(command);
    counts_.successors += lost && answer->replica != raft::kNobody ? 1 : 0;
    for (auto& [id, node] : nodes_) {
        const Member* member = history_.now().find(id);
        node.dead |= member == nullptr || member->is_removed();
    }
}

// ---- Time passes --------------------------------------------------------------------------------

void Planet::step() {
    people_step();
    for (auto& [id, node] : nodes_) {
        if (any(3) == 0) {
            node_step(id, node);
        }
    }
    for (auto& [id, group] : groups_) {
        if (any(3) == 0) {
            group_step(id, group);
        }
    }
    for (std::uint64_t left = any(6); left > 0; --left) {
        deliver_one();
    }
    judge();
}

// Checks that every destroyed voter is marked as lost in the directory.
void Planet::judge() {
    for (const auto& [id, group] : groups_) {
        const Branch* branch = history_.now().find(id);
        if (branch == nullptr ||
            history_.now().find(branch->keyspace)->state == KeyspaceState::kDropping) {
            continue;
        }
        for (const raft::Member& voter : group.now.voters) {
            const auto known = branch->replicas.find(voter.id);
            if (destroyed_.contains({id, voter.id}) &&
                (known == branch->replicas.end() || !known->second.lost)) {
                history_.complain("voter " + to_string(voter.id) + " of partition " +
                                  to_string(id) + " has been destroyed");
            }
        }
    }
}

void Planet::come_to_rest() {
    options_.faults = false;
    deliver_all();
    int quiet = 0;
    for (int round = 0; round < 300 && quiet < 25; ++round) {
        const std::size_t before = history_.newest();
        repair();
        for (auto& [id, node] : nodes_) {
            node.copy = std::max(node.copy, history_.newest() - any(3));
            node_step(id, node);
        }
        for (auto& [id, group] : groups_) {
            group_step(id, group);
        }
        deliver_all();
        judge();
        quiet = history_.newest() == before ? quiet + 1 : 0;
    }
    judge_rest();
}

namespace {

std::string text_of(const Branch& branch) {
    std::string text = "change " + std::to_string(branch.change) + ", reported " +
                       std::to_string(branch.reported_change) + " at " +
                       std::to_string(branch.reported_index) + ":";
    for (const auto& [id, replica] : branch.replicas) {
        text += " [" + to_string(id) + " on " + to_string(replica.node) +
                (replica.is_wanted() ? "" : " gone") + " since " + std::to_string(replica.since) +
                ", " + std::string(name_of(replica.role)) + (replica.lost ? ", lost" : "") +
                (replica.destroyed ? ", destroyed" : "") + "]";
    }
    return text;
}

}  // namespace

void Planet::judge_rest() {
    std::map<NodeId, std::map<GroupId, ReplicaId>> wanted;
    const Contents& contents = history_.now().contents();
    for (const auto& [id, keyspace] : contents.keyspaces) {
        if (keyspace.state != KeyspaceState::kLive) {
            history_.complain("keyspace " + to_string(id) + " is dropped for ever");
        }
    }
    for (const auto& [id, branch] : contents.branches) {
        const std::string name = "partition " + to_string(id);
        if (!has_quorum(id, groups_[id].now)) {
            history_.complain(name + " has lost its majority unnoticed: " + text_of(branch) +
                              "; its group: " + to_string(groups_[id].now));
        }
        if (is_changing(branch)) {
            history_.complain(name + " changes for ever: " + text_of(branch) +
                              "; its group: " + to_string(groups_[id].now));
        }
        const std::size_t factor = contents.keyspaces.at(branch.keyspace).replication_factor;
        if (wanted_voters(branch) != factor || branch.replicas.size() != factor) {
            history_.complain(name + " does not have the replicas that it should");
        }
        if (roles_of(groups_[id].now).size() != branch.replicas.size()) {
            history_.complain(name + " has members that nobody knows");
        }
        for (const auto& [replica, at] : branch.replicas) {
            wanted[at.node][id] = replica;
            if (contents.members.at(at.node).state != MemberState::kServing) {
                history_.complain(name + " stays on a node that drains");
            }
        }
    }
    for (const auto& [id, node] : nodes_) {
        if (!node.dead && node.disk != wanted[id]) {
            std::string text = "node " + to_string(id) + " has not the replicas that it should:";
            for (const auto& [group, replica] : node.disk) {
                text += " " + to_string(replica) + " of " + to_string(group) +
                        (wanted[id].contains(group) ? "" : " unwanted");
            }
            history_.complain(text);
        }
    }
}

// ---- The tests ----------------------------------------------------------------------------------

namespace {

constexpr int kSteps = 400;
constexpr std::uint32_t kManyLosses = 20'000;

std::string violation_of(PlanetOptions options, int steps = kSteps) {
    Planet planet(options);
    for (int i = 0; i < steps && planet.first_violation().empty(); ++i) {
        planet.step();
    }
    if (planet.first_violation().empty()) {
        planet.come_to_rest();
    }
    return planet.first_violation();
}

}  // namespace

Planet::Counts run_seeds(PlanetOptions options, std::uint64_t seeds) {
    Planet::Counts all;
    for (; seeds > 0; --seeds, ++options.seed) {
        Planet planet(options);
        for (int i = 0; i < kSteps; ++i) {
            planet.step();
        }
        planet.come_to_rest();
        EXPECT_EQ(planet.first_violation(), "") << "seed " << options.seed;
        const Planet::Counts& counts = planet.counts();
        all.founded += counts.founded;
        all.promoted += counts.promoted;
        all.destroyed += counts.destroyed;
        all.successors += counts.successors;
        all.majorities_lost += counts.majorities_lost;
        all.refused += counts.refused;
    }
    return all;
}

TEST(DirectoryPlanet, HoldsTogetherAndComesToRest) {
    const Planet::Counts counts = run_seeds({}, 12);
    EXPECT_GT(counts.founded, 60);
    EXPECT_GT(counts.promoted, 150);
    EXPECT_GT(counts.destroyed, 150);
    EXPECT_GT(counts.successors, 5);
    EXPECT_GT(counts.majorities_lost, 1);
    EXPECT_GT(counts.refused, 1000);
}

TEST(DirectoryPlanet, WithManyLossesToo) {
    const Planet::Counts counts = run_seeds({.seed = 1000, .losses_per_million = kManyLosses}, 8);
    EXPECT_GT(counts.successors, 20);
    EXPECT_GT(counts.majorities_lost, 4);
}

TEST(DirectoryPlanet, WithoutFaultsNoMajorityIsLost) {
    const Planet::Counts counts = run_seeds({.seed = 100, .faults = false}, 5);
    EXPECT_EQ(counts.majorities_lost, 0);
}

// Returns the first violation of the first seed that has one.
std::string shown_by(PlanetOptions options) {
    for (std::uint64_t left = 60; left > 0; --left, ++options.seed) {
        if (const std::string violation = violation_of(options); !violation.empty()) {
            return "seed " + std::to_string(options.seed) + ", " + violation;
        }
    }
    return "nothing";
}

TEST(DirectoryPlanet, NodesMustReadTheDirectoryBeforeTheyCreate) {
    const std::string shown = shown_by({.nodes_read_first = false});
    EXPECT_TRUE(shown.contains("is created again")) << shown;
}

TEST(DirectoryPlanet, LeadersMustReadTheDirectoryBeforeTheyChangeMembers) {
    const std::string shown = shown_by({.seed = 30, .leaders_read_first = false});
    EXPECT_TRUE(shown.contains("destroyed")) << shown;
}

#if DISTKV_MUTANTS

TEST(DirectoryPlanet, CatchesWhatIsPlanted) {
    const struct {
        const char* bug;
        const char* shows;
        std::uint32_t losses_per_million = 4'000;
        std::uint64_t first_seed = 1;
    } cases[] = {
        {"directory_reuses_replica_ids", "somebody else"},
        {"directory_places_twice_on_a_node", "wants two replicas on node"},
        {"directory_report_goes_back", "goes back"},
        {"directory_destroys_before_the_report", "destroyed"},
        {"directory_swaps_before_it_is_caught_up", "loses its majority by a change"},
        {"directory_trusts_the_last_report", "unnoticed", kManyLosses, 61},
    };
    for (const auto& [bug, shows, losses, seed] : cases) {
        const base::PlantedBug planted(bug);
        const std::string shown = shown_by({.seed = seed, .losses_per_million = losses});
        EXPECT_TRUE(shown.contains(shows)) << bug << ": " << shown;
    }
}

#endif

}  // namespace distkv::directory::test
