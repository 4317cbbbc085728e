// The state of the directory's group, and the only thing that changes it: commands, applied one
// after the other, the same on every node.
//
//   - A refused command changes nothing, and the error says what to do about it. kRetry: not now,
//     but it may be right later; the others: never.
//   - A command that comes again changes nothing and gets the answer it got, as far as that is
//     still so; one that is out of date is refused or changes nothing.
//   - What is here is never taken back: ids are given once, gone is for ever, the number of a
//     partition's changes and the index of its reported membership only grow.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "directory/command.h"
#include "directory/contents.h"

namespace distkv::directory {

class State {
public:
    State() = default;

    base::Result<Answer> apply(const Command& command);

    [[nodiscard]] base::Bytes encode() const { return contents_.encode(); }
    static base::Result<State> decode(base::ByteView bytes,
                                      std::uint64_t level_known = model::kFeatureLevelKnown);

    [[nodiscard]] const Contents& contents() const { return contents_; }
    [[nodiscard]] const Cluster& cluster() const { return contents_.cluster; }
    [[nodiscard]] std::uint64_t revision() const { return contents_.cluster.revision; }
    [[nodiscard]] bool exists() const { return contents_.cluster.id != ClusterId{}; }

    // Nothing: there is none. Pointers hold until the next command.
    [[nodiscard]] const Member* find(NodeId node) const;
    [[nodiscard]] const Member* find(const Incarnation& incarnation) const;
    [[nodiscard]] const Keyspace* find(KeyspaceId keyspace) const;
    [[nodiscard]] const Partition* find(GroupId group) const;
    [[nodiscard]] std::optional<KeyspaceId> keyspace_named(std::string_view name) const;
    [[nodiscard]] std::optional<RegionId> region_named(std::string_view name) const;

    // Of an active keyspace: the group that takes its writes; or its branch in a region, if it has
    // one there.
    [[nodiscard]] std::optional<GroupId> partition_of(KeyspaceId keyspace, model::SlotId slot,
                                                      RegionId region = {}) const;

    // Partitions that have a replica there, be it one that is gone and not destroyed yet.
    [[nodiscard]] const std::set<GroupId>& partitions_on(NodeId node) const;

    // In the order of their slots: those that take writes, or the branches in a region.
    [[nodiscard]] std::vector<GroupId> partitions_in(KeyspaceId keyspace,
                                                     RegionId region = {}) const;

    // How many voters a partition shall have: as its keyspace says, but no more than there are
    // nodes where it may stand.
    [[nodiscard]] std::uint64_t replicas_wanted(const Partition& partition) const;

    // Branches that follow it.
    [[nodiscard]] const std::set<GroupId>& followers_of(GroupId group) const;

    // Which branch shall be the home instead of this one. nullopt: it stays, or none is there yet.
    [[nodiscard]] std::optional<GroupId> home_wanted(GroupId home) const;

    // Whether it is deposed, and its successor may lack acknowledged writes.
    [[nodiscard]] bool may_lose(const Partition& home) const;

    // That is sent nothing for now.
    [[nodiscard]] bool is_paused(const Partition& branch) const;

private:
    // members.cc
    base::Result<Answer> run(const Bootstrap& command);
    base::Result<Answer> run(const SetFeatureLevel& command);
    base::Result<Answer> run(const Join& command);
    base::Result<Answer> run(const UpdateMember& command);
    base::Result<Answer> run(const Activate& command);
    base::Result<Answer> run(const Drain& command);
    base::Result<Answer> run(const Undrain& command);
    base::Result<Answer> run(const SetDirectoryVoter& command);
    base::Result<Member*> member_at(NodeId node);
    [[nodiscard]] base::Result<void> check_joiner(const Join& command) const;
    NodeId add_member(const Join& command, RegionId region);

    // settings.cc
    base::Result<Answer> run(const ChangeSettings& command);

    // remove.cc
    base::Result<Answer> run(const Remove& command);
    void give_up(NodeId node);
    [[nodiscard]] bool is_forgettable(NodeId node, const Member& member) const;
    [[nodiscard]] std::size_t tombstones() const;
    [[nodiscard]] bool has_room_for_tombstone() const;
    void drop_tombstone();

