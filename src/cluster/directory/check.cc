#include "directory/check.h"

#include "directory/branch.h"
#include "geo/geography.h"
#include "model/slot.h"

namespace distkv::directory {

namespace {

class Checker {
public:
    explicit Checker(const Contents& contents) : contents_(contents) {}

    std::vector<std::string> run() {
        if (contents_.cluster.id == ClusterId{}) {
            require(contents_ == Contents{}, "there is something, but no cluster");
            return std::move(wrong_);
        }
        check_cluster();
        check_members();
        check_keyspaces();
        for (const auto& [group, branch] : contents_.branches) {
            check_partition(group, branch);
        }
        check_cover();
        return std::move(wrong_);
    }

private:
    void require(bool holds, std::string otherwise) {
        if (!holds) {
            wrong_.push_back(std::move(otherwise));
        }
    }

    // Checks that the id was issued, and has only one owner.
    void own(ReplicaId id, const std::string& owner) {
        require(id != raft::kNobody && id < contents_.cluster.next_replica,
                owner + " has a replica that was never given, " + to_string(id));
        require(replicas_.insert(id).second,
                fmt::format("{} has replica {}, which somebody else has", owner, id));
    }

    void check_cluster() {
        const Cluster& cluster = contents_.cluster;
        require(is_name(cluster.name), "the cluster has no proper name");
        require(contents_.settings.fit(), "the shared settings are too large");
        require(!cluster.regions.empty(), "there is no region");
        std::set<std::string_view> names;
        for (const auto& [id, region] : cluster.regions) {
            require(id.value >= 1 && id.value <= model::kRegionIdMax && is_name(region.name) &&
                        names.insert(region.name).second,
                    "region " + to_string(id) + " has no proper number or name");
            require(region.incarnation >= 1 && region.incarnation <= model::kIncarnationMax,
                    "region " + to_string(id) + " has no proper incarnation");
            require(region.at.empty() || geo::parse_coordinates(region.at),
                    "region " + to_string(id) + " is at no place on Earth");
        }
        require(cluster.next_group > kDirectoryGroup, "the next group is the directory's own");
        require(cluster.next_keyspace.value <= model::kKeyspaceIdMax + 1,
                "keyspaces have no numbers left");
        require(cluster.revision >= 1, "nothing has ever changed");
    }

    void check_members() {
        std::set<Incarnation> incarnations;
        std::size_t tombstones = 0;
        std::size_t voters = 0;
        for (const auto& [node, member] : contents_.members) {
            const std::string name = "node " + to_string(node);
            require(node != kNoNode && node < contents_.cluster.next_node,
                    name + " was never given");
            require(member.incarnation != Incarnation{} &&
                        incarnations.insert(member.incarnation).second,
                    name + " has no data directory of its own");
            require(contents_.cluster.regions.contains(member.region), name + " is in no region");
            const std::string info = check_info(member.info);
            require(info.empty(), std::string(name).append(" says what it cannot: ").append(info));
            tombstones += member.is_removed() ? 1 : 0;
            voters += member.directory_voter ? 1 : 0;
            if (member.is_removed()) {
                require(!member.directory_voter && member.directory_replica == raft::kNobody,
                        name + " is removed and still a member of the directory");
                continue;
            }
            own(member.directory_replica, name);
            require(member.info.feature_level >= contents_.cluster.feature_level,
                    name + " is too old for the cluster's feature level");
            require(!member.directory_voter || member.state != MemberState::kJoining,
                    name + " is a voter of the directory before it is active");
        }
        require(
            contents_.members.size() - tombstones <= nodes_max_at(contents_.cluster.feature_level),
            "there are too many nodes");
        require(tombstones <= kTombstonesMax, "there are too many removed nodes");
        require(voters >= 1 && voters <= kDirectoryVotersMax,
                "the directory has " + std::to_string(voters) + " voters");
    }

