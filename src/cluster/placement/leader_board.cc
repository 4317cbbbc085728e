#include "placement/leader_board.h"

#include "placement/by_id.h"

namespace distkv::placement {
namespace {

void widen(Tally& tally, std::uint32_t percent) {
    for (std::size_t n = 0; n < tally.share.size(); ++n) {
        const Share slack = std::max(kReplica, tally.share[n] / 100 * percent);
        tally.low[n] = share_floor(std::max<Share>(0, tally.share[n] - slack));
        tally.high[n] = share_ceil(tally.share[n] + slack);
    }
}

}  // namespace

LeaderBoard::LeaderBoard(const Cluster& cluster) {
    std::vector<NodeId> draining;
    for (const Member* member : by_id(cluster.members)) {
        if (member->state == MemberState::kServing) {
            nodes_.push_back({.id = member->id, .weight = member->weight});
        } else if (member->state == MemberState::kDraining) {
            draining.push_back(member->id);
        }
    }
    total_.count.resize(nodes_.size());
    for (const Keyspace* keyspace : by_id(cluster.keyspaces)) {
        take_keyspace(*keyspace, draining);
    }
    set_shares();
}

void LeaderBoard::take_keyspace(const Keyspace& keyspace, const std::vector<NodeId>& draining) {
    const auto index_of = [&](NodeId id) -> std::optional<NodeIndex> {
        const auto found = std::ranges::lower_bound(nodes_, id, {}, &BoardNode::id);
        if (found == nodes_.end() || found->id != id) {
            return std::nullopt;
        }
        return static_cast<NodeIndex>(found - nodes_.begin());
    };
    LedSpace& space = spaces_.emplace_back();
    space.first = static_cast<RowIndex>(rows_.size());
    space.tally.count.resize(nodes_.size());
    led_.emplace_back(nodes_.size());
    for (const Partition* partition : by_id(keyspace.partitions)) {
        LedRow row{.name = {.keyspace = keyspace.id, .partition = partition->id}};
        row.space = static_cast<std::uint32_t>(spaces_.size() - 1);
        for (const NodeId id : partition->replicas) {
            if (const std::optional<NodeIndex> node = index_of(id)) {
                row.replicas.push_back(*node);
            }
        }
        std::ranges::sort(row.replicas);
        if (!partition->leader || row.replicas.empty()) {
            continue;
        }
        const std::optional<NodeIndex> leader = index_of(*partition->leader);
        if (!leader && !std::ranges::binary_search(draining, *partition->leader)) {
            continue;  // The leader's node is gone, so another is being elected.
        }
        row.led_at_start_by = *partition->leader;
        row.rate = static_cast<std::int64_t>(
            partition->load ? std::min(partition->load->requests_per_s, kRateMax) : 0);
        rows_.push_back(row);
        if (leader) {
            lead(static_cast<RowIndex>(rows_.size() - 1), *leader);
        }
    }
    space.end = static_cast<RowIndex>(rows_.size());
}

void LeaderBoard::set_shares() {
    std::vector<Share> total(nodes_.size());
    for (LedSpace& space : spaces_) {
        std::vector<Portion> portions;
        for (const BoardNode& node : nodes_) {
            portions.push_back({.weight = node.weight});
        }
        for (RowIndex at = space.first; at < space.end; ++at) {
            for (const NodeIndex replica : rows_[at].replicas) {
                portions[replica].high += kReplica;
            }
        }
        std::vector<Share> shares =
            divide(kReplica * static_cast<Share>(space.end - space.first), portions);
        for (NodeIndex n = 0; n < nodes_.size(); ++n) {
            total[n] += shares[n];
        }
        space.tally.set_shares(std::move(shares));
    }
    total_.set_shares(std::move(total));
}

void LeaderBoard::lead(RowIndex row, NodeIndex node) {
    LedRow& led = rows_[row];
    std::vector<std::vector<RowIndex>>& led_by = led_[led.space];
    if (led.leader) {
        std::vector<RowIndex>& former = led_by[*led.leader];
        *std::ranges::find(former, row) = former.back();
        former.pop_back();
        --spaces_[led.space].tally.count[*led.leader];
        --total_.count[*led.leader];
    }
    led.leader = node;
    led_by[node].push_back(row);
    ++spaces_[led.space].tally.count[node];
    ++total_.count[node];
}

void LeaderBoard::lead_for_load(RowIndex row, NodeIndex node) {
    lead(row, node);
    rows_[row].moved_for_load = true;
}

void LeaderBoard::loosen(std::uint32_t percent) {
    widen(total_, percent);
    for (LedSpace& space : spaces_) {
        widen(space.tally, percent);
    }
}

}  // namespace distkv::placement
