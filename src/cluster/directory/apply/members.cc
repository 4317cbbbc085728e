// The commands about the cluster as a whole, and about the nodes that belong to it.

#include "directory/apply/commands.h"
#include "directory/check.h"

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

Result<void> check_joiner(const State& state, const Join& command) {
    if (command.incarnation == Incarnation{}) {
        return fail(Errc::kInvalid, "a data directory needs an id that is not zero");
    }
    if (const std::string wrong = check_info(command.info); !wrong.empty()) {
        return fail(Errc::kInvalid, "the node is invalid: " + wrong);
    }
    if (command.info.feature_level < state.cluster().feature_level) {
        return fail(
            Errc::kInvalid,
            "the cluster is at feature level {}, the node's software knows only {}: upgrade it",
            state.cluster().feature_level, command.info.feature_level);
    }
    const auto nodes = std::ranges::count_if(
        state.contents().members, [](const auto& at) { return !at.second.is_removed(); });
    const std::size_t most = nodes_max_at(state.cluster().feature_level);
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

NodeId add_member(Editor& state, const Join& command, RegionId region) {
    const NodeId node = state.contents().cluster.next_node;
    ++state.contents().cluster.next_node.value;
    CHECK(!state.contents().members.contains(node), "ids are never reused");
    CHECK(state.find(command.incarnation) == nullptr, "one data directory would vote twice");
    CHECK(state.cluster().regions.contains(region));
    CHECK(command.info.feature_level >= state.cluster().feature_level, "it could not read the log");
    state.contents().members[node] = {.incarnation = command.incarnation,
                                      .region = region,
                                      .info = command.info,
                                      .said = command.said,
                                      .directory_replica = state.take_replica()};
    return node;
}

// Marks the node's replicas as lost and destroyed, since it will never report that. If the node is
// alive after all, it still keeps its promises, so its votes remain valid.
void give_up(Editor& state, NodeId node) {
    CHECK(state.find(node)->is_removed(), "a member reports on its replicas itself");
    const std::set<GroupId> groups = state.branches_on(node);
    for (const GroupId group : groups) {
        Branch& branch = state.at(group);
        for (auto& [id, replica] : branch.replicas) {
            if (replica.node != node) {
                continue;
            }
            if (replica.is_wanted()) {
                ++branch.change;
                set_gone(branch, id);
            }
            replica.lost = true;
            replica.destroyed = true;
        }
        state.settle(group);
    }
}

bool is_forgettable(const State& state, NodeId node, const Member& member) {
    return member.is_removed() && state.branches_on(node).empty();
}

std::size_t tombstones(const State& state) {
    return static_cast<std::size_t>(std::ranges::count_if(
        state.contents().members, [](const auto& at) { return at.second.is_removed(); }));
}

bool has_room_for_tombstone(const State& state) {
    return tombstones(state) < kTombstonesMax ||
           std::ranges::any_of(
               state.contents().members,
               [&](const auto& at) { return is_forgettable(state, at.first, at.second); });
}

// If there are too many tombstones, drops the oldest that no partition refers to.
void drop_tombstone(Editor& state) {
    if (tombstones(state) <= kTombstonesMax) {
        return;
    }
    const auto oldest = std::ranges::find_if(state.contents().members, [&](const auto& at) {
        return is_forgettable(state, at.first, at.second);
    });
    CHECK(oldest != state.contents().members.end());
    state.contents().members.erase(oldest);
}

}  // namespace

Result<Answer> run(Editor& state, const Bootstrap& command) {
    if (state.exists()) {
        const Member* first = state.find(NodeId{1});
        if (command.cluster == state.cluster().id && first != nullptr &&
            first->incarnation == command.incarnation) {
            return Answer{.node = NodeId{1}, .keyspace = KeyspaceId{1}};
        }
        return fail(Errc::kInvalid, "cluster '" + state.cluster().name +
                                        "' already exists: join it, or start from empty "
                                        "data directories");
    }
    TRY(check_bootstrap(command));
    if (!command.settings.empty()) {
        TRY(state.contents().settings.change(command.settings));
    }
    Cluster& made = state.contents().cluster;
    made.id = command.cluster;
    made.name = command.name;
    made.feature_level = command.feature_level;
    made.created = command.created;
    made.regions[RegionId{1}] = {.name = command.region};
    const NodeId node = add_member(state,
                                   {.incarnation = command.incarnation,
                                    .region = command.region,
                                    .info = command.info,
                                    .said = command.created},
                                   RegionId{1});
    state.contents().members[node].state = MemberState::kServing;
    state.contents().members[node].directory_voter = true;
    CreateKeyspace first{.name = std::string(kDefaultKeyspace),
                         .policy = {.replication_factor = command.replication_factor},
                         .created = command.created,
                         .placement = std::vector<std::vector<NodeId>>(
                             std::max<std::size_t>(command.partitions, 1), {node})};
    if (command.partitions == kAutoPartitions) {
        first.policy.growth = Growth::kAuto;
        first.policy.is_atomic = true;
    }
    const KeyspaceId keyspace = add_keyspace(state, first);
    CHECK(node == NodeId{1} && keyspace == KeyspaceId{1}, "a retry gets these as its answer");
    return Answer{.changed = true, .node = node, .keyspace = keyspace};
}

