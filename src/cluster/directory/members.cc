// Who belongs to the cluster.
#include <bit>

#include "directory/check.h"
#include "directory/state.h"
#include "directory/words.h"

namespace distkv::directory {
namespace {

Result<void> check_bootstrap(const Bootstrap& command) {
    if (command.cluster == ClusterId{} || command.incarnation == Incarnation{}) {
        return fail(Errc::kInvalid, "a cluster and a data directory need ids that are not zero");
    }
    if (!is_name(command.name) || !is_name(command.region)) {
        return fail(Errc::kInvalid,
                    "cluster and region need names of 1 to 64 letters a-z, digits, '_-.'");
    }
    if (const std::string wrong = check_info(command.info); !wrong.empty()) {
        return fail(Errc::kInvalid, "the first node is invalid: " + wrong);
    }
    if (command.info.weight == 0) {
        return fail(Errc::kInvalid,
                    "the first node holds the first keyspace: its weight cannot be 0");
    }
    if (command.feature_level > command.info.feature_level) {
        return fail(Errc::kInvalid,
                    "feature level {} is more than the first node's software knows ({})",
                    command.feature_level, command.info.feature_level);
    }
    const bool is_auto =
        command.partitions == kAutoPartitions && command.feature_level >= model::kFeatureLevel2;
    if (!is_auto &&
        (!std::has_single_bit(command.partitions) || command.partitions > kPartitionsMax)) {
        return fail(Errc::kInvalid, "a number of partitions must be a power of two up to 8192");
    }
    if (command.replication_factor < 1 || command.replication_factor > kReplicationFactorMax) {
        return fail(Errc::kInvalid, "a replication factor must be 1 to 7");
    }
    return {};
}

}  // namespace

Result<Answer> State::run(const Bootstrap& command) {
    if (exists()) {
        const Member* first = find(NodeId{1});
        if (command.cluster == cluster().id && first != nullptr &&
            first->incarnation == command.incarnation) {
            return Answer{.node = NodeId{1}, .keyspace = KeyspaceId{1}};
        }
        return fail(Errc::kInvalid, "cluster '" + cluster().name +
                                        "' already exists: join it, or start from empty "
                                        "data directories");
    }
    TRY(check_bootstrap(command));
    if (!command.settings.empty()) {
        TRY(contents_.settings.change(command.settings));
    }
    Cluster& made = contents_.cluster;
    made.id = command.cluster;
    made.name = command.name;
    made.feature_level = command.feature_level;
    made.created = command.created;
    made.regions[RegionId{1}] = {.name = command.region};
    const NodeId node = add_member({.incarnation = command.incarnation,
                                    .region = command.region,
                                    .info = command.info,
                                    .said = command.created},
                                   RegionId{1});
    contents_.members[node].state = MemberState::kServing;
    contents_.members[node].directory_voter = true;
    CreateKeyspace first{.name = std::string(kDefaultKeyspace),
                         .policy = {.replication_factor = command.replication_factor},
                         .created = command.created,
                         .placement = std::vector<std::vector<NodeId>>(
                             std::max<std::size_t>(command.partitions, 1), {node})};
    if (command.partitions == kAutoPartitions) {
        first.policy.growth = Growth::kAuto;
        first.policy.is_atomic = true;
    }
    const KeyspaceId keyspace = add_keyspace(first);
    return Answer{.changed = true, .node = node, .keyspace = keyspace};
}

Result<Answer> State::run(const SetFeatureLevel& command) {
    if (command.level < cluster().feature_level) {
        return fail(Errc::kInvalid, "the feature level is " +
                                        std::to_string(cluster().feature_level) +
                                        " already and never goes back");
    }
    for (const auto& [node, member] : contents_.members) {
        if (!member.is_removed() && member.info.feature_level < command.level) {
            return fail(Errc::kInvalid, "node {} knows only feature level {}: upgrade it first",
                        node, member.info.feature_level);
        }
    }
    const bool changed =
        std::exchange(contents_.cluster.feature_level, command.level) != command.level;
    return Answer{.changed = changed};
}

Result<void> State::check_joiner(const Join& command) const {
    if (command.incarnation == Incarnation{}) {
        return fail(Errc::kInvalid, "a data directory needs an id that is not zero");
    }
    if (const std::string wrong = check_info(command.info); !wrong.empty()) {
        return fail(Errc::kInvalid, "the node is invalid: " + wrong);
    }
    if (command.info.feature_level < cluster().feature_level) {
        return fail(
            Errc::kInvalid,

            "the cluster is at feature level {}, the node's software knows only {}: upgrade it",
            cluster().feature_level, command.info.feature_level);
    }
    const auto nodes = std::ranges::count_if(
        contents_.members, [](const auto& at) { return !at.second.is_removed(); });
    const std::size_t most = nodes_max_at(cluster().feature_level);
    if (static_cast<std::size_t>(nodes) < most) {
        return {};
    }
    return fail(Errc::kInvalid,
                most == kNodesMax
                    ? fmt::format("a cluster has at most {} nodes: remove one first", most)
                    : fmt::format("a cluster has at most {} nodes while some run release 1.0: "
                                  "upgrade them all, or remove one first",
                                  most));
}

Result<Answer> State::run(const Join& command) {
    for (const auto& [node, member] : contents_.members) {
        if (member.incarnation == command.incarnation) {
            if (member.is_removed()) {
                return fail(Errc::kInvalid, "this was node " + to_string(node) +
                                                ", which has been removed: it can come back only "
                                                "with an empty data directory");
            }
            return Answer{.node = node};
        }
    }
    TRY(check_joiner(command));
    const auto known = region_named(command.region);
    // The first node from a region creates that region.
    const RegionId region = known ? *known : TRY(add_region(command.region));
    return Answer{.changed = true, .node = add_member(command, region)};
}

NodeId State::add_member(const Join& command, RegionId region) {
    const NodeId node = contents_.cluster.next_node;
    ++contents_.cluster.next_node.value;
    CHECK(!contents_.members.contains(node), "ids are never reused");
    contents_.members[node] = {.incarnation = command.incarnation,
                               .region = region,
                               .info = command.info,
                               .said = command.said,
                               .directory_replica = take_replica()};
    return node;
}

Result<Member*> State::member_at(NodeId node) {
    const auto found = contents_.members.find(node);
    if (found == contents_.members.end()) {
        return fail(Errc::kNotFound, "there is no node " + to_string(node));
    }
    if (found->second.is_removed()) {
        return fail(Errc::kInvalid, "node " + to_string(node) + " has been removed");
    }
    return &found->second;
}

Result<Answer> State::run(const UpdateMember& command) {
    Member& member = *TRY(member_at(command.node));
    if (member.incarnation != command.incarnation) {
        return fail(
            Errc::kInvalid,
            "node " + to_string(command.node) +
                " has another data directory: a node that lost its data must join as a new node");
    }
    if (command.said <= member.said) {
        return Answer{.node = command.node};
    }
    if (const std::string wrong = check_info(command.info); !wrong.empty()) {
        return fail(Errc::kInvalid, "the node is invalid: " + wrong);
    }
    if (command.info.feature_level < cluster().feature_level) {
        return fail(Errc::kInvalid,

                    "the cluster is at feature level {}: start node {} with software that knows it",
                    cluster().feature_level, command.node);
    }
    if (command.info.weight == 0 && !branches_on(command.node).empty()) {
        return fail(Errc::kInvalid, "node " + to_string(command.node) +
                                        " holds data, so its weight cannot be 0: start it with its "
                                        "former weight, and drain it first");
    }
    if (cluster().feature_level >= model::kFeatureLevel2) {
        // A Join has no time, so a node's first report stands for it.
        const std::string text =
            fmt::format("node {} has {} in {}, with version {}", command.node,
                        member.said.micros() == 0 ? "joined" : "started",
                        cluster().regions.at(member.region).name, command.info.software);
        static_cast<void>(run(NoteEvent{{command.said, EventKind::kNode, text, command.node}}));
    }
    member.info = command.info;
    member.knows_more = false;  // It has started again, perhaps on another copy of its disk.
    member.said = command.said;
    return Answer{.changed = true, .node = command.node};
}

Result<Answer> State::run(const StartServing& command) {
    Member& member = *TRY(member_at(command.node));
    if (member.state == MemberState::kDraining) {
        return fail(Errc::kInvalid,
                    "node " + to_string(command.node) + " is draining: undrain it to keep it");
    }
    const MemberState before = std::exchange(member.state, MemberState::kServing);
    return Answer{.changed = before != member.state};
}

Result<Answer> State::run(const Drain& command) {
    Member& member = *TRY(member_at(command.node));
    if (member.state == MemberState::kJoining) {
        return fail(Errc::kInvalid,
                    "node " + to_string(command.node) + " holds no data yet: remove it instead");
    }
    const MemberState before = std::exchange(member.state, MemberState::kDraining);
    return Answer{.changed = before != member.state};
}

Result<Answer> State::run(const Undrain& command) {
    Member& member = *TRY(member_at(command.node));
    if (member.state == MemberState::kJoining) {
        return fail(Errc::kInvalid,
                    "node " + to_string(command.node) + " is joining, not draining");
    }
    const MemberState before = std::exchange(member.state, MemberState::kServing);
    return Answer{.changed = before != member.state};
}

Result<Answer> State::run(const SetDirectoryVoters& command) {
    if (command.nodes.empty() || command.nodes.size() > kDirectoryVotersMax) {
        return fail(Errc::kInvalid, "the metadata group has 1 to " +
                                        std::to_string(kDirectoryVotersMax) + " voters");
    }
    for (const NodeId node : command.nodes) {
        const Member& member = *TRY(member_at(node));
        if (member.state == MemberState::kJoining) {
            return fail(Errc::kInvalid, "node " + to_string(node) + " is joining: it cannot vote");
        }
    }
    bool changed = false;
    for (auto& [node, member] : contents_.members) {
        const bool votes = std::ranges::find(command.nodes, node) != command.nodes.end();
        changed = std::exchange(member.directory_voter, votes) != votes || changed;
    }
    return Answer{.changed = changed};
}

}  // namespace distkv::directory
