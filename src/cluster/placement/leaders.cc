#include "placement/leaders.h"

#include "placement/board.h"
#include "placement/path.h"

namespace distkv::placement {

namespace {

// A node is overloaded if its request rate exceeds its share by this percentage,
constexpr std::int64_t kRateSlackPercent = 25;
// and also exceeds this rate. If the mean rate per node is lower, only counts matter.
constexpr std::int64_t kOverloadRateMin = 1000;
// How far counts may differ from shares when requests matter; always by at least one.
constexpr std::uint32_t kCountSlackPercent = 50;

// Moves leadership from draining nodes to the replicas furthest below their share.
void leave_draining(LeaderBoard& board) {
    for (RowIndex at = 0; at < board.rows().size(); ++at) {
        const LedRow& row = board.rows()[at];
        if (!row.leader) {
            const Tally& tally = board.spaces()[row.space].tally;
            board.lead(at, *std::ranges::min_element(row.replicas, {}, [&](NodeIndex n) {
                           return std::tuple(tally.ahead(n), board.total().ahead(n), n);
                       }));
        }
    }
}

// Balances the leaders of one keyspace, or the total of all while keeping each keyspace balanced.
class CountBalancer {
public:
    explicit CountBalancer(LeaderBoard& board) : board_(board) {}
    CountBalancer(LeaderBoard& board, std::size_t space) : board_(board), space_(space) {}

    void run() {
        for (NodeIndex n = 0; n < board_.nodes(); ++n) {
            while (tally().too_high(n) && (give(n, &Tally::too_low) || give(n, &Tally::may_gain))) {
            }
        }
        for (NodeIndex n = 0; n < board_.nodes(); ++n) {
            while (tally().too_low(n) && take(n)) {
            }
        }
    }

private:
    using Rule = bool (Tally::*)(NodeIndex) const;

    [[nodiscard]] const Tally& tally() const {
        return space_ ? board_.spaces()[*space_].tally : board_.total();
    }
    [[nodiscard]] std::vector<NodeIndex> all_that(Rule rule) const {
        std::vector<NodeIndex> nodes;
        for (NodeIndex n = 0; n < board_.nodes(); ++n) {
            if ((tally().*rule)(n)) {
                nodes.push_back(n);
            }
        }
        // The node furthest above its share gives first.
        std::ranges::sort(nodes, {}, [&](NodeIndex n) { return std::pair(-tally().ahead(n), n); });
        return nodes;
    }

    bool give(NodeIndex node, Rule to) { return shift({node}, all_that(to)); }
    bool take(NodeIndex node) { return shift(all_that(&Tally::may_lose), {node}); }

    bool shift(std::vector<NodeIndex> sources, std::vector<NodeIndex> goals) {
        const std::vector<Step> path = find_path(
            {.nodes = board_.nodes(), .sources = std::move(sources), .goals = std::move(goals)},
            [&](NodeIndex from, const std::vector<NodeIndex>&, auto visit) {
                for_each_step(from, visit);
            });
        for (const Step& step : path) {
            board_.lead(step.thing, step.to);
        }
        return !path.empty();
    }

    template <class Visit>
    void for_each_step(NodeIndex from, Visit visit) const {
        const std::size_t first = space_.value_or(0);
        const std::size_t end = space_ ? *space_ + 1 : board_.spaces().size();
        for (std::size_t space = first; space < end; ++space) {
            const Tally& counts = board_.spaces()[space].tally;
            if (!space_ && !counts.may_lose(from)) {
                continue;
            }
            for (const RowIndex at : board_.led_by(from, space)) {
                for (const NodeIndex to : board_.rows()[at].replicas) {
                    if (to != from && (space_ || counts.may_gain(to)) && visit(to, at)) {
                        return;
                    }
                }
            }
        }
    }

    LeaderBoard& board_;
    std::optional<std::size_t> space_;
};

// Each node's request rate, and its limit.
class Rates {
public:
    explicit Rates(LeaderBoard& board)
        : board_(board), rate_(board.nodes()), share_(board.nodes()), limit_(board.nodes()) {
        std::int64_t all = 0;
        Share shares = 0;
        for (const LedRow& row : board.rows()) {
            all += row.rate;
            shares += kReplica;
        }
        matter_ =
            !rate_.empty() && all / static_cast<std::int64_t>(rate_.size()) >= kOverloadRateMin;
        for (NodeIndex n = 0; n < rate_.size(); ++n) {
            __extension__ using Wide = __int128;
            share_[n] = shares == 0 ? 0
                                    : static_cast<std::int64_t>(static_cast<Wide>(all) *
                                                                board.total().share[n] / shares);
            limit_[n] = std::max(kOverloadRateMin, share_[n] + share_[n] / 100 * kRateSlackPercent);
        }
    }

    [[nodiscard]] bool matter() const { return matter_; }