    // keyspaces.cc
    base::Result<Answer> run(const CreateKeyspace& command);
    base::Result<Answer> run(const DropKeyspace& command);
    base::Result<Answer> run(const SetPolicy& command);
    base::Result<Answer> run(const SetHistory& command);
    base::Result<Answer> run(const SetLevel& command);
    base::Result<Answer> run(const SetProtection& command);
    base::Result<Answer> run(const SetLimit& command);
    [[nodiscard]] base::Result<void> check_standby(const Protection& protection,
                                                   const std::vector<RegionId>& regions) const;
    base::Result<Keyspace*> keyspace_at(KeyspaceId keyspace);
    static base::Result<void> check_version(const Keyspace& keyspace, std::uint64_t expected);
    [[nodiscard]] base::Result<void> check_room(std::size_t partitions) const;
    template <class T>
    base::Result<Answer> set(KeyspaceId keyspace, std::uint64_t expected_version,
                             T Keyspace::* what, T value);
    [[nodiscard]] base::Result<void> check_new(const CreateKeyspace& command) const;
    [[nodiscard]] base::Result<void> check_placement(
        const std::vector<std::vector<NodeId>>& placement, std::uint64_t replication_factor,
        RegionId region) const;
    KeyspaceId add_keyspace(const CreateKeyspace& command);
    GroupId add_partition(Partition partition, const std::vector<NodeId>& nodes);

    // branches.cc
    base::Result<Answer> run(const SetRegions& command);
    base::Result<Answer> run(const OpenBranches& command);
    base::Result<Answer> run(const AddRegion& command);
    base::Result<Answer> run(const PauseRegion& command);
    [[nodiscard]] bool has_home_in(KeyspaceId keyspace, RegionId region) const;
    base::Result<RegionId> add_region(const std::string& name);
    [[nodiscard]] base::Result<void> check_regions(const std::vector<RegionId>& regions) const;
    [[nodiscard]] base::Result<void> check_regions(const SetRegions& command,
                                                   const Keyspace& keyspace) const;

    // homes.cc
    base::Result<Answer> run(const MoveHome& command);
    base::Result<Answer> run(const SetStandbys& command);
    base::Result<Answer> run(const FailOver& command);
    base::Result<Answer> run(const GiveUpCut& command);
    base::Result<Partition*> home_at(GroupId group, std::uint64_t epoch);
    [[nodiscard]] base::Result<void> check_branches(GroupId home, GroupId but,
                                                    const std::vector<GroupId>& named) const;
    void begin_epoch(GroupId home, GroupId next);
    bool fail_over(GroupId group, const FailOver& command);

    // place.cc
    base::Result<Answer> run(const Place& command);
    base::Result<Answer> run(const PreferLeader& command);
    base::Result<Partition*> active_partition(GroupId group);
    [[nodiscard]] base::Result<void> check_place(const Place& command,
                                                 const Partition& partition) const;

    // report.cc: what groups and nodes say
    base::Result<Answer> run(const ReportMembers& command);
    base::Result<Answer> run(const ReplicaGone& command);
    base::Result<Answer> run(const ReplicaLost& command);
    base::Result<Answer> lose_of_directory(const ReplicaLost& command);
    [[nodiscard]] base::Result<void> check_report(const ReportMembers& command,
                                                  const Partition& partition) const;

    // replicas.cc
    ReplicaId take_replica();
    ReplicaId add_replica(GroupId group, Partition& partition, NodeId node);
    static void set_gone(Partition& partition, ReplicaId id);
    void settle(GroupId group);
    void index();
    void index(GroupId group, const Partition& partition);
    void forget(GroupId group, const Partition& partition);
    void forget_branches(KeyspaceId keyspace, RegionId region);

    [[nodiscard]] bool is_dropping(const Partition& partition) const;

    Contents contents_;

    // Found again from the contents.
    std::map<NodeId, std::set<GroupId>> by_node_;
    using BySlot = std::vector<std::pair<model::SlotId, GroupId>>;  // Sorted by the first slot.
    std::map<KeyspaceId, BySlot> by_slot_;                          // Those that take writes.
    std::map<std::pair<KeyspaceId, RegionId>, BySlot> by_region_;
    std::map<GroupId, std::set<GroupId>> followers_;
};

}  // namespace distkv::directory
