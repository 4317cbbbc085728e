#include "directory/state.h"

#include "directory/global.h"
#include "directory/spread.h"

namespace distkv::directory {

namespace {

using BySlot = BranchIndex::BySlot;

template <class Table, class Key>
auto find_in(const Table& table, const Key& key) {
    const auto found = table.find(key);
    return found == table.end() ? nullptr : &found->second;
}

const std::set<GroupId>& groups_in(const auto& table, const auto& key) {
    static const std::set<GroupId> none;
    const auto* const found = find_in(table, key);
    return found == nullptr ? none : *found;
}

}  // namespace

void BranchIndex::add(GroupId group, const Branch& branch) {
    const auto put = [entry = std::pair(branch.slots.from, group)](BySlot& groups) {
        if (!std::ranges::binary_search(groups, entry)) {
            // A slot has one home, and one branch in each region.
            CHECK(!std::ranges::binary_search(groups, entry.first, {}, &BySlot::value_type::first));
            groups.insert(std::ranges::lower_bound(groups, entry), entry);
        }
    };
    if (branch.is_twin()) {
        twins[branch.follows].insert(group);
        return;
    }
    if (branch.is_home()) {
        put(by_slot[branch.keyspace]);
    } else if (branch.is_follower()) {
        followers[branch.follows].insert(group);
    }
    if (branch.region != RegionId{}) {
        put(by_region[{branch.keyspace, branch.region}]);
    }
}

void BranchIndex::remove(GroupId group, const Branch& branch) {
    const auto erase = [entry = std::pair(branch.slots.from, group)](auto& index, const auto& key) {
        const auto found = index.find(key);
        if (found != index.end() && (std::erase(found->second, entry), found->second.empty())) {
            index.erase(found);
        }
    };
    if (branch.is_twin()) {
        if (twins[branch.follows].erase(group); twins[branch.follows].empty()) {
            twins.erase(branch.follows);
        }
    } else if (branch.is_home()) {
        erase(by_slot, branch.keyspace);
    } else if (const auto followed = followers.find(branch.follows); followed != followers.end()) {
        followed->second.erase(group);
    }
    followers.erase(group);
    erase(by_region, std::pair(branch.keyspace, branch.region));
}

// ---- State

Result<State> State::decode(ByteView bytes, std::uint64_t level_known) {
    State state;
    state.contents_ = TRY(Contents::decode(bytes, level_known));
    for (const auto& [group, branch] : state.contents_.branches) {
        state.index_.add(group, branch);
        for (const auto& [id, replica] : branch.replicas) {
            state.index_.by_node[replica.node].insert(group);
        }
    }
    return state;
}

const Member* State::find(NodeId node) const {
    return find_in(contents_.members, node);
}

const Member* State::find(const Incarnation& incarnation) const {
    for (const auto& [node, member] : contents_.members) {
        if (member.incarnation == incarnation) {
            return &member;
        }
    }
    return nullptr;
}

const Keyspace* State::find(KeyspaceId keyspace) const {
    return find_in(contents_.keyspaces, keyspace);
}

const Branch* State::find(GroupId group) const {
    return find_in(contents_.branches, group);
}

// Returns the one that is live, or else the newest of those that are being dropped.
std::optional<KeyspaceId> State::keyspace_named(std::string_view name) const {
    std::optional<KeyspaceId> newest;
    for (const auto& [id, keyspace] : contents_.keyspaces) {
        if (keyspace.name != name) {
            continue;
        }
        if (keyspace.state == KeyspaceState::kLive) {
            return id;
        }
        newest = id;
    }
    return newest;
}

std::optional<KeyspaceId> State::keyspace_numbered(std::uint64_t database) const {
    for (const auto& [id, keyspace] : contents_.keyspaces) {
        if (database != 0 && keyspace.database == database &&
            keyspace.state == KeyspaceState::kLive) {
            return id;
        }
    }
    return std::nullopt;
}

std::optional<RegionId> State::region_named(std::string_view name) const {
    for (const auto& [id, region] : cluster().regions) {
        if (region.name == name) {
            return id;
        }
    }
    return std::nullopt;
}

std::optional<GroupId> State::branch_of(KeyspaceId keyspace, SlotId slot, RegionId region) const {
    const Keyspace* found = find(keyspace);
    if (found == nullptr || found->state != KeyspaceState::kLive || slot.value >= model::kSlots) {
        return std::nullopt;
    }
    const auto branches =
        region == RegionId{} ? index_.by_region.end() : index_.by_region.find({keyspace, region});
    if (region != RegionId{} && branches == index_.by_region.end()) {
        return std::nullopt;
    }
    const BySlot& groups = region == RegionId{} ? index_.by_slot.at(keyspace) : branches->second;
    // Partitions are usually of one size, so the place can be computed. That is faster than the
    // binary search, in which the processor mispredicts half of the jumps.
    if (const std::size_t likely = slot.value * groups.size() / model::kSlots;
        likely + 1 < groups.size() && groups[likely].first <= slot &&
        slot < groups[likely + 1].first) {
        return groups[likely].second;
    }
    const auto next = std::ranges::upper_bound(groups, slot, {}, &BySlot::value_type::first);
    CHECK(next != groups.begin(), "partitions leave no gaps between their slots");
    return std::prev(next)->second;
}

const std::set<GroupId>& State::followers_of(GroupId group) const {
    return groups_in(index_.followers, group);
}

const std::set<GroupId>& State::twins_of(GroupId home) const {
    return groups_in(index_.twins, home);
}

const std::set<GroupId>& State::branches_on(NodeId node) const {
    return groups_in(index_.by_node, node);
}

std::vector<GroupId> State::branches_in(KeyspaceId keyspace, RegionId region) const {
    const BySlot* const found = region == RegionId{}
                                    ? find_in(index_.by_slot, keyspace)
                                    : find_in(index_.by_region, std::pair(keyspace, region));
    std::vector<GroupId> groups;
    for (const auto& [from, group] : found == nullptr ? BySlot{} : *found) {
        groups.push_back(group);
    }
    return groups;
}

// A node creates its next replica of a group only after it has destroyed the last.
std::optional<base::ReactorId> State::reactor_of(GroupId group, NodeId node) const {
    if (const Branch* const branch = find(group)) {
        for (const auto& [id, replica] : branch->replicas) {
            if (replica.node == node && !replica.destroyed) {
                return replica.reactor;
            }
        }
    }
    return std::nullopt;
}

std::uint64_t State::replicas_wanted(const Branch& branch) const {
    if (must_span(*this, branch)) {
        std::uint64_t all = 0;
        for (const auto& [region, seats] : seats_of(*this, *find(branch.keyspace))) {
            all += seats;
        }
        return std::max<std::uint64_t>(all, kSpanMin);
    }
    const std::uint64_t factor = contents_.keyspaces.at(branch.keyspace).replication_factor;
    if (branch.region == RegionId{}) {
        return factor;
    }
    if (stays_single(*this, branch)) {
        return 1;
    }
    const auto there = std::ranges::count_if(contents_.members, [&branch](const auto& at) {
        return at.second.region == branch.region && takes_replicas(at.second);
    });
    return std::clamp<std::uint64_t>(static_cast<std::uint64_t>(there), 1, factor);
}

std::vector<GroupId> State::sources_of(const Branch& branch) const {
    const auto group = branch_of(branch.keyspace, branch.slots.from, branch.region);
    std::vector<GroupId> sources =
        group && branch.rules().has_peers ? peers_of(*group) : std::vector{branch.follows};
    std::erase_if(sources, [this](GroupId one) {
        const Branch* const source = find(one);
        return source == nullptr || source->deposed != Deposed::kNo || has_lost_majority(*source);
    });
    return sources;
}

bool State::needs_rebuilding(const Branch& branch) const {
    return has_lost_majority(branch) && !sources_of(branch).empty();
}

std::vector<GroupId> State::peers_of(GroupId group) const {
    const Branch& branch = contents_.branches.at(group);
    const Keyspace& keyspace = contents_.keyspaces.at(branch.keyspace);
    std::vector<GroupId> peers;
    for (const RegionId region : keyspace.regions) {
        const auto peer = branch.rules().has_peers
                              ? branch_of(branch.keyspace, branch.slots.from, region)
                              : std::nullopt;
        if (peer && peer != group) {
            peers.push_back(*peer);
        }
    }
    return peers;
}

std::vector<GroupId> State::others_of(GroupId home) const {
    std::vector<GroupId> others = peers_of(home);
    std::ranges::copy(followers_of(home), std::back_inserter(others));
    std::ranges::sort(others);
    return others;
}

GroupId State::writer_for(GroupId home, NodeId node) const {
    for (const GroupId peer : peers_of(home)) {
        if (find(node) != nullptr && find(node)->region == find(peer)->region) {
            return peer;
        }
    }
    return home;
}

bool State::was_dropped(KeyspaceId keyspace, const model::Origin& origin) const {
    return find(keyspace) != nullptr && origin.is_active() && find(group_of(origin)) == nullptr &&
           may_be_dropped(*find(keyspace), origin);
}

bool State::is_paused(const Branch& branch) const {
    return std::ranges::binary_search(contents_.keyspaces.at(branch.keyspace).paused,
                                      branch.region);
}

bool State::is_dropping(const Branch& branch) const {
    return contents_.keyspaces.at(branch.keyspace).state == KeyspaceState::kDropping;
}

std::optional<GroupId> State::home_wanted(GroupId home) const {
    const Branch& branch = contents_.branches.at(home);
    const RegionId wanted = region_wanted(branch);
    if (!branch.is_home() || wanted == RegionId{} || wanted == branch.region) {
        return std::nullopt;
    }
    return branch_of(branch.keyspace, branch.slots.from, wanted);
}

RegionId State::region_wanted(const Branch& branch) const {
    const Keyspace& keyspace = contents_.keyspaces.at(branch.keyspace);
    for (const auto& [tag, region] : keyspace.tags) {
        if (has_tag(branch, tag)) {
            return region;
        }
    }
    return keyspace.regions.empty() ? RegionId{} : keyspace.regions.front();
}

bool State::may_lose(const Branch& home) const {
    return home.deposed == Deposed::kAtAnyCost ||
           (home.deposed != Deposed::kNo &&
            find(home.keyspace)->protection.failover == FailoverRule::kAlways);
}

std::uint64_t State::policy_version_of(const Branch& branch) const {
    return contents_.keyspaces.at(branch.keyspace).policy_version + branch.own_versions();
}

model::Prefixes State::prefixes_of(const Keyspace& keyspace) const {
    model::Prefixes prefixes{.own = keyspace.prefix};
    for (const auto& [number, child] : keyspace.children) {
        prefixes.ceded.push_back(find(child)->prefix);
    }
    return prefixes;
}

KeyspaceId State::holder_of(KeyspaceId keyspace, ByteView key) const {
    if (const Keyspace* const parent = find(keyspace)) {
        for (const auto& [number, child] : parent->children) {
            if (model::placing_name(key).starts_with(find(child)->prefix)) {
                return child;
            }
        }
    }
    return keyspace;
}

// ---- The feature level

std::uint64_t feature_level_possible(const State& state) {
    std::uint64_t least = UINT64_MAX;
    for (const auto& [node, member] : state.contents().members) {
        least = member.is_removed() ? least : std::min(least, member.info.feature_level);
    }
    return state.exists() ? least : 0;
}

std::vector<NodeId> holding_back(const State& state) {
    std::vector<NodeId> nodes;
    bool some_know_more = false;
    for (const auto& [node, member] : state.contents().members) {
        if (member.is_removed()) {
            continue;
        }
        if (member.info.feature_level > state.cluster().feature_level) {
            some_know_more = true;
        } else {
            nodes.push_back(node);
        }
    }
    return some_know_more ? nodes : std::vector<NodeId>{};
}

Result<void> check_feature_level(const State& state, const Command& command) {
    const std::uint64_t needed = feature_level_of(command);
    const std::uint64_t now = state.cluster().feature_level;
    if (needed <= std::max<std::uint64_t>(now, 1)) {
        return {};
    }
    std::string who;
    for (const NodeId node : holding_back(state)) {
        who += (who.empty() ? "; upgrade these nodes first: " : ", ") + to_string(node);
    }
    return fail(Errc::kInvalid, "'{}' needs feature level {}, and the cluster is at {}{}",
                name_of(command), needed, now, who);
}

}  // namespace distkv::directory
