#include "node/recovery.h"

#include <algorithm>
#include <utility>

#include "base/codec.h"
#include "directory/recover.h"
#include "shard/machine.h"

namespace distkv::node {

using base::Errc;
using base::fail;
using base::NodeId;
using base::Result;

namespace {

constexpr std::uint8_t kRecoveryVersion = 1;

base::Encoder recovery_head(std::uint64_t id, LogEnd end) {
    base::Encoder out;
    out.fixed(kRecoveryVersion);
    for (const std::uint64_t number : {id, end.term, end.index}) {
        out.varint(number);
    }
    return out;
}

Result<void> read_recovery_head(base::Decoder& in, std::uint64_t& id, LogEnd& end) {
    static_cast<void>(TRY(in.version(kRecoveryVersion)));
    for (std::uint64_t* number : {&id, &end.term, &end.index}) {
        *number = TRY(in.varint());
    }
    return {};
}

template <class Id>
void write_ids(base::Encoder& out, const std::set<Id>& ids) {
    out.varint(ids.size());
    for (const Id id : ids) {
        out.varint(id.value);
    }
}

template <class Id>
Result<void> read_ids(base::Decoder& in, std::set<Id>& ids) {
    for (std::uint64_t left = TRY(in.varint()); left > 0; --left) {
        ids.insert(Id{TRY(in.varint())});
    }
    return {};
}

bool is_unfinished(const Recovery& recovery, const std::vector<Remnant>& remnants) {
    return std::ranges::any_of(remnants, [&](const Remnant& each) {
        return each.directory.cluster.id == recovery.from && recovery.keeps(each.node);
    });
}

bool are_a_majority(const std::set<NodeId>& nodes, const Remnant& foremost) {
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

base::Bytes encode(const Recovery& recovery) {
    base::Encoder out = recovery_head(recovery.from.value, recovery.end);
    out.bytes(recovery.directory.encode());
    return std::move(out).take();
}

Result<Recovery> decode_recovery(base::ByteView bytes) {
    base::Decoder in(bytes);
    Recovery recovery;
    TRY(read_recovery_head(in, recovery.from.value, recovery.end));
    recovery.directory = TRY(directory::Contents::decode(TRY(in.bytes(kRecoveryBytesMax))));
    TRY(in.finish());
    if (recovery.from == recovery.directory.cluster.id) {
        return fail(Errc::kCorrupt, "a recovery must give the cluster another id");
    }
    return recovery;
}

base::Bytes encode(const Remnant& remnant) {
    base::Encoder out = recovery_head(remnant.node.value, remnant.end);
    out.bytes(shard::encode_members(remnant.members));
    out.bytes(remnant.directory.encode());
    out.bytes(remnant.taken ? encode(*remnant.taken) : "");
    write_ids(out, remnant.hears);
    write_ids(out, remnant.whole);
    return std::move(out).take();
}

Result<Remnant> decode_remnant(base::ByteView bytes) {
    base::Decoder in(bytes);
    Remnant remnant;
    TRY(read_recovery_head(in, remnant.node.value, remnant.end));
    remnant.members = TRY(shard::decode_members(TRY(in.bytes(kRecoveryBytesMax))));
    remnant.directory = TRY(directory::Contents::decode(TRY(in.bytes(kRecoveryBytesMax))));
    if (const base::ByteView taken = TRY(in.bytes(kRecoveryBytesMax)); !taken.empty()) {
        remnant.taken = TRY(decode_recovery(taken));
    }
    TRY(read_ids(in, remnant.hears));
    TRY(read_ids(in, remnant.whole));
    TRY(in.finish());
    return remnant;
}

Result<Recovery> plan_recovery(std::vector<Remnant> remnants, base::ClusterId id, time::Hlc now) {
    const NodeId asked = remnants.front().node;
    const base::ClusterId from = remnants.front().directory.cluster.id;
    for (const Remnant& each : remnants) {
        if (!each.taken || (each.taken->from != from && each.taken->directory.cluster.id != from)) {
            continue;
        }
        if (each.taken->from == from && !each.taken->keeps(asked)) {
            return fail(Errc::kInvalid, "the cluster has been recovered without node " +
                                            to_string(asked) +
                                            ": stop that node, and empty its data directory");
        }
        if (is_unfinished(*each.taken, remnants)) {
            return *each.taken;
        }
    }
    std::erase_if(remnants,
                  [from](const Remnant& each) { return each.directory.cluster.id != from; });
    std::set<NodeId> survivors;
    for (const Remnant& each : remnants) {
        survivors.insert(each.node);
    }
    // Raft 5.4.1: this log has every committed entry that any survivor has.
    const Remnant& foremost = *std::ranges::max_element(remnants, {}, &Remnant::end);
    if (are_a_majority(survivors, foremost)) {
        return fail(Errc::kInvalid,
                    "a majority of the directory's voters answers, so no recovery is needed; "
                    "`distkv cluster status` says what to do");
    }
    Recovery recovery{
        .from = from,
        .end = foremost.end,
        .directory = TRY(directory::recovered(foremost.directory, survivors, id, now))};
    for (const Remnant& each : remnants) {
        TRY(check_recovery(recovery, each));
    }
    return recovery;
}

Result<void> check_recovery(const Recovery& recovery, const Remnant& here) {
    const std::string name = "node " + to_string(here.node);
    if (recovery.from != here.directory.cluster.id || !recovery.keeps(here.node)) {
        return fail(Errc::kInvalid, name + " is no member of the cluster to recover: stop it");
    }
    if (here.taken && here.taken->from == recovery.from) {
        return fail(Errc::kInvalid, name + " has taken another recovery");
    }
    if (here.end > recovery.end) {
        return fail(Errc::kInvalid, name + " has a newer directory than the plan");
    }
    for (const NodeId other : here.hears) {
        if (!recovery.keeps(other)) {
            return fail(Errc::kInvalid, name + " still hears node " + to_string(other) +
                                            ", which would be given up: make that node's HTTP port "
                                            "reachable, or stop it and wait a few seconds");
        }
    }
    return {};
}

}  // namespace distkv::node
