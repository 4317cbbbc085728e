#include "placement/board.h"

#include "placement/ring.h"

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

void Tally::set_shares(std::vector<Share> shares) {
    share = std::move(shares);
    low.clear();
    high.clear();
    for (const Share each : share) {
        low.push_back(share_floor(each));
        high.push_back(share_ceil(each));
    }
    count.resize(share.size());
}

bool Row::held_by(NodeIndex n) const {
    return std::ranges::find(holders, n) != holders.end();
}

bool Row::held_at_start_by(NodeIndex n) const {
    return std::ranges::find(start, n) != start.end();
}

bool Row::leaves(NodeIndex n) const {
    return std::ranges::find(leaving, n) != leaving.end();
}

Board::Board(const Cluster& cluster) {
    take_members(cluster);
    if (nodes_.empty()) {
        return;  // Nowhere to put anything.
    }
    total_.set_shares(std::vector<Share>(nodes_.size()));
    gained_.resize(nodes_.size());
    for (const Keyspace* keyspace : by_id(cluster.keyspaces)) {
        take_keyspace(*keyspace);
    }
    gained_.assign(nodes_.size(), 0);
    set_shares();
    for (NodeIndex n = 0; n < nodes_.size(); ++n) {
        behind_at_start_.push_back(-total_.ahead(n));
    }
}

void Board::take_members(const Cluster& cluster) {
    std::map<std::string, std::uint32_t> racks;
    for (const Member* member : by_id(cluster.members)) {
        CHECK(member->weight >= 1 && member->weight <= kWeightMax);
        rack_names_[member->id] = member->rack;
        if (member->state == MemberState::kServing || MUTANT(placement_counts_leaving_replicas)) {
            const auto rack = static_cast<std::uint32_t>(racks.size());
            nodes_.push_back({.id = member->id,
                              .rack = racks.try_emplace(member->rack, rack).first->second,
                              .weight = member->weight});
        } else if (member->state == MemberState::kDraining) {
            draining_.push_back(member->id);
        }
    }
    racks_ = racks.size();
}

void Board::take_keyspace(const Keyspace& keyspace) {
    CHECK(keyspace.replicas_wanted >= 1);
    CHECK(keyspace.partitions.size() <= model::kSlots);
    Space& space = spaces_.emplace_back();
    space.replicas = static_cast<std::uint32_t>(
        std::min<std::uint64_t>(keyspace.replicas_wanted, nodes_.size()));
    space.first = static_cast<RowIndex>(rows_.size());
    space.end = space.first + static_cast<RowIndex>(keyspace.partitions.size());
    space.tally.count.resize(nodes_.size());
    space.on.resize(nodes_.size());
    for (const Partition* partition : by_id(keyspace.partitions)) {
        Row& row = rows_.emplace_back();
        row.name = {.keyspace = keyspace.id, .partition = partition->id};
        row.space = static_cast<std::uint32_t>(spaces_.size() - 1);
        row.hash = partition_hash(keyspace.id.value, partition->id.value);
        take_partition(*partition);
    }
}

void Board::take_partition(const Partition& partition) {
    std::vector<NodeId> replicas = partition.replicas;
    std::ranges::sort(replicas);
    CHECK(std::ranges::adjacent_find(replicas) == replicas.end(), "two replicas on one node");
    const auto at = static_cast<RowIndex>(rows_.size() - 1);
    for (const NodeId id : replicas) {
        if (const std::optional<NodeIndex> node = index_of(id)) {
            add(at, *node);
        } else if (std::ranges::binary_search(draining_, id)) {
            rows_[at].draining.push_back(id);
        } else {
            rows_[at].gone.push_back(id);
        }
    }
    rows_[at].start = rows_[at].holders;
    for (const NodeId id : partition.leaving) {
        if (const std::optional<NodeIndex> node = index_of(id)) {
            rows_[at].leaving.push_back(*node);
        }
    }
    if (MUTANT(placement_moves_between_old_nodes)) {
        for (const NodeIndex node : rows_[at].start) {
            drop(at, node);
        }
    }
}