Result<Answer> run(Editor& state, const SetFeatureLevel& command) {
    if (command.level < state.cluster().feature_level) {
        return fail(Errc::kInvalid, "the feature level is " +
                                        std::to_string(state.cluster().feature_level) +
                                        " already and never goes back");
    }
    for (const auto& [node, member] : state.contents().members) {
        if (!member.is_removed() && member.info.feature_level < command.level) {
            return fail(Errc::kInvalid, "node {} knows only feature level {}: upgrade it first",
                        node, member.info.feature_level);
        }
    }
    const bool changed =
        std::exchange(state.contents().cluster.feature_level, command.level) != command.level;
    return Answer{.changed = changed};
}

Result<Answer> run(Editor& state, const ChangeSettings& command) {
    std::vector<std::uint64_t>& done = state.contents().settings_changed_by;
    if (std::ranges::find(done, command.id) != done.end()) {
        return Answer{};
    }
    const std::uint64_t version = state.contents().settings.version;
    TRY(state.contents().settings.change(command.changes));
    // A node takes new users only from a higher version. If a note counted and was forgotten
    // (rejoin.cc), a node that had seen it would miss the next change of a user.
    if (state.cluster().feature_level >= model::kFeatureLevel2 && only_notes_backups(command)) {
        state.contents().settings.version = version;
    }
    if (done.size() == kSettingsCommandsMax) {
        done.erase(done.begin());
    }
    done.push_back(command.id);
    return Answer{.changed = true};
}

Result<Answer> run(Editor& state, const SetHealing& command) {
    Healing& healing = state.contents().cluster.healing;
    const Healing next{.after_s = command.after_s.value_or(healing.after_s),
                       .is_paused = command.is_paused.value_or(healing.is_paused)};
    if (next.after_s < 1 || next.after_s > kHealAfterSecondsMax) {
        return fail(Errc::kInvalid,
                    "healing begins after 1 second to 30 days; to switch it off, pause it");
    }
    return Answer{.changed = std::exchange(healing, next) != next};
}

// ---- Members

Result<Answer> run(Editor& state, const Join& command) {
    for (const auto& [node, member] : state.contents().members) {
        if (member.incarnation == command.incarnation) {
            if (member.is_removed()) {
                return fail(Errc::kInvalid, "this was node " + to_string(node) +
                                                ", which has been removed: it can come back only "
                                                "with an empty data directory");
            }
            return Answer{.node = node};
        }
    }
    TRY(check_joiner(state, command));
    const auto known = state.region_named(command.region);
    // The first node from a region creates that region.
    const RegionId region = known ? *known : TRY(add_region(state, command.region));
    return Answer{.changed = true, .node = add_member(state, command, region)};
}

Result<Answer> run(Editor& state, const UpdateMember& command) {
    Member& member = *TRY(state.member_at(command.node));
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
    if (command.info.feature_level < state.cluster().feature_level) {
        return fail(Errc::kInvalid,
                    "the cluster is at feature level {}: start node {} with software that knows it",
                    state.cluster().feature_level, command.node);
    }
    if (command.info.weight == 0 && !state.branches_on(command.node).empty()) {
        return fail(Errc::kInvalid, "node " + to_string(command.node) +
                                        " holds data, so its weight cannot be 0: start it with its "
                                        "former weight, and drain it first");
    }
    if (state.cluster().feature_level >= model::kFeatureLevel2) {
        // A Join has no time, so a node's first report stands for it.
        const std::string text =
            fmt::format("node {} has {} in {}, with version {}", command.node,
                        member.said.micros() == 0 ? "joined" : "started",
                        state.cluster().regions.at(member.region).name, command.info.software);
        static_cast<void>(
            run(state, NoteEvent{{command.said, EventKind::kNode, text, command.node}}));
    }
    member.info = command.info;
    member.knows_more = false;  // It has started again, perhaps on another copy of its disk.
    member.said = command.said;
    return Answer{.changed = true, .node = command.node};
}

