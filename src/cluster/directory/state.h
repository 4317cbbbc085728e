// The state of the directory's group, and the questions that a node asks of it. Only apply()
// changes it, with the same commands in the same order on all nodes. Their code is in apply/.
//
//   - A refused command changes nothing, and the error says what to do about it. After kRetry it
//     may succeed later; after other errors it never will.
//   - A repeated command changes nothing and gets the same answer, as far as that still holds. An
//     outdated one is refused or changes nothing.
//   - Nothing is taken back: ids are never reused, a replica that may be destroyed stays gone, and
//     a partition's change number and the index of its reported membership only grow.
#pragma once

#include "directory/command.h"
#include "directory/contents.h"

namespace distkv::directory {

// Finds branches without a search of all. It follows from the contents, and is not stored.
struct BranchIndex {
    using BySlot = std::vector<std::pair<SlotId, GroupId>>;  // Sorted by the first slot.

    // These two leave `by_node` alone, which changes with the replicas.
    void add(GroupId group, const Branch& branch);
    void remove(GroupId group, const Branch& branch);

    std::map<NodeId, std::set<GroupId>> by_node;
    std::map<KeyspaceId, BySlot> by_slot;  // Homes only.
    std::map<std::pair<KeyspaceId, RegionId>, BySlot> by_region;
    std::map<GroupId, std::set<GroupId>> followers;
    std::map<GroupId, std::set<GroupId>> twins;  // By their home. No set is empty.
};

class State {
public:
    Result<Answer> apply(const Command& command);

    [[nodiscard]] Bytes encode() const { return contents_.encode(); }
    static Result<State> decode(ByteView bytes,
                                std::uint64_t level_known = model::kFeatureLevelKnown);

    [[nodiscard]] const Contents& contents() const { return contents_; }
    [[nodiscard]] const Cluster& cluster() const { return contents_.cluster; }
    [[nodiscard]] std::uint64_t revision() const { return contents_.cluster.revision; }
    [[nodiscard]] bool exists() const { return contents_.cluster.id != ClusterId{}; }

    // These return null or nullopt if there is none. Pointers are valid until the next command.
    [[nodiscard]] const Member* find(NodeId node) const;
    [[nodiscard]] const Member* find(const Incarnation& incarnation) const;
    [[nodiscard]] const Keyspace* find(KeyspaceId keyspace) const;
    [[nodiscard]] const Branch* find(GroupId group) const;
    [[nodiscard]] std::optional<KeyspaceId> keyspace_named(std::string_view name) const;
    [[nodiscard]] std::optional<KeyspaceId> keyspace_numbered(std::uint64_t database) const;
    [[nodiscard]] std::optional<RegionId> region_named(std::string_view name) const;

    // Returns the home of a slot in a live keyspace or, given a region, the branch there if any.
    [[nodiscard]] std::optional<GroupId> branch_of(KeyspaceId keyspace, SlotId slot,
                                                   RegionId region = {}) const;

    // Returns the partitions with a replica on the node, including gone ones not yet destroyed.
    [[nodiscard]] const std::set<GroupId>& branches_on(NodeId node) const;
    // Returns the reactor of that node's replica; nullopt if it has none.
    [[nodiscard]] std::optional<base::ReactorId> reactor_of(GroupId group, NodeId node) const;

    // Returns the homes or, given a region, the branches there, in slot order.
    [[nodiscard]] std::vector<GroupId> branches_in(KeyspaceId keyspace, RegionId region = {}) const;

    // Returns how many voters a partition should have: its keyspace's replication factor, but no
    // more than its region has nodes that take replicas. A global one has its seats (global.h).
    [[nodiscard]] std::uint64_t replicas_wanted(const Branch& branch) const;

    // Returns the branches that follow the group.
    [[nodiscard]] const std::set<GroupId>& followers_of(GroupId group) const;

    // Returns the twins of a home's partition, if it is about to split. They follow the home too,
    // but no other function here returns them: they serve no client, and protect no write.
    [[nodiscard]] const std::set<GroupId>& twins_of(GroupId home) const;

    // In an active keyspace no branch follows another, and the "home" only stands for its
    // partition. Returns the other branches of such a partition; none for any other.
    [[nodiscard]] std::vector<GroupId> peers_of(GroupId group) const;
    // Returns the other branches of a home's partition, in either mode; ascending.
    [[nodiscard]] std::vector<GroupId> others_of(GroupId home) const;
    // Returns the peer in that node's region if there is one, and else the home.
    [[nodiscard]] GroupId writer_for(GroupId home, NodeId node) const;

    // Returns the branch that should replace this home; nullopt if it stays, or none exists yet.
    [[nodiscard]] std::optional<GroupId> home_wanted(GroupId home) const;

    // Returns the region in which a partition should have its home; 0 if it has no branches.
    [[nodiscard]] RegionId region_wanted(const Branch& branch) const;

    // Returns the keys that the keyspace takes, of those of its parent or its own.
    [[nodiscard]] model::Prefixes prefixes_of(const Keyspace& keyspace) const;
    // Returns the child that has the key, or else the keyspace itself.
    [[nodiscard]] KeyspaceId holder_of(KeyspaceId keyspace, ByteView key) const;

    // Whether it is deposed, and its successor may lack acknowledged writes.
    [[nodiscard]] bool may_lose(const Branch& home) const;

    // Returns the branches that can give it a copy: its home or its peers, unless they are lost.
    [[nodiscard]] std::vector<GroupId> sources_of(const Branch& branch) const;
    // Whether it has such a source, and has lost its own majority for good.
    [[nodiscard]] bool needs_rebuilding(const Branch& branch) const;

    // Returns the version that requests must name. A change of the partition's mode counts as one
    // of its policy, so no request is routed for one mode and served in the other. So does a split:
    // a replica that accepts a call has exactly the slots that its sender has routed it by.
    [[nodiscard]] std::uint64_t policy_version_of(const Branch& branch) const;

    // Whether that origin was a branch that has been dropped with writes of its own. A region that
    // leaves a primary keyspace loses its groups too, but that is no drop.
    [[nodiscard]] bool was_dropped(KeyspaceId keyspace, const model::Origin& origin) const;

    // Whether streaming to this branch is paused.
    [[nodiscard]] bool is_paused(const Branch& branch) const;
    // Whether its keyspace is being dropped.
    [[nodiscard]] bool is_dropping(const Branch& branch) const;

protected:
    Contents contents_;
    BranchIndex index_;
};

// ---- The feature level
//
// The rules of the cluster's feature level: model/feature_level.h says what it is for.

// Returns the highest level that all members know, apart from removed ones.
std::uint64_t feature_level_possible(const State& state);

// The members that know no more than the cluster's level, while others do.
std::vector<NodeId> holding_back(const State& state);

// kInvalid: the cluster's level does not allow this command yet. Also call it before the command is
// written to the log: older programs could not read it.
Result<void> check_feature_level(const State& state, const Command& command);

}  // namespace distkv::directory
