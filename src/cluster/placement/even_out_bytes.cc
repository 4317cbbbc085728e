// Counts are balanced already, and stay so: a large partition and a small one of the same keyspace
// change places.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "placement/search.h"

namespace distkv::placement {
namespace {

// Enough to find a good exchange, without looking at all pairs.
constexpr std::size_t kLargestTried = 16;
constexpr std::size_t kNodesTried = 8;

// An exchange must shift at least 1/kPartsMax of the large partition to be worth the copying.
constexpr std::int64_t kPartsMax = 4;

// A node's bytes may exceed its share by this percentage, and always by kByteSlackMin.
constexpr std::int64_t kByteSlackPercent = 25;
constexpr std::int64_t kByteSlackMin = std::int64_t{1} << 30U;

struct Exchange {
    RowIndex large = 0;
    RowIndex small = 0;
    NodeIndex from = 0;  // The node with the large partition.
    NodeIndex to = 0;
    std::int64_t bytes = 0;  // The difference between their sizes.
};

class Scales {
public:
    explicit Scales(Board& board)
        : board_(board), has_(board.nodes().size()), share_(board.nodes().size()) {
        std::int64_t all = 0;
        for (const Row& row : board.rows()) {
            for (const NodeIndex n : row.holders) {
                has_[n] += bytes_of(row);
                all += bytes_of(row);
            }
        }
        Share shares = 0;
        for (const Share share : board.total().share) {
            shares += share;
        }
        for (NodeIndex n = 0; n < has_.size(); ++n) {
            __extension__ using Wide = __int128;
            share_[n] = shares == 0 ? 0
                                    : static_cast<std::int64_t>(static_cast<Wide>(all) *
                                                                board.total().share[n] / shares);
            slack_.push_back(std::max(share_[n] / 100 * kByteSlackPercent, kByteSlackMin));
        }
    }

    // Makes one exchange. Returns false if no exchange helps.
    bool exchange_once() {
        std::vector<NodeIndex> order(has_.size());
        for (NodeIndex n = 0; n < order.size(); ++n) {
            order[n] = n;
        }
        std::ranges::sort(order, {},
                          [&](NodeIndex n) { return std::pair(share_[n] - has_[n], n); });
        for (const NodeIndex from : order) {
            if (too_much(from) <= 0) {
                return false;
            }
            if (const std::optional<Exchange> found = best_from(from, order)) {
                apply(*found);
                return true;
            }
        }
        return false;
    }

private:
    // A sum of these must not overflow: no partition has an exabyte.
    static std::int64_t bytes_of(const Row& row) {
        constexpr std::uint64_t kBytesMax = std::uint64_t{1} << 44U;
        return static_cast<std::int64_t>(std::min(row.bytes.value_or(0), kBytesMax));
    }

    [[nodiscard]] std::int64_t too_much(NodeIndex n) const {
        return has_[n] - share_[n] - slack_[n];
    }

    [[nodiscard]] std::vector<RowIndex> largest_on(NodeIndex node) const {
        std::vector<RowIndex> rows;
        for (const Space& space : board_.spaces()) {
            for (const RowIndex at : space.on[node]) {
                if (board_.rows()[at].bytes) {
                    rows.push_back(at);
                }
            }
        }
        std::ranges::sort(rows, [&](RowIndex one, RowIndex other) {
            const std::int64_t bytes = bytes_of(board_.rows()[one]);
            const std::int64_t others = bytes_of(board_.rows()[other]);
            return bytes != others ? bytes > others : one < other;
        });
        rows.resize(std::min(rows.size(), kLargestTried));
        return rows;
    }

    // `order`: the nodes, the fullest first.
    [[nodiscard]] std::optional<Exchange> best_from(NodeIndex from,
                                                    const std::vector<NodeIndex>& order) const {
        std::optional<Exchange> best;
        const std::vector<RowIndex> largest = largest_on(from);
        for (std::size_t i = 0; i < std::min(order.size(), kNodesTried); ++i) {
            const NodeIndex to = order[order.size() - 1 - i];
            for (const RowIndex large : largest) {
                consider(large, from, to, best);
            }
        }
        return best;
    }

    // The best exchange shifts most, without taking `from` below its share or overfilling `to`.
    void consider(RowIndex large, NodeIndex from, NodeIndex to,
                  std::optional<Exchange>& best) const {
        const Row& row = board_.rows()[large];
        if (from == to || !board_.may_move(row, from, to)) {
            return;
        }
        const std::int64_t most = std::min(has_[from] - share_[from], -too_much(to));
        const std::int64_t least = std::max<std::int64_t>(1, bytes_of(row) / kPartsMax);
        for (const RowIndex small : board_.spaces()[row.space].on[to]) {
            const Row& other = board_.rows()[small];
            const std::int64_t bytes = bytes_of(row) - bytes_of(other);
            if (other.bytes && bytes >= least && bytes <= most &&
                (!best || bytes > best->bytes || (bytes == best->bytes && small < best->small)) &&
                board_.may_move(other, to, from)) {
                best = {.large = large, .small = small, .from = from, .to = to, .bytes = bytes};
            }
        }
    }

    void apply(const Exchange& exchange) {
        board_.move_for_load(exchange.large, exchange.from, exchange.to);
        board_.move_for_load(exchange.small, exchange.to, exchange.from);
        has_[exchange.from] -= exchange.bytes;
        has_[exchange.to] += exchange.bytes;
    }

    Board& board_;
    std::vector<std::int64_t> has_;
    std::vector<std::int64_t> share_;
    std::vector<std::int64_t> slack_;
};

}  // namespace

void even_out_bytes(Board& board) {
    Scales scales(board);
    while (scales.exchange_once()) {
    }
}

}  // namespace distkv::placement