    void check_keyspaces() {
        std::set<std::string_view> names;
        for (const auto& [id, keyspace] : contents_.keyspaces) {
            const std::string name = "keyspace " + to_string(id);
            require(id != KeyspaceId{} && id < contents_.cluster.next_keyspace,
                    name + " was never given");
            // A rename may give an older keyspace the name of one that is being dropped.
            const bool may_share = keyspace.state == KeyspaceState::kDropping &&
                                   contents_.cluster.feature_level >= model::kFeatureLevel2;
            require(is_name(keyspace.name) && (may_share || !names.contains(keyspace.name)),
                    name + " has no name of its own");
            if (keyspace.state == KeyspaceState::kLive) {
                names.insert(keyspace.name);
            }
            require(
                keyspace.growth == Growth::kSharded ||
                    model::can_cut_into(std::max(keyspace.partitions, keyspace.partitions_wanted)),
                name + " has a number of partitions that is no power of two up to 16384");
            require(keyspace.replication_factor >= 1 &&
                        keyspace.replication_factor <= kReplicationFactorMax,
                    name + " has a replication factor outside 1 to 7");
            require(keyspace.policy_version >= 1, name + " has no policy");
            const auto lacks_mode = [&](const auto& at) {
                return at.second.keyspace == id && at.second.is_home() &&
                       at.second.mode != keyspace.branch_mode();
            };
            require(keyspace.state != KeyspaceState::kLive ||
                        std::cmp_equal(std::ranges::count_if(contents_.branches, lacks_mode),
                                       keyspace.changing),
                    name + " miscounts the partitions whose mode is changing");
            for (const RegionId region : keyspace.regions) {
                require(contents_.cluster.regions.contains(region),
                        name + " is in a region that there is not");
            }
            for (const RegionId region : keyspace.span()) {
                require(contents_.cluster.regions.contains(region),
                        name + " spans a region that there is not");
            }
            require(std::ranges::is_sorted(keyspace.paused) &&
                        std::ranges::all_of(keyspace.paused,
                                            [&keyspace](RegionId region) {
                                                return std::ranges::find(keyspace.regions,
                                                                         region) !=
                                                       keyspace.regions.end();
                                            }),
                    name + " is paused where it is not");
            check_places(name, id, keyspace);
            const auto& regions = contents_.cluster.regions;
            require(keyspace.protection.standby == RegionId{} ||
                        regions.contains(keyspace.protection.standby),
                    name + " has its standby in an unknown region");
            for (const Failover& failover : keyspace.failovers) {
                require(regions.contains(failover.from) && regions.contains(failover.to),
                        name + " has failed over between unknown regions");
            }
        }
        require(contents_.branches.size() <= kPartitionsMax, "there are too many partitions");
    }

    void check_places(const std::string& name, KeyspaceId id, const Keyspace& keyspace) {
        const Pin& pin = keyspace.pin;
        const auto is_known = [this](RegionId one) {
            return contents_.cluster.regions.contains(one);
        };
        const auto is_allowed = [&pin](RegionId one) { return pin.allows(one); };
        require(std::ranges::all_of(pin.regions, is_known) && std::ranges::is_sorted(pin.regions) &&
                    std::ranges::all_of(keyspace.places(), is_allowed) &&
                    !(pin.is_set() && keyspace.places().empty()),
                name + " is outside its pin");
        require(keyspace.pins.empty() ? !pin.is_set() : keyspace.pins.back().pin == pin,
                name + " has no record of its pin");
        require(std::ranges::all_of(std::views::values(keyspace.tags), is_known) &&
                    std::ranges::all_of(std::views::values(keyspace.sun.schedule), is_known),
                name + " wants a home in an unknown region");
        for (const auto& [number, child] : keyspace.children) {
            const auto found = contents_.keyspaces.find(child);
            require(number >= 1 && number <= model::kChildrenMax &&
                        found != contents_.keyspaces.end() && found->second.parent == id &&
                        found->second.state == KeyspaceState::kLive,
                    name + " has a child that is not its own");
        }
        require(keyspace.parent == KeyspaceId{} || keyspace.state != KeyspaceState::kLive ||
                    contents_.keyspaces.contains(keyspace.parent),
                name + " has lost its parent");
    }

