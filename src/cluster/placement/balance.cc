// Moves one replica at a time, or one each along a path of nodes. Nothing moves unless some node
// has more than its share, rounded up, or less than its share, rounded down; so a balanced board
// stays as it is, and after a node has come or gone only what must move does.

#include "placement/board.h"
#include "placement/path.h"
#include "placement/ring.h"

namespace distkv::placement {
namespace {

// The number of movable partitions, per keyspace, among which one is chosen.
constexpr std::size_t kChoice = 32;

// The nodes between which a replica should move, perhaps through others; best candidates first.
struct Wish {
    std::vector<NodeIndex> sources;
    std::vector<NodeIndex> goals;
};

// Balances one keyspace, or the total of all while keeping each keyspace balanced.
class Balancer {
public:
    explicit Balancer(Board& board) : board_(board) {}
    Balancer(Board& board, std::uint32_t space) : board_(board), space_(space) {}

    void run() {
        stuck_.assign(board_.nodes().size(), false);
        while (const std::optional<NodeIndex> node = worst()) {
            stuck_[*node] = !shift(wish_for(*node));
        }
    }

private:
    [[nodiscard]] const Tally& tally() const {
        return space_ ? board_.spaces()[*space_].tally : board_.total();
    }

    // Returns the node that is furthest from its share, if any is too far. Nodes with too much come
    // first: what they give up may be all that the others lack.
    [[nodiscard]] std::optional<NodeIndex> worst() const {
        std::optional<NodeIndex> worst;
        const auto order = [&](NodeIndex n) {
            const bool over = tally().too_high(n);
            return std::tuple(!over, over ? -tally().ahead(n) : tally().ahead(n), n);
        };
        for (NodeIndex n = 0; n < board_.nodes().size(); ++n) {
            if ((tally().too_high(n) || tally().too_low(n)) && !stuck_[n] &&
                (!worst || order(n) < order(*worst))) {
                worst = n;
            }
        }
        return worst;
    }

    [[nodiscard]] Wish wish_for(NodeIndex node) const {
        Wish wish;
        const bool over = tally().too_high(node);
        for (NodeIndex n = 0; n < board_.nodes().size(); ++n) {
            if (n != node && (over ? tally().may_gain(n) : tally().may_lose(n))) {
                (over ? wish.goals : wish.sources).push_back(n);
            }
        }
        (over ? wish.sources : wish.goals).push_back(node);
        const Tally& total = board_.total();
        if (over) {
            // The newest node is furthest behind, so it gets what the others give up.
            std::ranges::sort(wish.goals, {}, [&](NodeIndex n) {
                return std::tuple(!tally().too_low(n), !total.too_low(n), !total.may_gain(n),
                                  -board_.behind_at_start(n), n);
            });
        } else {
            std::ranges::sort(wish.sources, {}, [&](NodeIndex n) {
                return std::tuple(!tally().too_high(n), !total.too_high(n), !total.may_lose(n),
                                  -tally().ahead(n), n);
            });
        }
        return wish;
    }

    // First tries to redirect this plan's own moves, which is free; then one step; then a path.
    bool shift(const Wish& wish) {
        return along_path(wish, true) || directly(wish) || along_path(wish, false);
    }

    bool directly(const Wish& wish) {
        for (const NodeIndex from : wish.sources) {
            for (const NodeIndex to : wish.goals) {
                if (const std::optional<RowIndex> row = best_row(from, to)) {
                    board_.move(*row, from, to);
                    return true;
                }
            }
        }
        return false;
    }

    bool along_path(const Wish& wish, bool only_free) {
        const std::vector<Step> path = find_path(
            {.nodes = board_.nodes().size(), .sources = wish.sources, .goals = wish.goals},
            [&](NodeIndex from, const std::vector<NodeIndex>& unseen, auto visit) {
                if (!only_free || board_.has_gained(from)) {
                    for_each_step(from, only_free, unseen, visit);
                }
            });
        for (const Step& step : path) {
            board_.move(step.thing, step.from, step.to);
        }
        return !path.empty();
    }

    template <class Visit>
    void for_each_step(NodeIndex from, bool only_free, const std::vector<NodeIndex>& unseen,
                       Visit visit) const {
        for (const Space& space : spaces()) {
            if (!may_lose(space, from)) {
                continue;
            }
            for (const RowIndex at : space.on[from]) {
                const Row& row = board_.rows()[at];
                if (only_free && row.held_at_start_by(from)) {
                    continue;
                }
                for (const NodeIndex to : unseen) {
                    if (may_gain(space, to) && board_.may_move(row, from, to) && visit(to, at)) {
                        return;
                    }
                }
            }
        }
    }

    // Picks the movable row that lengthens the plan least. The hash breaks ties, so that a new node
    // does not get neighbouring partitions. A few candidates per keyspace are enough.
    [[nodiscard]] std::optional<RowIndex> best_row(NodeIndex from, NodeIndex to) const {
        std::optional<RowIndex> best;
        const auto order = [&](RowIndex at) {
            const Row& row = board_.rows()[at];
            const int cost =
                (row.held_at_start_by(from) ? 1 : 0) - (row.held_at_start_by(to) ? 1 : 0);
            return std::tuple(cost, mix(row.hash, board_.nodes()[to].id.value), at);
        };
        for (const Space& space : spaces()) {
            if (!may_lose(space, from) || !may_gain(space, to)) {
                continue;
            }
            const std::vector<RowIndex>& on = space.on[from];
            const std::size_t first = on.empty() ? 0 : mix(board_.nodes()[to].id.value) % on.size();
            for (std::size_t i = 0, found = 0; i < on.size() && found < kChoice; ++i) {
                const RowIndex at = on[(first + i) % on.size()];
                if (board_.may_move(board_.rows()[at], from, to)) {
                    ++found;
                    best = !best || order(at) < order(*best) ? at : *best;
                }
            }
        }
        return best;
    }

    [[nodiscard]] std::span<const Space> spaces() const {
        const std::span<const Space> all(board_.spaces());
        return space_ ? all.subspan(*space_, 1) : all;
    }
    // Within one keyspace, the nodes in the middle of a path gain as much as they lose.
    [[nodiscard]] bool may_lose(const Space& space, NodeIndex n) const {
        return space_ || space.tally.may_lose(n);
    }
    [[nodiscard]] bool may_gain(const Space& space, NodeIndex n) const {
        return space_ || space.tally.may_gain(n);
    }

    Board& board_;
    std::optional<std::uint32_t> space_;
    std::vector<bool> stuck_;
};

}  // namespace

void balance(Board& board) {
    for (std::uint32_t space = 0; space < board.spaces().size(); ++space) {
        Balancer(board, space).run();
    }
    if (!MUTANT(placement_forgets_totals)) {
        Balancer(board).run();
    }
}

}  // namespace distkv::placement
