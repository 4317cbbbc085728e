#include "directory/splits.h"

#include "directory/apply/commands.h"
#include "directory/branch.h"
#include "directory/global.h"
#include "model/slot.h"

namespace distkv::directory {

namespace {

// A region that is added needs a branch of each partition, so splits leave room for those.
constexpr std::size_t kBranchesBySplitsMax = kPartitionsMax / 2;

std::vector<GroupId> home_and_followers(const State& state, GroupId home) {
    std::vector<GroupId> all = state.others_of(home);
    all.push_back(home);
    return all;
}

// What must hold from the beginning of a split to its end.
Result<void> check_can_go_on(const State& state, GroupId group) {
    const Branch& home = *state.find(group);
    const Keyspace& keyspace = *state.find(home.keyspace);
    const auto fails_over = [&state](GroupId one) {
        return state.find(one)->deposed != Deposed::kNo;
    };
    const std::pair<bool, const char*> obstacles[] = {
        {keyspace.state != KeyspaceState::kLive, "the keyspace is being dropped"},
        {cause_of_split(state, home) == SplitCause::kNone, "the partition has no cause to split"},
        // A restore or an import keeps a cursor in each partition, and a new half would have none.
        {keyspace.access != model::Access::kReadWrite,
         "it needs access=readwrite, which an import or a restore sets at its end"},
        {keyspace.has_goal() || (keyspace.is_global() && !keyspace.regions.empty()) ||
             has_outliers(state, home),
         "its mode is changing"},
        {!keyspace.paused.empty(), "one of its regions is paused"},
        {state.followers_of(group).size() + 1 < keyspace.regions.size(),
         "one of its regions has no copy yet"},
        // A failover with loss cuts all partitions at one stamp, and counts them to know its end.
        {std::ranges::any_of(state.branches_in(home.keyspace), fails_over), "it is failing over"},
        {state.home_wanted(group).has_value(), "its home is moving"}};
    for (const auto& [is_there, what] : obstacles) {
        if (is_there) {
            return fail(Errc::kInvalid, what);
        }
    }
    return {};
}

// The planner does not move or replace the replicas of a twin. A new twin is cheap, and is made
// where its branch is by then. A replica that has left its group only waits for its node to
// destroy it.
bool has_all_its_replicas(const State& state, const Branch& branch) {
    return std::ranges::all_of(branch.replicas, [&state](const auto& at) {
        const Member& member = *state.find(at.second.node);
        return at.second.is_wanted() ? takes_replicas(member) && !member.is_dead
                                     : at.second.role == Role::kNone;
    });
}

}  // namespace

std::uint64_t partitions_for_machines(const State& state) {
    constexpr std::uint64_t kForMachinesMax = 64;
    std::map<RegionId, std::uint64_t> reactors;
    std::uint64_t most = 2;
    for (const auto& [node, member] : state.contents().members) {
        most = std::max(
            most, reactors[member.region] += takes_replicas(member) ? member.info.reactors : 0);
    }
    return std::bit_ceil(std::min(most, kForMachinesMax));
}

SplitCause cause_of_split(const State& state, const Branch& home) {
    const Keyspace& keyspace = *state.find(home.keyspace);
    const std::uint64_t share = model::kSlots / width_of(home.slots);
    if (keyspace.growth != Growth::kSharded) {
        return share < keyspace.partitions_wanted ? SplitCause::kOperator : SplitCause::kNone;
    }
    return home.wants_split == SplitCause::kNone && share < partitions_for_machines(state)
               ? SplitCause::kMachines
               : home.wants_split;
}

std::vector<GroupId> homes_to_split(const State& state, KeyspaceId id) {
    const Keyspace& keyspace = *state.find(id);
    if ((keyspace.growth != Growth::kSharded &&
         keyspace.partitions >= keyspace.partitions_wanted) ||
        keyspace.state != KeyspaceState::kLive) {
        return {};
    }
    const auto width = [&state](GroupId home) { return width_of(state.find(home)->slots); };
    std::vector<GroupId> homes = state.branches_in(id);
    std::erase_if(homes, [&state](GroupId home) {
        return cause_of_split(state, *state.find(home)) == SplitCause::kNone;
    });
    std::ranges::sort(homes, {},
                      [&](GroupId home) { return std::pair(model::kSlots / width(home), home); });
    return homes;
}

Result<void> check_can_split(const State& state, GroupId home) {
    TRY(check_can_go_on(state, home));
    const std::vector<GroupId> all = home_and_followers(state, home);
    if (std::ranges::any_of(all, [&state](GroupId group) {
            return is_changing(*state.find(group)) ||
                   !has_all_its_replicas(state, *state.find(group));
        })) {
        return fail(Errc::kInvalid,
                    "its replicas are moving, or are on nodes that are dead or leaving");
    }
    if (state.contents().branches.size() + all.size() > kBranchesBySplitsMax) {
        return fail(Errc::kInvalid,
                    "splits stop when the cluster has {} partitions, counted in each "
                    "region",
                    kBranchesBySplitsMax);
    }
    return {};
}

std::string_view name_of(Growth growth) {
    static constexpr std::array<std::string_view, 3> kNames = {"fixed", "auto", "sharded"};
    return kNames.at(std::to_underlying(growth));
}

std::string_view name_of(SplitCause cause) {
    static constexpr std::array<std::string_view, 5> kNames = {"none", "operator", "machines",
                                                               "load", "size"};
    return kNames.at(std::to_underlying(cause));
}

std::string_view explain(SplitCause cause) {
    static constexpr std::array<std::string_view, 5> kReasons = {
        "", "an operator has raised the number", "there are machines for more partitions",
        "a partition keeps its thread busy", "a partition has become large"};
    return kReasons.at(std::to_underlying(cause));
}

std::string_view explain(SplitTrouble trouble) {
    static constexpr std::array<std::string_view, 9> kReasons = {
        "",
        "the new copy in a region did not answer",
        "a node has too little free disk space for a second copy of the partition",
        "one half would be above its share of maxmemory, as a large {hash tag} makes it",
        "a transaction did not end",
        "a region did not get the last writes in time",
        "a tenth of its writes use keys without a common {hash tag}, and would become slower",
        "a hot key or a {hash tag} has nearly all of the partition's load or size",
        "no other thread of its region has time for a half"};
    return kReasons.at(std::to_underlying(trouble));
}

Result<void> check_growth(const Policy& policy, std::uint64_t partitions) {
    // The origins of active writes, the chains of the audit, and the cursors of a view all belong
    // to their partitions. A tag names the home of its whole partition.
    const bool has_peers = rules_of(policy.wanted_mode()).has_peers;
    const char* const what = has_peers              ? "with mode=active"
                             : policy.is_audited    ? "with audit=on"
                             : !policy.tags.empty() ? "with tags"
                             : !policy.view.empty() || policy.source != KeyspaceId{}
                                 ? "that is a view"
                                 : nullptr;
    if (what == nullptr ||
        (policy.growth == Growth::kFixed && partitions >= policy.partitions_wanted)) {
        return {};
    }
    return fail(Errc::kInvalid,
                "a keyspace {} cannot split, and needs a fixed number of partitions; "
                "first set partitions={} or more{}, and let it finish growing",
                what, std::bit_ceil(partitions),
                has_peers && policy.is_atomic ? " and atomic=partition" : "");
}

Result<void> check_new_number(const State& state, KeyspaceId id, const Policy& next) {
    const Keyspace& keyspace = *state.find(id);
    if (keyspace.may_have_conflicts()) {
        return fail(Errc::kInvalid,
                    "partitions: a keyspace that is or was active cannot split; restore a backup "
                    "into a new keyspace with more partitions");
    }
    // Its chains would end, and its anchors could not be told from those of a tampered journal.
    if (keyspace.was_audited) {
        return fail(Errc::kInvalid,
                    "partitions: a keyspace that has had audit=on cannot split; restore a backup "
                    "into a new keyspace with more partitions");
    }
    if (next.growth != Growth::kFixed) {
        const bool fits = next.partitions_wanted == 0 &&
                          (next.growth == Growth::kSharded || keyspace.partitions == 1);
        return fits ? Result<void>()
                    : fail(Errc::kInvalid,
                           "partitions: auto begins with one, and partitions never merge; use "
                           "sharded, or restore a backup into a new keyspace");
    }
    std::uint64_t least = 1;
    for (const GroupId home : state.branches_in(id)) {
        least = std::max(least, model::kSlots / width_of(state.find(home)->slots));
    }
    const std::uint64_t wanted = next.partitions_wanted;
    if (!model::can_cut_into(wanted) || wanted < least) {
        return fail(Errc::kInvalid,
                    "partitions: must be a power of two from {} on, since partitions "
                    "never merge; to have fewer, restore a backup into a new keyspace",
                    least);
    }
    const std::size_t more =
        (wanted - keyspace.partitions) * std::max(1UZ, keyspace.regions.size());
    if (more > 0 && state.contents().branches.size() + more > kBranchesBySplitsMax) {
        return fail(Errc::kInvalid,
                    "partitions: splits stop when the cluster has {}, counted in each "
                    "region, and these would bring it to {}",
                    kBranchesBySplitsMax, state.contents().branches.size() + more);
    }
    return {};
}

// ---- Commands

Result<Answer> run(Editor& state, const AskForSplit& command) {
    const Branch& home = *TRY(state.home_at(command.group, command.epoch));
    Keyspace& keyspace = state.at(home.keyspace);
    if (keyspace.growth == Growth::kFixed || width_of(home.slots) == 1) {
        return fail(Errc::kInvalid, "the partition does not split by itself");
    }
    if (home.wants_split != SplitCause::kNone) {
        return Answer{};
    }
    if (command.cause == SplitCause::kNone) {
        return Answer{.changed = std::exchange(keyspace.split_trouble, command.but) != command.but};
    }
    if (std::exchange(keyspace.growth, Growth::kSharded) != Growth::kSharded) {
        ++keyspace.policy_version;
    }
    keyspace.split_trouble = SplitTrouble::kNone;
    for (const GroupId group : home_and_followers(state, command.group)) {
        state.at(group).wants_split = command.cause;
    }
    return Answer{.changed = true};
}

Result<Answer> run(Editor& state, const BeginSplit& command) {
    const Branch home = *TRY(state.home_at(command.group, command.epoch));
    if (!state.twins_of(command.group).empty()) {
        return Answer{};
    }
    TRY(check_can_split(state, command.group));
    for (const GroupId group : home_and_followers(state, command.group)) {
        state.add_branch({.keyspace = home.keyspace,
                          .slots = home.slots,
                          .epoch = home.epoch,
                          .region = state.find(group)->region,
                          .follows = command.group,
                          .splits = home.splits,
                          .twin_since = state.find(home.keyspace)->policy_version},
                         wanted_nodes(*state.find(group)));
    }
    return Answer{.changed = true};
}

Result<Answer> run(Editor& state, const Split& command) {
    if (const Branch* const first =
            command.twins.empty() ? nullptr : state.find(command.twins.front());
        first != nullptr && !first->is_twin() && first->epoch > command.epoch) {
        return Answer{};
    }
    const Branch home = *TRY(state.home_at(command.group, command.epoch));
    if (command.twins.empty() ||
        !std::ranges::equal(command.twins, state.twins_of(command.group))) {
        return fail(Errc::kInvalid, "the split of partition {} has been given up", command.group);
    }
    std::map<RegionId, GroupId> twin_in;
    for (const GroupId twin : command.twins) {
        twin_in[state.find(twin)->region] = twin;
    }
    CHECK(twin_in.size() == state.followers_of(command.group).size() + 1, "one in each region");
    CHECK(home.deposed == Deposed::kNo, "a failover drops the twins");
    CHECK(width_of(home.slots) > 1, "the lower half would have no slot");
    const GroupId new_home = twin_in.at(home.region);
    const model::SlotRange upper = upper_half(home.slots);
    for (const GroupId group : home_and_followers(state, command.group)) {
        Branch& lower = state.at(group);
        lower.slots.until = upper.from;
        lower.wants_split = SplitCause::kNone;
        ++lower.splits;
    }
    state.begin_epoch(command.group, command.group);
    for (const GroupId group : command.twins) {
        state.index().remove(group, *state.find(group));
    }
    for (const GroupId group : command.twins) {
        Branch& twin = state.at(group);
        CHECK(twin.epoch == home.epoch, "it may have the log of an earlier home");
        twin.twin_since = 0;
        twin.slots = upper;
        twin.epoch = home.epoch + 1;
        twin.splits = home.splits + 1;
        twin.split_at = command.split_at;
        twin.follows = group == new_home ? GroupId{} : new_home;
        state.index().add(group, twin);
    }
    // The new home must wait for the same regions from its first write on. A standby whose region
    // has left stays as it is: it never answers, until the home replaces it.
    const auto twins_for = [&](std::vector<GroupId> groups) {
        for (GroupId& group : groups) {
            group = state.find(group) != nullptr ? twin_in.at(state.find(group)->region) : group;
        }
        std::ranges::sort(groups);
        return groups;
    };
    Branch& next = state.at(new_home);
    next.after = std::max(command.after, home.after);
    next.inherits = command.split_at;
    if (!MUTANT(directory_splits_without_standbys)) {
        next.standbys = {.wanted = twins_for(home.standbys.wanted),
                         .confirmed = twins_for(home.standbys.confirmed)};
    }
    Keyspace& keyspace = state.at(home.keyspace);
    ++keyspace.partitions;
    if (keyspace.differing.contains(home.slots.from)) {  // The difference may lie in either half.
        keyspace.differing.insert(upper.from);
    }
    CHECK(state.branch_of(home.keyspace, home.slots.from) == command.group);
    CHECK(state.branch_of(home.keyspace, upper.from) == new_home, "each slot has one home");
    CHECK(state.branches_in(home.keyspace).size() == keyspace.partitions);
    CHECK(state.twins_of(command.group).empty(), "the upper half would be dropped as outdated");
    ++keyspace.splits[cause_of_split(state, home)];
    keyspace.split_trouble = SplitTrouble::kNone;
    return Answer{.changed = true};
}

Result<Answer> run(Editor& state, const GiveUpSplit& command) {
    const Branch& home = *TRY(state.home_at(command.group, command.epoch));
    if (state.twins_of(command.group).empty()) {
        return Answer{};
    }
    state.at(home.keyspace).split_trouble = command.why;
    state.begin_epoch(command.group, command.group);
    return Answer{.changed = true};
}

// It runs after every command, so no other command needs to know about twins.
void drop_outdated_twins(Editor& state) {
    const auto is_current = [&](GroupId group, const std::set<GroupId>& twins) {
        const Branch* const home = state.find(group);
        const auto fits = [&](GroupId one) {
            const Branch& twin = *state.find(one);
            return twin.epoch == home->epoch &&
                   twin.twin_since == state.find(twin.keyspace)->policy_version &&
                   has_all_its_replicas(state, twin);
        };
        return home != nullptr && home->is_home() && std::ranges::all_of(twins, fits) &&
               twins.size() == state.followers_of(group).size() + 1 &&
               check_can_go_on(state, group);
    };
    std::vector<GroupId> outdated;
    for (const auto& [home, twins] : state.index().twins) {
        if (!is_current(home, twins)) {
            outdated.insert(outdated.end(), twins.begin(), twins.end());
        }
    }
    for (const GroupId twin : outdated) {
        CHECK(state.find(twin)->is_twin(), "only a twin can be dropped without a loss");
        state.forget_branch(twin);
    }
}

}  // namespace distkv::directory
