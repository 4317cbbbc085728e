// The state of the directory's group. Only commands change it, in the same order on all nodes.
//
//   - A refused command changes nothing, and the error says what to do about it. After kRetry it
//     may succeed later; after other errors it never will.
//   - A repeated command changes nothing and gets the same answer, as far as that still holds. An
//     outdated one is refused or changes nothing.
//   - Nothing is taken back: ids are never reused, gone is final, and a partition's change number
//     and the index of its reported membership only grow.
#pragma once

#include "directory/command.h"
#include "directory/contents.h"

namespace distkv::directory {

class State {
public:
    State() = default;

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

    // Fails if no keyspace could be global in the regions that the policy names.
    [[nodiscard]] Result<void> check_span(const Policy& policy) const;
    // Whether the branch must keep its voters in other regions, because it has no standby yet.
    [[nodiscard]] bool needs_outliers(GroupId group) const;

    // Returns the version that requests must name. A change of the partition's mode counts as one
    // of its policy, so no request is routed for one mode and served in the other. So does a split:
    // a replica that accepts a call has exactly the slots that its sender has routed it by.
    [[nodiscard]] std::uint64_t policy_version_of(const Branch& branch) const;

    // Whether that origin was a branch that has been dropped with writes of its own. A region that
    // leaves a primary keyspace loses its groups too, but that is no drop.
    [[nodiscard]] bool was_dropped(KeyspaceId keyspace, const model::Origin& origin) const;

    // Whether streaming to this branch is paused.
    [[nodiscard]] bool is_paused(const Branch& branch) const;

private:
    // members.cc
    Result<Answer> run(const Bootstrap& command);
    Result<Answer> run(const SetFeatureLevel& command);
    Result<Answer> run(const Join& command);
    Result<Answer> run(const UpdateMember& command);
    Result<Answer> run(const StartServing& command);
    Result<Answer> run(const Drain& command);
    Result<Answer> run(const Undrain& command);
    static Result<Answer> run(const Rehearse& /*command*/) { return Answer{}; }
    Result<Answer> run(const SetDirectoryVoters& command);
    Result<Member*> member_at(NodeId node);
    [[nodiscard]] Result<void> check_joiner(const Join& command) const;
    NodeId add_member(const Join& command, RegionId region);

    // settings.cc
    Result<Answer> run(const ChangeSettings& command);

    // rename.cc
    Result<Answer> run(const RenameKeyspace& command);
    void take_name(std::string_view name);

    // remove.cc
    Result<Answer> run(const SetHealing& command);
    Result<Answer> run(const SetDead& command);
    Result<Answer> run(const Remove& command);
    void give_up(NodeId node);
    [[nodiscard]] bool is_forgettable(NodeId node, const Member& member) const;
    [[nodiscard]] std::size_t tombstones() const;
    [[nodiscard]] bool has_room_for_tombstone() const;
    void drop_tombstone();

    // keyspaces.cc
    Result<Answer> run(const CreateKeyspace& command);
    Result<Answer> run(const DropKeyspace& command);
    Result<Answer> run(const SetPolicy& command);
    Result<Answer> run(const ReplaceView& command);
    [[nodiscard]] Result<void> check_policy(const Policy& policy,
                                            const std::vector<RegionId>& places,
                                            std::uint64_t partitions) const;
    [[nodiscard]] Result<void> check_standby(const Protection& protection,
                                             const std::vector<RegionId>& regions) const;
    Result<Keyspace*> keyspace_at(KeyspaceId keyspace);
    static Result<void> check_version(const Keyspace& keyspace, std::uint64_t expected);
    [[nodiscard]] Result<void> check_room(std::size_t partitions) const;
    [[nodiscard]] Result<void> check_new(const CreateKeyspace& command) const;
    [[nodiscard]] Result<void> check_new_database(std::uint64_t number) const;
    [[nodiscard]] Result<void> check_placement(const std::vector<std::vector<NodeId>>& placement,
                                               std::uint64_t replication_factor,
                                               RegionId region) const;
    KeyspaceId add_keyspace(const CreateKeyspace& command);
    GroupId add_branch(Branch branch, const std::vector<NodeId>& nodes);

    // branches.cc
    Result<Answer> run(const SetRegions& command);
    Result<Answer> run(const OpenBranches& command);
    Result<Answer> run(const AddRegion& command);
    Result<Answer> run(const PauseRegion& command);
    GroupId open_branch(GroupId home, RegionId region, const std::vector<NodeId>& nodes);
    void rebuild_branch(GroupId lost, const std::vector<NodeId>& nodes);
    [[nodiscard]] bool has_home_in(KeyspaceId keyspace, RegionId region) const;
    Result<RegionId> add_region(const std::string& name);
    Result<void> name_first_peers(KeyspaceId keyspace, RegionId region);
    [[nodiscard]] Result<void> check_regions(const std::vector<RegionId>& regions) const;
    [[nodiscard]] Result<void> check_regions(const SetRegions& command,
                                             const Keyspace& keyspace) const;