void Board::set_shares() {
    // With 50, two nodes of a rack can take over when the third is lost.
    ShareQuestion question{.epsilon_percent = 50};
    for (const BoardNode& node : nodes_) {
        question.nodes.push_back({.rack = node.rack, .weight = node.weight});
    }
    // Most keyspaces are of the same few sizes.
    std::map<std::pair<std::uint64_t, std::uint64_t>, std::vector<Share>> known;
    std::vector<Share> total(nodes_.size());
    for (Space& space : spaces_) {
        question.partitions = space.end - space.first;
        question.replicas = space.replicas;
        std::vector<Share>& shares = known[{question.partitions, question.replicas}];
        if (shares.empty()) {
            shares = shares_of(question);
        }
        std::vector<Share> of_racks(racks_);
        for (NodeIndex n = 0; n < nodes_.size(); ++n) {
            of_racks[nodes_[n].rack] += shares[n];
            total[n] += shares[n];
        }
        const Share each = kReplica * std::max<Share>(1, static_cast<Share>(question.partitions));
        for (const Share share : of_racks) {
            space.rack_low.push_back(MUTANT(placement_forgets_racks) ? 0
                                                                     : share_floor(share, each));
            space.rack_high.push_back(MUTANT(placement_forgets_racks) ? space.replicas
                                                                      : share_ceil(share, each));
        }
        space.tally.set_shares(shares);
    }
    total_.set_shares(std::move(total));
}

std::optional<NodeIndex> Board::index_of(NodeId id) const {
    const auto found = std::ranges::lower_bound(nodes_, id, {}, &BoardNode::id);
    if (found == nodes_.end() || found->id != id) {
        return std::nullopt;
    }
    return static_cast<NodeIndex>(found - nodes_.begin());
}

void Board::add(RowIndex row, NodeIndex node) {
    CHECK(!rows_[row].held_by(node));
    Space& space = spaces_[rows_[row].space];
    rows_[row].holders.push_back(node);
    gained_[node] += rows_[row].held_at_start_by(node) ? 0U : 1U;
    space.on[node].push_back(row);
    ++space.tally.count[node];
    ++total_.count[node];
}

void Board::drop(RowIndex row, NodeIndex node) {
    CHECK(rows_[row].held_by(node));
    Space& space = spaces_[rows_[row].space];
    std::erase(rows_[row].holders, node);
    gained_[node] -= rows_[row].held_at_start_by(node) ? 0U : 1U;
    std::vector<RowIndex>& on = space.on[node];
    *std::ranges::find(on, row) = on.back();
    on.pop_back();
    --space.tally.count[node];
    --total_.count[node];
}

void Board::move(RowIndex row, NodeIndex from, NodeIndex to) {
    drop(row, from);
    add(row, to);
}

std::uint32_t Board::in_rack(const Row& row, std::uint32_t rack) const {
    std::uint32_t count = 0;
    for (const NodeIndex holder : row.holders) {
        count += nodes_[holder].rack == rack ? 1U : 0U;
    }
    return count;
}

bool Board::share_a_rack(NodeId one, NodeId other) const {
    return rack_names_.contains(one) && rack_names_.at(one) == rack_names_.at(other);
}

bool Board::may_move(const Row& row, NodeIndex from, NodeIndex to) const {
    if (row.held_by(to) || row.leaves(to)) {
        return false;
    }
    const std::uint32_t rack = nodes_[from].rack;
    const std::uint32_t other = nodes_[to].rack;
    const Space& space = spaces_[row.space];
    return rack == other || (in_rack(row, other) < space.rack_high[other] &&
                             in_rack(row, rack) > space.rack_low[rack]);
}

bool Board::spread(const Row& row) const {
    const Space& space = spaces_[row.space];
    for (std::uint32_t rack = 0; rack < racks_; ++rack) {
        const std::uint32_t count = in_rack(row, rack);
        if (count < space.rack_low[rack] || count > space.rack_high[rack]) {
            return false;
        }
    }
    return true;
}

// ---- Leaders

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
