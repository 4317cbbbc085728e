// Answers listPending (api/cluster.h). A change is in force when the directory has no step left
// to take, every node has that directory, and the replicas of every region do what it says.
#include "admin/api/cluster.h"
#include "admin/routes/routes.h"
#include "directory/global.h"
#include "directory/pins.h"
#include "directory/splits.h"
#include "directory/spread.h"

namespace distkv::admin {

namespace {

// The partitions of one keyspace in one region, or all of them if it has no branches.
struct RegionalCopy {
    std::string name;  // "shop in eu-west"
    std::uint64_t partitions = 0;
    std::vector<GroupId> groups;
};

void add_copies(const directory::State& state, KeyspaceId id, std::vector<RegionalCopy>& copies) {
    const directory::Keyspace& keyspace = *state.find(id);
    if (keyspace.regions.empty()) {
        copies.push_back({keyspace.name, keyspace.partitions, state.branches_in(id)});
    }
    for (const directory::RegionId region : keyspace.regions) {
        copies.push_back({keyspace.name + " in " + state.cluster().regions.at(region).name,
                          keyspace.partitions, state.branches_in(id, region)});
    }
}

// A pause may leave a keyspace without a standby, which is then what the operator has asked for.
bool is_as_safe_as_set(const directory::Keyspace& keyspace, SafetyState state) {
    using enum SafetyState;
    return state == kProtected || state == kAsync || state == kOneRegion ||
           (state == kDegraded && !keyspace.paused.empty());
}

void add_steps_of_directory(const Safety& safety, KeyspaceId id, PendingList& list) {
    const directory::State& state = safety.state;
    const directory::Keyspace& keyspace = *state.find(id);
    const auto add = [&](std::uint64_t count, const std::string& what) {
        if (count > 0) {
            list.pending.push_back({keyspace.name + " " + what, count});
        }
    };
    const std::uint64_t changing = directory::changing_partitions(state, id);
    const std::uint64_t moving = moving_partitions(state, id);
    const std::uint64_t pinning = directory::unconfirmed_nodes(state, keyspace).size();
    add(keyspace.is_opening ? 1 : 0, "is still being opened");
    add(directory::next_spread(state, id) ? 1 : 0, "is not in all regions yet");
    add(changing, fmt::format("has the old mode in {} of its partitions", changing));
    add(moving, fmt::format("has the old home in {} of its partitions", moving));
    const std::uint64_t splitting = keyspace.partitions < keyspace.partitions_wanted
                                        ? keyspace.partitions_wanted - keyspace.partitions
                                        : homes_to_split(state, id).size();
    add(splitting, fmt::format("has {} partitions, and is still splitting", keyspace.partitions));
    add(pinning, fmt::format("waits for {} of the nodes to confirm its pin", pinning));
    if (has_safety(keyspace) && !is_as_safe_as_set(keyspace, safety.state_of(id))) {
        add(1, "is not protected (" + plain_text(to_json(safety.state_of(id))) + ")");
    }
}

// No change waits for a node that counts as dead, because it may never return. A pin is the
// exception, and add_steps_of_directory() reports that.
void add_silent_nodes(const directory::State& state,
                      const std::map<NodeId, std::optional<Readiness>>& answers,
                      std::vector<Pending>& pending) {
    for (const auto& [node, member] : state.contents().members) {
        const auto answer = answers.find(node);
        if (!member.is_removed() && !member.is_dead &&
            (answer == answers.end() || !answer->second)) {
            pending.push_back({fmt::format(
                "node {} in {} {}", node, state.cluster().regions.at(member.region).name,
                answer == answers.end() ? "does not answer" : "is too old to tell; upgrade it")});
        }
    }
}

void add_unready_copies(const std::vector<RegionalCopy>& copies,
                        const std::map<NodeId, std::optional<Readiness>>& answers,
                        std::vector<Pending>& pending) {
    std::set<GroupId> ready;
    std::set<GroupId> outdated;
    for (const auto& [node, answer] : answers) {
        if (answer) {
            ready.insert(answer->ready.begin(), answer->ready.end());
            outdated.insert(answer->outdated.begin(), answer->outdated.end());
        }
    }
    for (const RegionalCopy& copy : copies) {
        const auto done =
            static_cast<std::uint64_t>(std::ranges::count_if(copy.groups, [&](GroupId group) {
                return ready.contains(group) && !outdated.contains(group);
            }));
        if (done < copy.partitions) {
            pending.push_back(
                {fmt::format("{} has {} of {} partitions ready", copy.name, done, copy.partitions),
                 copy.partitions - done});
        }
    }
}

Task<Result<PendingList>> list_pending(const Parts& parts, ListPending request, Call& call) {
    CO_TRY(check_ready(parts, call));
    // Another node may have taken the change, and this one may not have heard of it yet.
    const time::Budget budget =
        CO_TRY(co_await confirm_caller(parts.directory, parts.service, call));
    if (request.keyspace) {
        const KeyspaceId id = CO_TRY(find_keyspace(parts.state(), *request.keyspace));
        if (parts.state().find(id)->state == directory::KeyspaceState::kDropping) {
            co_return fail(Errc::kNotFound, "the keyspace has been dropped");
        }
    }
    // The directory is judged first, so the nodes answer for that revision or a later one.
    PendingList list;
    std::vector<RegionalCopy> copies;
    for (const auto& [id, keyspace] : parts.state().contents().keyspaces) {
        if (keyspace.state == directory::KeyspaceState::kLive &&
            request.keyspace.value_or(keyspace.name) == keyspace.name) {
            add_steps_of_directory(parts.watch.safety(), id, list);
            add_copies(parts.state(), id, copies);
        }
    }
    const auto answers = co_await parts.watch.ask_for_readiness(request.age_ms_max, budget);
    // A silent node comes first, because it is the likely cause of all else.
    PendingList all;
    add_silent_nodes(parts.state(), answers, all.pending);
    std::ranges::move(list.pending, std::back_inserter(all.pending));
    add_unready_copies(copies, answers, all.pending);
    co_return all;
}

}  // namespace

Routes pending_routes(const Parts& parts) {
    return {route(kListPending, parts, list_pending)};
}

}  // namespace distkv::admin
