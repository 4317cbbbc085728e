// CLUSTER: which node serves which slots, for clients that choose their nodes. Any node answers
// everything, so a client that lacks this knowledge, or has an old version, still works.

#include "model/slot.h"
#include "resp/answer.h"
#include "resp/handlers/handlers.h"

namespace distkv::resp::answer {

using service::Member;
using service::ServedSlots;
using wire::RespWriter;

namespace {

// Redis's node ids have 40 digits.
std::string node_name(NodeId id) {
    return fmt::format("{:040x}", id.value);
}

Result<std::vector<ServedSlots>> topology(Turn& turn) {
    return turn.service.cluster().topology().slot_map(TRY(keyspace_of(turn)));
}

std::int64_t first(const ServedSlots& served) {
    return static_cast<std::int64_t>(served.slots.from.value);
}
std::int64_t last(const ServedSlots& served) {
    return static_cast<std::int64_t>(served.slots.until.value) - 1;
}

void write_shard(const ServedSlots& served, RespWriter& out) {
    out.map(2);
    out.bulk("slots");
    say_array(out, first(served), last(served));
    out.bulk("nodes");
    out.array(served.members.size());
    for (std::size_t i = 0; i < served.members.size(); ++i) {
        const Member& member = served.members[i];
        out.map(member.region.empty() ? 7 : 8);
        say_values(out, "id", node_name(member.id), "port", member.port);
        say_values(out, "ip", member.host, "endpoint", member.host);
        if (!member.region.empty()) {
            say_values(out, "availability-zone", member.region);
        }
        say_values(out, "role", served.led && i == 0 ? "master" : "replica");
        say_values(out, "replication-offset", 0, "health", "online");
    }
}

// A node may lead some slots and follow in others, which Redis cannot express. A node that leads
// any slots is shown as their master; any other follows the first leader that it is seen with.
struct NodeLine {
    Member member;
    std::string slots;
    std::optional<NodeId> follows;
};

std::map<NodeId, NodeLine> node_lines(const std::vector<ServedSlots>& topology) {
    std::map<NodeId, NodeLine> lines;
    for (const ServedSlots& served : topology) {
        for (std::size_t i = 0; i < served.members.size(); ++i) {
            const Member& member = served.members[i];
            NodeLine& line = lines[member.id];
            line.member = member;
            if (!served.led) {
                continue;
            }
            if (i == 0) {
                line.slots += fmt::format(" {}-{}", first(served), last(served));
            } else if (!line.follows) {
                line.follows = served.members.front().id;
            }
        }
    }
    return lines;
}

}  // namespace

Result<void> cluster_slots(Turn& turn) {
    const std::vector<ServedSlots> found = TRY(topology(turn));
    turn.out.array(std::ranges::count_if(found, &ServedSlots::led));
    for (const ServedSlots& served : found) {
        if (!served.led) {
            continue;  // As in Redis, slots without a leader are left out.
        }
        turn.out.array(2 + served.members.size());
        say_values(turn.out, first(served), last(served));
        for (const Member& member : served.members) {
            turn.out.array(4);
            say_values(turn.out, member.host, member.port, node_name(member.id));
            turn.out.array(0);
        }
    }
    return {};
}

Result<void> cluster_shards(Turn& turn) {
    const std::vector<ServedSlots> found = TRY(topology(turn));
    turn.out.array(found.size());
    for (const ServedSlots& served : found) {
        write_shard(served, turn.out);
    }
    return {};
}

Result<void> cluster_nodes(Turn& turn) {
    const std::vector<ServedSlots> found = TRY(topology(turn));
    const NodeId own = turn.service.cluster().facts().id;
    std::string text;
    for (const auto& [id, line] : node_lines(found)) {
        const bool leads = !line.slots.empty() || !line.follows;
        text += node_name(id) + " " + line.member.host + ":" + std::to_string(line.member.port) +
                "@0 " + (id == own ? "myself," : "") + (leads ? "master - " : "slave ") +
                (leads ? "" : node_name(*line.follows) + " ") + "0 0 0 connected" + line.slots +
                "\n";
    }
    turn.out.verbatim("txt", text);
    return {};
}

Result<void> cluster_info(Turn& turn) {
    const std::vector<ServedSlots> found = TRY(topology(turn));
    std::uint64_t led = 0;
    std::map<NodeId, bool> leads;
    for (const ServedSlots& served : found) {
        led += served.led ? served.slots.until.value - served.slots.from.value : 0;
        for (const Member& member : served.members) {
            leads[member.id] |= served.led && &member == &served.members.front();
        }
    }
    const auto leaders = std::ranges::count_if(leads, [](const auto& each) { return each.second; });
    turn.out.verbatim(
        "txt",
        fmt::format(
            "cluster_enabled:1\r\ncluster_state:{}\r\ncluster_slots_assigned:{}\r\ncluster_slots_"
            "ok:{}\r\ncluster_slots_fail:{}\r\ncluster_known_nodes:{}\r\ncluster_size:{}\r\n",
            led == model::kSlots ? "ok" : "fail", model::kSlots, led, model::kSlots - led,
            turn.service.cluster().facts().members, leaders));
    return {};
}

void cluster_myid(Turn& turn) {
    turn.out.bulk(node_name(turn.service.cluster().facts().id));
}

void cluster_keyslot(Turn& turn) {
    turn.out.integer(static_cast<std::int64_t>(model::slot_of(turn.words[2]).value));
}

}  // namespace distkv::resp::answer