    // Overloaded nodes, the worst first, give away their busiest partitions until they are not.
    void even_out() {
        for (const LedRow& row : board_.rows()) {
            rate_[*row.leader] += row.rate;
        }
        std::vector<NodeIndex> order;
        for (NodeIndex n = 0; n < rate_.size(); ++n) {
            order.push_back(n);
        }
        std::ranges::sort(order, {},
                          [&](NodeIndex n) { return std::pair(limit_[n] - rate_[n], n); });
        for (const NodeIndex n : order) {
            relieve(n);
        }
    }

private:
    void relieve(NodeIndex from) {
        std::vector<RowIndex> busiest;
        for (std::size_t space = 0; space < board_.spaces().size(); ++space) {
            const std::vector<RowIndex>& led = board_.led_by(from, space);
            busiest.insert(busiest.end(), led.begin(), led.end());
        }
        std::ranges::sort(busiest, {},
                          [&](RowIndex at) { return std::pair(-board_.rows()[at].rate, at); });
        for (const RowIndex at : busiest) {
            const std::int64_t rate = board_.rows()[at].rate;
            if (rate_[from] <= limit_[from] || rate == 0) {
                return;
            }
            if (const std::optional<NodeIndex> to = taker(at, from)) {
                board_.lead_for_load(at, *to);
                rate_[from] -= rate;
                rate_[*to] += rate;
            }
        }
    }

    // Picks the replica that can take the partition, and is furthest below its share of requests.
    [[nodiscard]] std::optional<NodeIndex> taker(RowIndex at, NodeIndex from) const {
        const LedRow& row = board_.rows()[at];
        const Tally& counts = board_.spaces()[row.space].tally;
        std::optional<NodeIndex> best;
        if (!counts.may_lose(from) || !board_.total().may_lose(from)) {
            return best;
        }
        for (const NodeIndex to : row.replicas) {
            if (to != from && rate_[to] + row.rate <= limit_[to] && counts.may_gain(to) &&
                board_.total().may_gain(to) &&
                (!best || rate_[to] - share_[to] < rate_[*best] - share_[*best])) {
                best = to;
            }
        }
        return best;
    }

    LeaderBoard& board_;
    bool matter_ = false;
    std::vector<std::int64_t> rate_;
    std::vector<std::int64_t> share_;
    std::vector<std::int64_t> limit_;
};

std::vector<Transfer> transfers_of(const LeaderBoard& board, const Cluster& cluster) {
    const auto drains = [&](NodeId id) {
        return std::ranges::any_of(cluster.members, [&](const Member& member) {
            return member.id == id && member.state == MemberState::kDraining;
        });
    };
    std::vector<Transfer> transfers;
    for (const LedRow& row : board.rows()) {
        const NodeId to = board.id_of(*row.leader);
        if (to != row.led_at_start_by) {
            const WhyLeads why = drains(row.led_at_start_by) ? WhyLeads::kDrains
                                 : row.moved_for_load        ? WhyLeads::kLoad
                                                             : WhyLeads::kBalance;
            transfers.push_back(
                {.partition = row.name, .from = row.led_at_start_by, .to = to, .why = why});
        }
    }
    std::ranges::sort(transfers, {},
                      [](const Transfer& each) { return std::tuple(each.why, each.partition); });
    return transfers;
}

}  // namespace

std::vector<Transfer> plan_leaders(const Cluster& cluster) {
    LeaderBoard board(cluster);
    leave_draining(board);
    Rates rates(board);
    if (rates.matter()) {
        board.loosen(kCountSlackPercent);
    }
    for (std::size_t space = 0; space < board.spaces().size(); ++space) {
        CountBalancer(board, space).run();
    }
    CountBalancer(board).run();
    if (rates.matter()) {
        rates.even_out();
    }
    return transfers_of(board, cluster);
}

std::string to_string(const Transfer& transfer) {
    const std::string from = "node " + base::to_string(transfer.from);
    std::string text = fmt::format("{}: {} to node {}, ", to_string(transfer.partition), from,
                                   base::to_string(transfer.to));
    switch (transfer.why) {
        case WhyLeads::kDrains:
            return text + from + " drains";
        case WhyLeads::kLoad:
            return text + "load";
        case WhyLeads::kBalance:
            return text + "balance";
    }
    return text;
}

void apply(const Transfer& transfer, Cluster& cluster) {
    for (Keyspace& keyspace : cluster.keyspaces) {
        if (keyspace.id == transfer.partition.keyspace) {
            const auto partition = std::ranges::find(keyspace.partitions,
                                                     transfer.partition.partition, &Partition::id);
            CHECK(partition != keyspace.partitions.end());
            CHECK(partition->leader == transfer.from);
            partition->leader = transfer.to;
        }
    }
}

// ---- Hot partitions

std::vector<HotPartition> hot_partitions(const Cluster& cluster, const HotOptions& options) {
    std::vector<HotPartition> hot;
    std::uint64_t all = 0;
    for (const Keyspace& keyspace : cluster.keyspaces) {
        for (const Partition& partition : keyspace.partitions) {
            if (partition.load) {
                const std::uint64_t rate = std::min(partition.load->requests_per_s, kRateMax);
                all += rate;
                hot.push_back({.partition = {.keyspace = keyspace.id, .partition = partition.id},
                               .requests_per_s = rate});
            }
        }
    }
    if (hot.size() < 2) {
        return {};  // A partition can only be hot in comparison with others.
    }
    std::erase_if(hot, [&, others = hot.size() - 1](const HotPartition& each) {
        const std::uint64_t mean_of_others = (all - each.requests_per_s) / others;
        return each.requests_per_s < options.rate_min ||
               each.requests_per_s <= options.times_others * mean_of_others;
    });
    std::ranges::sort(hot, [](const HotPartition& one, const HotPartition& other) {
        return std::tuple(other.requests_per_s, one.partition) <
               std::tuple(one.requests_per_s, other.partition);
    });
    return hot;
}

}  // namespace distkv::placement