    void check_partition(GroupId group, const Branch& branch) {
        const std::string name = "partition " + to_string(group);
        require(group > kDirectoryGroup && group < contents_.cluster.next_group,
                name + " was never given");
        const auto keyspace = contents_.keyspaces.find(branch.keyspace);
        if (keyspace == contents_.keyspaces.end()) {
            require(false, name + " is of no keyspace");
            return;
        }
        const bool dropping = keyspace->second.state == KeyspaceState::kDropping;
        require(branch.epoch >= 1 && branch.change >= 1, name + " begins before 1");
        require(branch.reported_change <= branch.change,
                name + " was reported by who knew the future");
        require(!branch.replicas.empty() && branch.replicas.size() <= kReplicasMax,
                name + " has no replicas, or too many");
        check_branch(name, branch, keyspace->second);
        check_initial(name, branch, dropping);
        for (const auto& [id, replica] : branch.replicas) {
            check_replica(name + ", replica " + to_string(id), branch, replica, dropping);
            if (!std::ranges::binary_search(branch.initial, id)) {
                own(id, name);
            }
        }
        const auto preferred = branch.replicas.find(branch.preferred_leader);
        require(branch.preferred_leader == raft::kNobody ||
                    (preferred != branch.replicas.end() && preferred->second.is_wanted()),
                name + " prefers a leader that is not wanted");
        std::set<NodeId> nodes;
        for (const auto& [id, replica] : branch.replicas) {
            require(!replica.is_wanted() || nodes.insert(replica.node).second,
                    name + " wants two replicas on node " + to_string(replica.node));
        }
    }

    void check_initial(const std::string& name, const Branch& branch, bool dropping) {
        const auto& initial = branch.initial;
        require(!initial.empty() && initial.size() <= kReplicationFactorMax &&
                    std::ranges::is_sorted(initial),
                name + " was founded by nobody, by too many, or in disorder");
        for (const ReplicaId id : initial) {
            own(id, name);
        }
        if (branch.reported_index > 0 || dropping) {
            return;
        }
        for (const ReplicaId id : initial) {
            require(branch.replicas.contains(id),
                    name + " has lost a founder before anything was reported");
        }
        for (const auto& [id, replica] : branch.replicas) {
            const bool founder = std::ranges::binary_search(initial, id);
            require(replica.role == (founder ? Role::kVoter : Role::kNone),
                    name + " has roles that nobody has reported");
        }
    }

    void check_replica(const std::string& name, const Branch& branch, const Replica& replica,
                       bool dropping) {
        const auto member = contents_.members.find(replica.node);
        require(member != contents_.members.end(), name + " is on no node that is known");
        const bool removed = member != contents_.members.end() && member->second.is_removed();
        require(replica.since >= 1 && replica.since <= branch.change,
                name + " belongs to a change that has not been");
        require(!replica.is_wanted() || !(replica.lost || replica.destroyed || dropping),
                name + " is wanted, though it is lost, destroyed or of a dropped keyspace");
        require(!removed || (!replica.is_wanted() && replica.lost && replica.destroyed),
                name + " is on a removed node, and not given up");
        require(!replica.destroyed || (replica.lost && !dropping && replica.role != Role::kNone),
                name + " is destroyed and outside its group, and still listed");
    }

    // The homes must cover all slots, and so must the branches of each region.
    void check_cover() {
        using Ranges = std::map<SlotId, SlotId>;
        std::map<std::pair<KeyspaceId, RegionId>, Ranges> begins;
        for (const auto& [group, branch] : contents_.branches) {
            if (!contents_.keyspaces.contains(branch.keyspace) || branch.is_twin()) {
                continue;
            }
            const auto [from, until] = branch.slots;
            const auto add = [&](RegionId region) {
                return begins[{branch.keyspace, region}].emplace(from, until).second;
            };
            const bool is_new = (!branch.is_home() || add({})) &&
                                (branch.region == RegionId{} || add(branch.region));
            const std::uint64_t width = until.value - from.value;
            require(from < until && until.value <= model::kSlots && std::has_single_bit(width) &&
                        from.value % width == 0 && is_new,
                    "partition " + to_string(group) + " has slots that are not its own");
        }
        for (const auto& [of, ranges] : begins) {
            const Keyspace& keyspace = contents_.keyspaces.at(of.first);
            const bool is_growing = keyspace.partitions < keyspace.partitions_wanted;
            const std::uint64_t most = std::max(keyspace.partitions, keyspace.partitions_wanted);
            SlotId covered;
            for (const auto& [from, until] : ranges) {
                const std::uint64_t shares = (until.value - from.value) * most;
                covered = from == covered ? until : covered;
                require(keyspace.growth == Growth::kSharded ||
                            (is_growing ? shares >= model::kSlots : shares == model::kSlots),
                        fmt::format("keyspace {} has slots that are not its own", of.first));
            }
            require(keyspace.state != KeyspaceState::kLive ||
                        (ranges.size() == keyspace.partitions && covered.value == model::kSlots),
                    fmt::format("keyspace {} has {} partitions", of.first, ranges.size()));
        }
        for (const auto& [id, keyspace] : contents_.keyspaces) {
            const auto first = begins.lower_bound({id, RegionId{}});
            const bool any = first != begins.end() && first->first.first == id;
            require(any && (keyspace.state != KeyspaceState::kLive ||
                            first->first.second == RegionId{}),
                    "keyspace " + to_string(id) + " has no partitions");
        }
    }

