#include "placement/board.h"

#include "placement/by_id.h"
#include "placement/hash.h"

namespace distkv::placement {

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

}  // namespace distkv::placement
