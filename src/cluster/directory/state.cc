#include "directory/state.h"

#include "directory/feature_level.h"

namespace distkv::directory {
namespace {

template <class Table, class Key>
auto find_in(const Table& table, const Key& key) {
    const auto found = table.find(key);
    return found == table.end() ? nullptr : &found->second;
}

}  // namespace

Result<Answer> State::apply(const Command& command) {
    if (!exists() && !std::holds_alternative<Bootstrap>(command)) {
        return fail(Errc::kInvalid, "there is no cluster yet: bootstrap it first");
    }
    TRY(check_feature_level(*this, command));
    const Answer answer = TRY(std::visit([&](const auto& which) { return run(which); }, command));
    if (answer.changed) {
        drop_outdated_twins();
        ++contents_.cluster.revision;
        note_decision(command);
        note_events(command);
    }
    return answer;
}

Result<State> State::decode(ByteView bytes, std::uint64_t level_known) {
    State state;
    state.contents_ = TRY(Contents::decode(bytes, level_known));
    state.index();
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
        region == RegionId{} ? by_region_.end() : by_region_.find({keyspace, region});
    if (region != RegionId{} && branches == by_region_.end()) {
        return std::nullopt;
    }
    const BySlot& groups = region == RegionId{} ? by_slot_.at(keyspace) : branches->second;
    // Partitions are usually of one size. A search mispredicts half of its branches.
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
    static const std::set<GroupId> none;
    const auto found = followers_.find(group);
    return found == followers_.end() ? none : found->second;
}

const std::set<GroupId>& State::twins_of(GroupId home) const {
    static const std::set<GroupId> none;
    const auto found = twins_.find(home);
    return found == twins_.end() ? none : found->second;
}

const std::set<GroupId>& State::branches_on(NodeId node) const {
    static const std::set<GroupId> none;
    const auto found = by_node_.find(node);
    return found == by_node_.end() ? none : found->second;
}

std::vector<GroupId> State::branches_in(KeyspaceId keyspace, RegionId region) const {
    const BySlot* const found = region == RegionId{}
                                    ? find_in(by_slot_, keyspace)
                                    : find_in(by_region_, std::pair(keyspace, region));
    std::vector<GroupId> groups;
    for (const auto& [from, group] : found == nullptr ? BySlot{} : *found) {
        groups.push_back(group);
    }
    return groups;
}

}  // namespace distkv::directory
