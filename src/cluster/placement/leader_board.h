// The working copy for planning leaders, as board.h is for replicas.
#pragma once

#include "placement/board.h"
#include "placement/cluster.h"
#include "placement/share.h"

namespace distkv::placement {

// A partition that has a leader, and a serving node that could lead it.
struct LedRow {
    PartitionName name;
    std::uint32_t space = 0;
    NodeId led_at_start_by;
    std::optional<NodeIndex> leader;  // nullopt: a draining node leads.
    std::vector<NodeIndex> replicas;  // On serving nodes.
    std::int64_t rate = 0;            // Requests a second.
    bool moved_for_load = false;
};

struct LedSpace {
    RowIndex first = 0;
    RowIndex end = 0;
    Tally tally;
};

class LeaderBoard {
public:
    explicit LeaderBoard(const Cluster& cluster);

    [[nodiscard]] std::size_t nodes() const { return nodes_.size(); }
    [[nodiscard]] NodeId id_of(NodeIndex n) const { return nodes_[n].id; }
    [[nodiscard]] const std::vector<LedSpace>& spaces() const { return spaces_; }
    [[nodiscard]] const std::vector<LedRow>& rows() const { return rows_; }
    [[nodiscard]] const Tally& total() const { return total_; }
    // Returns the partitions of a keyspace that a node leads.
    [[nodiscard]] const std::vector<RowIndex>& led_by(NodeIndex n, std::size_t space) const {
        return led_[space][n];
    }

    void lead(RowIndex row, NodeIndex node);
    void lead_for_load(RowIndex row, NodeIndex node);

    // Lets counts differ from shares by this percentage, and by at least one.
    void loosen(std::uint32_t percent);

private:
    void take_keyspace(const Keyspace& keyspace, const std::vector<NodeId>& draining);
    void set_shares();

    std::vector<BoardNode> nodes_;
    std::vector<LedSpace> spaces_;
    std::vector<LedRow> rows_;
    std::vector<std::vector<std::vector<RowIndex>>> led_;  // By keyspace, then by node.
    Tally total_;
};

}  // namespace distkv::placement