    void check_branch(const std::string& name, const Branch& branch, const Keyspace& keyspace) {
        require(branch.region == RegionId{} ||
                    std::ranges::find(keyspace.regions, branch.region) != keyspace.regions.end(),
                name + " is in a region where its keyspace is not");
        require(
            branch.is_home() ? !branch.is_twin() : branch.region != RegionId{} || branch.is_twin(),
            name + " follows another one and is in no region");
        const Standbys& standbys = branch.standbys;
        require(std::ranges::is_sorted(standbys.wanted) &&
                    std::ranges::is_sorted(standbys.confirmed) &&
                    std::ranges::includes(standbys.wanted, standbys.confirmed),
                name + " has standbys out of order, or confirmed ones that are not wanted");
        require(branch.is_home() || (standbys == Standbys{} && branch.deposed == Deposed::kNo),
                name + " has standbys or is deposed, but is no home");
        const auto followed = contents_.branches.find(branch.follows);
        require(
            branch.is_home() || keyspace.state == KeyspaceState::kDropping ||
                (followed != contents_.branches.end() &&
                 followed->second.keyspace == branch.keyspace &&
                 followed->second.slots == branch.slots && followed->second.mode == branch.mode &&
                 followed->second.splits == branch.splits &&
                 (followed->second.region != branch.region || branch.is_twin())),
            name + " follows what is no copy of the same partition");
    }

    const Contents& contents_;
    std::vector<std::string> wrong_;
    std::set<ReplicaId> replicas_;
};

bool is_visible(char c) {
    return c > ' ' && c <= '~';
}

}  // namespace

std::vector<std::string> check(const Contents& contents) {
    return Checker(contents).run();
}

std::string check_info(const MemberInfo& info) {
    const Endpoints& at = info.endpoints;
    if (!is_endpoint(at.peer)) {
        return "its address for peers must be host:port, not '" + at.peer + "'";
    }
    for (const std::string& optional : {at.resp, at.http, at.cluster}) {
        if (!optional.empty() && !is_endpoint(optional)) {
            return "an address must be host:port or nothing, not '" + optional + "'";
        }
    }
    if (!is_label(info.rack) || !is_label(info.software)) {
        return "rack and software are at most 64 visible characters";
    }
    if (info.reactors == 0 || info.reactors > base::limits::kReactorsMax) {
        return fmt::format("it must have 1 to {} reactors", base::limits::kReactorsMax);
    }
    if (info.weight > kWeightMax) {
        return fmt::format("its weight must be 0 to {}, not {}", kWeightMax, info.weight);
    }
    return {};
}

// ---- Texts

bool is_name(std::string_view text) {
    const auto fits = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-' || c == '.';
    };
    return !text.empty() && text.size() <= kNameBytesMax && std::ranges::all_of(text, fits);
}

bool is_label(std::string_view text) {
    return text.size() <= kNameBytesMax &&
           std::ranges::all_of(text, [](char c) { return is_visible(c) || c == ' '; });
}

bool is_endpoint(std::string_view text) {
    const std::size_t colon = text.rfind(':');
    if (text.size() > kEndpointBytesMax || colon == std::string_view::npos || colon == 0 ||
        !std::ranges::all_of(text, is_visible)) {
        return false;
    }
    return base::to_number<std::uint16_t>(text.substr(colon + 1)).value_or(0) != 0;
}

}  // namespace distkv::directory