Result<Answer> run(Editor& state, const StartServing& command) {
    Member& member = *TRY(state.member_at(command.node));
    if (member.state == MemberState::kDraining) {
        return fail(Errc::kInvalid,
                    "node " + to_string(command.node) + " is draining: undrain it to keep it");
    }
    const MemberState before = std::exchange(member.state, MemberState::kServing);
    return Answer{.changed = before != member.state};
}

Result<Answer> run(Editor& state, const Drain& command) {
    Member& member = *TRY(state.member_at(command.node));
    if (member.state == MemberState::kJoining) {
        return fail(Errc::kInvalid,
                    "node " + to_string(command.node) + " holds no data yet: remove it instead");
    }
    const MemberState before = std::exchange(member.state, MemberState::kDraining);
    return Answer{.changed = before != member.state};
}

Result<Answer> run(Editor& state, const Undrain& command) {
    Member& member = *TRY(state.member_at(command.node));
    if (member.state == MemberState::kJoining) {
        return fail(Errc::kInvalid,
                    "node " + to_string(command.node) + " is joining, not draining");
    }
    const MemberState before = std::exchange(member.state, MemberState::kServing);
    return Answer{.changed = before != member.state};
}

Result<Answer> run(Editor& state, const SetDirectoryVoters& command) {
    if (command.nodes.empty() || command.nodes.size() > kDirectoryVotersMax) {
        return fail(Errc::kInvalid, "the metadata group has 1 to " +
                                        std::to_string(kDirectoryVotersMax) + " voters");
    }
    for (const NodeId node : command.nodes) {
        const Member& member = *TRY(state.member_at(node));
        if (member.state == MemberState::kJoining) {
            return fail(Errc::kInvalid, "node " + to_string(node) + " is joining: it cannot vote");
        }
    }
    bool changed = false;
    for (auto& [node, member] : state.contents().members) {
        const bool votes = std::ranges::find(command.nodes, node) != command.nodes.end();
        changed = std::exchange(member.directory_voter, votes) != votes || changed;
    }
    return Answer{.changed = changed};
}

Result<Answer> run(Editor& state, const SetDead& command) {
    Member& member = *TRY(state.member_at(command.node));
    return Answer{.changed = std::exchange(member.is_dead, command.is_dead) != command.is_dead};
}

Result<Answer> run(Editor& state, const Remove& command) {
    const auto found = state.contents().members.find(command.node);
    if (found == state.contents().members.end()) {
        // If the node ever existed, its tombstone has been dropped.
        return command.node < state.cluster().next_node && command.node != kNoNode
                   ? Result<Answer>(Answer{})
                   : fail(Errc::kNotFound, "there is no node " + to_string(command.node));
    }
    Member& member = found->second;
    if (member.is_removed()) {
        return Answer{};
    }
    const std::size_t held = state.branches_on(command.node).size();
    if (held > 0 && !command.forced) {
        return fail(Errc::kRetry,
                    "node {} still has replicas of {} partitions: drain "
                    "it and wait, or force it if it is dead",
                    command.node, held);
    }
    const auto voters = std::ranges::count_if(
        state.contents().members, [](const auto& at) { return at.second.directory_voter; });
    if (member.directory_voter && voters == 1) {
        return fail(Errc::kInvalid,
                    "node " + to_string(command.node) +
                        " is the last voter of the metadata group: let another one vote first");
    }
    if (!has_room_for_tombstone(state)) {
        return fail(Errc::kRetry, "partitions that have lost their majority still name " +
                                      std::to_string(kTombstonesMax) +
                                      " removed nodes: drop their keyspaces first");
    }
    member.state = MemberState::kRemoved;
    member.is_dead = false;
    member.directory_voter = false;
    member.directory_replica = raft::kNobody;
    give_up(state, command.node);
    drop_tombstone(state);
    CHECK(tombstones(state) <= kTombstonesMax, "no node could decode the directory");
    return Answer{.changed = true};
}

}  // namespace distkv::directory
