// Spreads a keyspace over a home and branches in other regions, and checks:
//
//  - A branch is no older than it claims. It has all that its home had committed at that moment.
//  - Home and branches hold the same data at the same position in the home's log.
//  - After a quiet period, the branches have caught up with their homes.
#include <algorithm>
#include <iterator>

#include "crdt/merge.h"
#include "directory/branch.h"
#include "scenario/cluster_planet.h"
#include "storage/version_walk.h"
#include "time/duration_text.h"

namespace distkv::scenario {

using base::GroupId;
using base::NodeId;
using storage::VersionWalk;
using world::Task;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kRegionsPoll = 200ms;
constexpr time::Duration kRegionsPatience = 5s;
constexpr time::Duration kAgeMax = 5s;  // When all is well.
constexpr model::KeyspaceId kKeyspace{1};
constexpr std::size_t kBringBytes = std::size_t{256} << 10;

using Contents = std::map<std::string, std::string>;

// Returns a digest of each live key. The names omit the space, which differs from group to group.
Task<base::Result<Contents>> contents_of(partition::Store& store, partition::Record record,
                                         const storage::Snapshot& at) {
    Contents contents;
    const storage::Range rows = storage::slots(record.state.space(), record.state.slots);
    const std::size_t space = storage::space_prefix(record.state.space()).size();
    VersionWalk walk = CO_TRY(VersionWalk::over(store.engine(), rows, &at, &record.seen));
    VersionWalk::Place place = CO_TRY(walk.seek(rows.from));
    std::map<std::string, crdt::KeyState> states;
    while (place != VersionWalk::Place::kEnd) {
        if (place == VersionWalk::Place::kWouldBlock) {
            CO_TRY(co_await store.engine().prefetch_ranges({walk.missing()}, kBringBytes, &at));
            place = CO_TRY(walk.resume());
            continue;
        }
        if (place == VersionWalk::Place::kAtCell) {
            const std::size_t end = CO_TRY(storage::extents_of(walk.raw_key())).key;
            states[std::string(walk.raw_key().substr(space, end - space))].put(CO_TRY(walk.cell()));
        }
        place = CO_TRY(walk.next());
    }
    for (const auto& [name, state] : states) {
        base::Encoder digest;
        if (crdt::digest(state, digest)) {
            contents[name] = digest.view();
        }
    }
    co_return contents;
}

std::string first_difference(const Contents& one, const Contents& other) {
    for (const auto& [name, cells] : one) {
        const auto found = other.find(name);
        if (found == other.end() || found->second != cells) {
            return name.substr(sizeof(std::uint16_t), name.size() - 2 * sizeof(std::uint16_t)) +
                   (found == other.end() ? " is not there" : " is another");
        }
    }
    return one == other ? "" : "there is more";
}

std::optional<directory::Command> next_setting(const directory::Keyspace& keyspace,
                                               bool disasters) {
    constexpr directory::Protection kAsync{.acknowledge = directory::Acknowledge::kAsync};
    if (!disasters && keyspace.protection != kAsync) {
        return directory::SetProtection{kKeyspace, keyspace.policy_version, kAsync};
    }
    if (!keyspace.regions.empty() && keyspace.level != model::Level::kSession) {
        return directory::SetLevel{kKeyspace, keyspace.policy_version, model::Level::kSession};
    }
    return std::nullopt;
}

}  // namespace

std::string ClusterPlanet::region_of(NodeId node) const {
    const std::uint64_t place = stands_like(node).value - 1;
    return run_.branches ? std::string(run_.regions[place % run_.regions.size()]) : "here";
}

// Only in the first region does each node have a rack of its own. So a planner that looked at racks
// alone would put all replicas there.
std::string ClusterPlanet::rack_of(NodeId node) const {
    const bool is_first = run_.branches && region_of(node) == run_.regions.front();
    return is_first ? "rack-" + to_string(node) : "";
}

std::size_t ClusterPlanet::replicas_wanted() const {
    return std::min<std::size_t>(run_.nodes / (run_.branches ? run_.regions.size() : 1), 3);
}

// Names some regions of the keyspace, and later all, unless it has spread there by itself. It waits
// until those regions have a node. Without disasters the keyspace is async, so no home fails over.
Task<void> ClusterPlanet::open_regions(node::Running& running) {
    base::Rng rng = rng_.fork("regions");
    const std::int64_t begins = run_.disasters ? 0 : rng.between(0, (run_.length / 10).count());
    const std::int64_t grows =
        run_.disasters ? 0 : begins + rng.between(0, (run_.length / 5).count());
    const std::size_t at_first = 2 + rng.below(run_.regions.size() - 1);
    std::int64_t moves = grows + rng.between(0, (run_.length / 3).count());
    for (;; co_await running.world.sleep_for(kRegionsPoll)) {
        const directory::State& state = running.directory.state();
        const directory::Keyspace* keyspace = state.find(kKeyspace);
        const std::size_t wanted = now() > grows ? run_.regions.size() : at_first;
        if (keyspace == nullptr) {
            continue;
        }
        const auto submit = [&running](directory::Command command) {
            return running.directory.submit(
                std::move(command),
                time::Budget::starting(running.world.mono_now(), kRegionsPatience));
        };
        if (auto setting = next_setting(*keyspace, run_.disasters)) {
            static_cast<void>(co_await submit(*std::move(setting)));
            continue;
        }
        if (now() < begins) {
            continue;
        }
        if (keyspace->regions.size() >= wanted) {
            // Later the home moves from region to region, as often as time allows.
            const bool may_move =
                !run_.disasters || (run_.random_disasters && running.world.node() == NodeId{2});
            if (may_move && now() > moves && now() < (run_.length * 3 / 5).count()) {
                moves = now() + rng.between(time::Duration(1s).count(), (run_.length / 5).count());
                std::vector<directory::RegionId> regions = keyspace->regions;
                if (!run_.disasters && run_.seed % 3 == 0 && rng.below(3) == 0) {
                    regions.pop_back();  // A far region leaves, and is added again below.
                } else {
                    std::ranges::rotate(regions, std::next(regions.begin()));
                }
                static_cast<void>(co_await submit(
                    directory::SetRegions{.keyspace = kKeyspace,
                                          .expected_version = keyspace->policy_version,
                                          .regions = std::move(regions)}));
            }
            continue;
        }
        directory::SetRegions set{
            .keyspace = kKeyspace, .expected_version = keyspace->policy_version, .regions = {}};
        for (std::size_t i = 0; i < wanted; ++i) {
            if (const auto region = state.region_named(run_.regions[i])) {
                set.regions.push_back(*region);
            }
        }
        if (set.regions.size() == wanted) {
            static_cast<void>(co_await submit(std::move(set)));
        }
    }
}