    // homes.cc
    Result<Answer> run(const MoveHome& command);
    Result<Answer> run(const SetStandbys& command);
    Result<Answer> run(const FailOver& command);
    Result<Answer> run(const GiveUpCut& command);
    Result<Branch*> home_at(GroupId group, std::uint64_t epoch);
    [[nodiscard]] Result<void> check_branches(GroupId home, GroupId but,
                                              const std::vector<GroupId>& named) const;
    void begin_epoch(GroupId home, GroupId next);
    bool fail_over(GroupId group, const FailOver& command);

    // modes.cc
    Result<Answer> run(const SealPartition& command);
    Result<Answer> run(const ChangeMode& command);
    Result<Branch*> changing_home(GroupId group, std::uint64_t epoch);
    static Result<void> check_new_mode(const Keyspace& keyspace);

    // splits.cc
    Result<Answer> run(const AskForSplit& command);
    Result<Answer> run(const BeginSplit& command);
    Result<Answer> run(const Split& command);
    Result<Answer> run(const GiveUpSplit& command);
    void drop_outdated_twins();

    // global.cc
    Result<Answer> run(const PlaceAll& command);
    Result<Answer> drop_branches(const SetRegions& command, Keyspace& keyspace);
    void give_regions(KeyspaceId id, std::vector<RegionId> regions);
    [[nodiscard]] Result<void> check_new_span(const Keyspace& keyspace, const Policy& policy) const;
    [[nodiscard]] Result<void> check_place(const PlaceAll& command, const Branch& branch) const;

    // places/pins.cc
    Result<Answer> run(const ConfirmPin& command);
    [[nodiscard]] Result<void> check_pin(const Pin& pin, const std::vector<RegionId>& places) const;
    [[nodiscard]] Result<void> check_new_pin(KeyspaceId id, const Pin& pin) const;
    [[nodiscard]] Pin pin_for(const Policy& policy) const;
    void note_pin(KeyspaceId id, const Pin& before);

    // places/children.cc
    Result<Answer> run(const OpenChild& command);
    [[nodiscard]] Result<void> check_new_child(const Policy& policy) const;
    [[nodiscard]] Result<void> check_family(const Keyspace& keyspace, const Policy& policy) const;
    void add_child(KeyspaceId id);
    void remove_child(KeyspaceId id);

    // places/wanted_homes.cc
    Result<Answer> run(const FollowSun& command);
    [[nodiscard]] Result<void> check_homes(const Policy& policy,
                                           const std::vector<RegionId>& places,
                                           std::uint64_t partitions) const;
    void want_home(const Branch& home, RegionId region);
    static void make_first(RegionId region, Keyspace& keyspace);

    // place.cc
    Result<Answer> run(const PlaceReplica& command);
    Result<Answer> run(const PreferLeader& command);
    Result<Branch*> live_branch(GroupId group);
    [[nodiscard]] Result<void> check_place(const PlaceReplica& command, const Branch& branch) const;

    // report.cc: reports from groups and nodes
    Result<Answer> run(const ReportMembers& command);
    Result<Answer> run(const ReplicaGone& command);
    Result<Answer> run(const ReplicaLost& command);
    Result<Answer> lose_of_directory(const ReplicaLost& command);
    [[nodiscard]] Result<void> check_report(const ReportMembers& command,
                                            const Branch& branch) const;

    // events/events.cc
    Result<Answer> run(const NoteEvent& command);
    void note_events(const Command& command);

    // rejoin.cc
    Result<Answer> run(const Rejoin& command);
    void note_decision(const Command& command);

    // replicas.cc
    ReplicaId take_replica();
    ReplicaId add_replica(GroupId group, Branch& branch, NodeId node);
    ReplicaId keep_or_add_replica(GroupId group, Branch& branch, NodeId node);
    static void set_gone(Branch& branch, ReplicaId id);
    void settle(GroupId group);
    void index();
    void index(GroupId group, const Branch& branch);
    void forget(GroupId group, const Branch& branch);
    void forget_branch(GroupId group);

    [[nodiscard]] bool is_dropping(const Branch& branch) const;

    Contents contents_;

    // Indexes, rebuilt from the contents.
    std::map<NodeId, std::set<GroupId>> by_node_;
    using BySlot = std::vector<std::pair<SlotId, GroupId>>;  // Sorted by the first slot.
    std::map<KeyspaceId, BySlot> by_slot_;                   // Homes only.
    std::map<std::pair<KeyspaceId, RegionId>, BySlot> by_region_;
    std::map<GroupId, std::set<GroupId>> followers_;
    std::map<GroupId, std::set<GroupId>> twins_;  // By their home. No set is empty.
};

}  // namespace distkv::directory
