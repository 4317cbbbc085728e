#include "node/recovery/recovery.h"

#include "base/crc32c.h"
#include "control/directory_copy.h"
#include "directory/splits.h"
#include "multiraft/host.h"
#include "multiraft/machine.h"

namespace distkv::node {

namespace {

constexpr const char* kRecoveryFile = "recovery";

void directory_field(auto& f, auto& contents) {
    f.nested(
        contents, kRecoveryBytesMax,
        [](ByteView bytes) { return directory::Contents::decode(bytes); },
        [](const directory::Contents& all) { return all.encode(); });
}

Bytes encode_taken(const std::optional<Recovery>& taken) {
    return taken ? encode(*taken) : "";
}

Result<std::optional<Recovery>> decode_taken(ByteView bytes) {
    if (bytes.empty()) {
        return std::nullopt;
    }
    return TRY(decode_recovery(bytes));
}

bool is_unfinished(const Recovery& recovery, const std::vector<SurvivorState>& survivors) {
    return std::ranges::any_of(survivors, [&](const SurvivorState& each) {
        return each.directory.cluster.id == recovery.from && recovery.keeps(each.node);
    });
}

bool are_a_majority(const std::set<NodeId>& nodes, const SurvivorState& foremost) {
    return foremost.members.is_quorum([&](raft::ReplicaId replica) {
        return std::ranges::any_of(foremost.directory.members, [&](const auto& at) {
            return at.second.directory_replica == replica && nodes.contains(at.first);
        });
    });
}

}  // namespace

bool Recovery::keeps(NodeId node) const {
    const auto found = directory.members.find(node);
    return found != directory.members.end() && !found->second.is_removed();
}

void fields(auto& f, base::Like<Recovery> auto& recovery) {
    f.version(1);
    f(recovery.from, recovery.end.term, recovery.end.index);
    directory_field(f, recovery.directory);
    f.check(recovery.from != recovery.directory.cluster.id,
            "a recovery must give the cluster another id");
}

void fields(auto& f, base::Like<SurvivorState> auto& survivor) {
    const auto version = f.version(survivor.logged.empty() ? 1 : 2, 2);
    f(survivor.node, survivor.end.term, survivor.end.index);
    f.nested(survivor.members, kRecoveryBytesMax, multiraft::decode_members,
             multiraft::encode_members);
    directory_field(f, survivor.directory);
    f.nested(survivor.taken, kRecoveryBytesMax, decode_taken, encode_taken);
    f.set(survivor.hears, base::kUnbounded, "node");
    f.set(survivor.whole, base::kUnbounded, "group");
    if (version == 2) {
        f.table(survivor.logged, base::kUnbounded, "group",
                [](auto& f, auto& slots) { f(slots.from, slots.until); });
        f.check(!survivor.logged.empty(), "version 2 names a split");
    }
}

Bytes encode(const Recovery& recovery) {
    return base::to_bytes(recovery);
}

Result<Recovery> decode_recovery(ByteView bytes) {
    return base::from_bytes<Recovery>(bytes);
}

Bytes encode(const SurvivorState& survivor) {
    return base::to_bytes(survivor);
}

Result<SurvivorState> decode_survivor_state(ByteView bytes) {
    return base::from_bytes<SurvivorState>(bytes);
}

Result<Recovery> plan_recovery(std::vector<SurvivorState> states, base::ClusterId id, Hlc now) {
    const NodeId asked = states.front().node;
    const base::ClusterId from = states.front().directory.cluster.id;
    for (const SurvivorState& each : states) {
        if (!each.taken || (each.taken->from != from && each.taken->directory.cluster.id != from)) {
            continue;
        }
        if (each.taken->from == from && !each.taken->keeps(asked)) {
            return fail(Errc::kInvalid,
                        "the cluster has been recovered without node {}: stop that node, and empty "
                        "its data directory",
                        asked);
        }
        if (is_unfinished(*each.taken, states)) {
            return *each.taken;
        }
    }
    std::erase_if(states,
                  [from](const SurvivorState& each) { return each.directory.cluster.id != from; });
    std::set<NodeId> survivors;
    directory::LoggedSlots logged;
    for (const SurvivorState& each : states) {
        survivors.insert(each.node);
        for (const auto& [group, slots] : each.logged) {
            model::SlotRange& least = logged.try_emplace(group, slots).first->second;
            least = std::ranges::min(least, slots, {}, directory::width_of);
        }
    }
    // Raft 5.4.1: this log has every committed entry that any survivor has.
    const SurvivorState& foremost = *std::ranges::max_element(states, {}, &SurvivorState::end);
    if (are_a_majority(survivors, foremost)) {
        return fail(Errc::kInvalid,
                    "a majority of the metadata group's voters answers, so no recovery is needed; "
                    "`distkv cluster status` says what to do");
    }
    Recovery recovery{
        .from = from,
        .end = foremost.end,
        .directory = TRY(directory::recovered(foremost.directory, survivors, id, now, logged))};
    for (const SurvivorState& each : states) {
        TRY(check_recovery(recovery, each));
    }
    return recovery;
}

Result<void> check_recovery(const Recovery& recovery, const SurvivorState& here) {
    const std::string name = "node " + to_string(here.node);
    if (recovery.from != here.directory.cluster.id || !recovery.keeps(here.node)) {
        return fail(Errc::kInvalid, name + " is not a member of the cluster to recover: stop it");
    }
    if (here.taken && here.taken->from == recovery.from) {
        return fail(Errc::kInvalid, name + " has taken another recovery");
    }
    if (here.end > recovery.end) {
        return fail(Errc::kInvalid, name + " has newer metadata than the plan");
    }
    for (const NodeId other : here.hears) {
        if (!recovery.keeps(other)) {
            return fail(Errc::kInvalid,
                        "{} still hears node {}, which would be given up: make that "
                        "node's HTTP port reachable, or stop it and wait a few seconds",
                        name, other);
        }
    }
    return {};
}

Task<Result<void>> save_recovery(World& world, Recovery recovery) {
    const Bytes bytes = encode(recovery);
    base::Encoder out;
    out.fixed(base::crc32c(bytes));
    out.raw(bytes);
    co_return co_await world.disk().replace(kRecoveryFile, std::move(out).take());
}

Task<Result<std::optional<Recovery>>> load_recovery(World& world) {
    auto file = co_await world.disk().read_all(kRecoveryFile, 2 * kRecoveryBytesMax);
    if (!file && file.error().code == Errc::kNotFound) {
        co_return std::optional<Recovery>();
    }
    const Bytes bytes = CO_TRY(std::move(file));
    base::Decoder in(bytes);
    const auto checksum = in.fixed<std::uint32_t>();
    if (!checksum || *checksum != base::crc32c(in.rest())) {
        co_return fail(
            Errc::kCorrupt,
            "the file `recovery` in the data directory is damaged; copy it from another survivor");
    }
    co_return std::optional(CO_TRY(decode_recovery(in.rest())));
}

Task<Result<Identity>> finish_recovery(World& world, Identity identity) {
    const std::optional<Recovery> recovery = CO_TRY(co_await load_recovery(world));
    Membership& self = *identity.member;
    if (!recovery || recovery->from != self.cluster || !recovery->keeps(self.node)) {
        co_return identity;
    }
    const directory::Contents& contents = recovery->directory;
    multiraft::GroupSpec spec{.group = directory::kDirectoryGroup,
                              .replica = contents.members.at(self.node).directory_replica};
    for (const auto& [node, member] : contents.members) {
        if (!member.is_removed()) {
            auto& list = member.directory_voter ? spec.membership.voters : spec.membership.learners;
            list.push_back({.id = member.directory_replica});
            std::ranges::sort(list, {}, &raft::Member::id);
        }
    }
    control::DirectoryCopy copy(world);
    copy.replace(CO_TRY(directory::State::decode(contents.encode())));
    control::DirectoryMachine machine(world, "directory", copy, model::kFeatureLevelKnown);
    CO_TRY(co_await multiraft::refound(world, std::move(spec), machine));
    self.cluster = contents.cluster.id;
    std::erase_if(self.seats,
                  [&](const control::Seat& seat) { return !recovery->keeps(seat.node); });
    CO_TRY(co_await save_identity(world, identity));
    world.log().warn("cluster_recovered", {{"from", recovery->from}, {"to", self.cluster}});
    co_return identity;
}

}  // namespace distkv::node