// Runs after every event. A home's entry counts as committed once a replica has applied it.
void ClusterPlanet::look_at_age(node::Running& running, const partition::StoreMachine& machine,
                                GroupId group) {
    const partition::Record& record = machine.now();
    if (!run_.branches || !record.state.is_decided()) {
        return;
    }
    if (record.state.is_home()) {
        auto& committed = committed_[group];
        if (committed.empty() || committed.back().second < record.mark.at.index) {
            committed.emplace_back(planet_->stage().now(), record.mark.at.index);
        }
        return;
    }
    const auto age = running.partitions.replicas.age_of(group);
    if (!age) {
        return;
    }
    const NodeId node = running.world.node();
    const Age said{.current_at = running.world.mono_now() - *age, .taken = record.followed.index};
    if (std::exchange(ages_[{node, group}], said) == said) {
        return;
    }
    ++counts_.ages_judged;
    const sim::TrueTime at = planet_->node(node).clock().when_mono(said.current_at);
    const auto& committed = committed_[record.state.follows];
    const auto later =
        std::ranges::upper_bound(committed, at, {}, [](auto& one) { return one.first; });
    const std::uint64_t was = later == committed.begin() ? 0 : std::prev(later)->second;
    if (*age < 0ns || was > said.taken) {
        violate("node " + to_string(node) + " says that group " + to_string(group) + " is " +
                time::to_text(*age) + " old; it has its home's log up to " +
                std::to_string(said.taken) + ", and " + std::to_string(was) +
                " was committed then");
    }
}

Task<void> ClusterPlanet::read_all(node::Running& running, GroupId group) {
    const partition::StoreMachine* const machine = running.store.find(group);
    if (machine == nullptr || !machine->now().state.is_decided() || !machine->is_exact()) {
        co_return;
    }
    const partition::Record record = machine->now();
    const auto snapshot = running.store.engine().snapshot();
    auto contents = co_await contents_of(running.store, record, *snapshot);
    if (!contents) {
        violate("a state cannot be read: " + to_string(contents.error()));
        co_return;
    }
    const State at = record.state.is_home() ? State{group, record.mark.at.index}
                                            : State{record.followed.source, record.followed.index};
    contents_[at].push_back({running.world.node(), group, *std::move(contents)});
}

void ClusterPlanet::compare_branches() {
    for (const auto& [at, replicas] : contents_) {
        const auto home = std::ranges::find(replicas, at.group, &Replica::group);
        for (const Replica& replica : replicas) {
            if (home == replicas.end() || replica.group == at.group) {
                continue;
            }
            ++counts_.branches_compared;
            const std::string difference = first_difference(home->cells, replica.cells);
            if (!difference.empty()) {
                violate("group " + to_string(replica.group) + " on node " +
                        to_string(replica.node) + " has followed group " + to_string(at.group) +
                        " up to " + std::to_string(at.index) + ", and " + difference);
            }
        }
    }
}

void ClusterPlanet::judge_regions(const directory::State& state) {
    const std::size_t homes = state.branches_in(kKeyspace).size();
    for (const std::string_view name : run_.regions) {
        const auto region = state.region_named(name);
        if (!region || state.branches_in(kKeyspace, *region).size() != homes) {
            miss("not all partitions have a branch in " + std::string(name));
        }
    }
}

void ClusterPlanet::judge_branch(const directory::State& state, GroupId group,
                                 const directory::Branch& branch) {
    const std::string name = "group " + to_string(group);
    if (branch.region == directory::RegionId{}) {
        miss(name + " is in no region yet");
        return;
    }
    const std::string& region = state.cluster().regions.at(branch.region).name;
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.is_wanted() && region_of(replica.node) != region) {
            std::string where = " is in ";
            where.append(region).append(" and has a replica on node ");
            miss(name + where.append(to_string(replica.node)));
        }
    }
    if (branch.is_home()) {
        return;
    }
    std::optional<time::Duration> age;
    for (const auto& [node, running] : up_) {
        age = age ? age : running->partitions.replicas.age_of(group);
    }
    if (!age || *age > kAgeMax) {
        miss(name + " in " + region + " does not know that it has everything: " +
             (age ? "it is " + time::to_text(*age) + " old" : "nobody has told it"));
    }
}

}  // namespace distkv::scenario
