#include "history/appends.h"

namespace distkv::history {

namespace {

// Says which nodes must come before which.
class Precedence {
public:
    struct Edge {
        std::size_t node = 0;
        std::string_view why;
    };

    explicit Precedence(std::size_t nodes) : after_(nodes) {}

    void add(std::size_t from, std::size_t to, std::string_view why) {
        if (from != to) {
            after_[from].push_back({to, why});
        }
    }

    // Returns the nodes of a cycle, each with the reason why it precedes the next; or nothing.
    [[nodiscard]] std::vector<Edge> cycle() const {
        const std::vector<std::size_t> waiting = unsorted();
        std::vector<Edge> found;
        for (std::size_t node = 0; node < waiting.size() && found.empty(); ++node) {
            if (waiting[node] > 0) {
                found = shortest_cycle_of(node);
            }
        }
        return found;
    }

private:
    // Sorts the nodes as far as possible. Returns for each how many of its predecessors are left.
    [[nodiscard]] std::vector<std::size_t> unsorted() const {
        std::vector<std::size_t> waiting(after_.size());
        for (const std::vector<Edge>& edges : after_) {
            for (const Edge& edge : edges) {
                ++waiting[edge.node];
            }
        }
        std::vector<std::size_t> sorted;
        for (std::size_t node = 0; node < waiting.size(); ++node) {
            if (waiting[node] == 0) {
                sorted.push_back(node);
            }
        }
        for (std::size_t next = 0; next < sorted.size(); ++next) {
            for (const Edge& edge : after_[sorted[next]]) {
                if (--waiting[edge.node] == 0) {
                    sorted.push_back(edge.node);
                }
            }
        }
        return waiting;
    }

    [[nodiscard]] std::vector<Edge> shortest_cycle_of(std::size_t start) const {
        std::map<std::size_t, Edge> came_from;
        std::vector<std::size_t> reached{start};
        for (std::size_t next = 0; next < reached.size() && !came_from.contains(start); ++next) {
            for (const Edge& edge : after_[reached[next]]) {
                if (came_from.try_emplace(edge.node, Edge{reached[next], edge.why}).second) {
                    reached.push_back(edge.node);
                }
            }
        }
        std::vector<Edge> found;
        for (auto at = came_from.find(start); at != came_from.end();) {
            found.insert(found.begin(), at->second);
            at = at->second.node == start ? came_from.end() : came_from.find(at->second.node);
        }
        return found;
    }

    std::vector<std::vector<Edge>> after_;
};

std::string text_of(const ListTransaction& txn) {
    constexpr std::int64_t kNanosPerMilli = 1'000'000;
    std::string text =
        fmt::format("[{} to {} ms", txn.called / kNanosPerMilli,
                    txn.returned ? std::to_string(*txn.returned / kNanosPerMilli) : "?");
    for (const ListStep& step : txn.steps) {
        if (step.appends != 0) {
            text += fmt::format(", appends {} to list {}", step.appends, step.list);
        } else if (txn.returned) {
            text += fmt::format(", reads {} of list {}", step.seen.size(), step.list);
        }
    }
    return text + "]";
}

// Node i stands for transaction i. Node n + i stands for the moment of the i-th answer, so that
// true time takes few edges.
class AppendCheck {
public:
    explicit AppendCheck(const std::vector<ListTransaction>& all) : all_(all) {
        for (std::size_t txn = 0; txn < all.size(); ++txn) {
            for (const ListStep& step : all[txn].steps) {
                if (step.appends != 0 && !all[txn].is_refused) {
                    lists_[step.list].writers[step.appends] = txn;
                }
            }
        }
    }

    Result<void> run() {
        for (std::size_t txn = 0; txn < all_.size(); ++txn) {
            if (all_[txn].returned) {
                TRY(take_answers(txn));
            }
        }
        for (const auto& [name, list] : lists_) {
            order_by(list);
        }
        order_by_time();
        std::string cycle;
        for (const auto& [node, why] : order_.cycle()) {
            cycle += node < all_.size() ? fmt::format(" {} {}", text_of(all_[node]), why) : "";
        }
        return cycle.empty() ? Result<void>() : wrong("a cycle:" + cycle);
    }

private:
    struct List {
        std::map<std::uint64_t, std::size_t> writers;                // By number.
        std::map<std::uint64_t, std::uint64_t> numbers;              // By place, from 1.
        std::map<std::uint64_t, std::uint64_t> places;               // By number.
        std::vector<std::pair<std::size_t, std::uint64_t>> readers;  // With the length they saw.
    };

    static Result<void> wrong(std::string what) { return fail(Errc::kCorrupt, std::move(what)); }

    Result<void> take_answers(std::size_t txn) {
        std::map<std::uint64_t, std::uint64_t> lengths;  // After its earlier steps.
        for (const ListStep& step : all_[txn].steps) {
            const std::uint64_t before = step.appends != 0 ? step.length - 1 : step.seen.size();
            std::uint64_t& length = lengths.try_emplace(step.list, before).first->second;
            if (length != before) {
                return wrong(
                    fmt::format("list {} changes within {}", step.list, text_of(all_[txn])));
            }
            if (step.appends != 0) {
                TRY(place(txn, step, ++length));
                continue;
            }
            lists_[step.list].readers.emplace_back(txn, length);
            for (std::uint64_t at = 1; at <= length; ++at) {
                TRY(place(txn, step, at));
            }
        }
        return {};
    }

    // Notes the number that the step's answer shows at that place.
    Result<void> place(std::size_t txn, const ListStep& step, std::uint64_t at) {
        const std::uint64_t number = step.appends != 0 ? step.appends : step.seen[at - 1];
        List& list = lists_[step.list];
        const auto shows = [&](std::string_view what) {
            return wrong(fmt::format("{} shows {} at place {} of list {}, {}", text_of(all_[txn]),
                                     number, at, step.list, what));
        };
        if (!list.writers.contains(number)) {
            return shows("which was refused or never sent");
        }
        if (const auto other = list.numbers.try_emplace(at, number).first->second;
            other != number) {
            return shows(fmt::format("where another answer has {}", other));
        }
        if (const auto other = list.places.try_emplace(number, at).first->second; other != at) {
            return shows(fmt::format("and it is at place {} too", other));
        }
        return {};
    }

    void order_by(const List& list) {
        std::optional<std::size_t> last;
        for (const auto& [at, number] : list.numbers) {
            const std::size_t writer = list.writers.at(number);
            order_.add(last.value_or(writer), writer, "ww");
            last = writer;
        }
        // An unanswered transaction has happened if one of its numbers shows anywhere. If none
        // does, no edge leaves it, so it is on no cycle.
        std::set<std::size_t> unseen;
        for (const auto& [number, writer] : list.writers) {
            if (!list.places.contains(number)) {
                unseen.insert(writer);
            }
        }
        for (const auto& [reader, length] : list.readers) {
            if (length > 0) {
                order_.add(list.writers.at(list.numbers.at(length)), reader, "wr");
            }
            if (const auto next = list.numbers.upper_bound(length); next != list.numbers.end()) {
                order_.add(reader, list.writers.at(next->second), "rw");
            }
            for (const std::size_t writer : unseen) {
                order_.add(reader, writer, "rw");
            }
        }
    }

    void order_by_time() {
        std::multimap<std::int64_t, std::size_t> answers;  // First of transactions, then of nodes.
        for (std::size_t txn = 0; txn < all_.size(); ++txn) {
            if (all_[txn].returned) {
                answers.emplace(*all_[txn].returned, txn);
            }
        }
        std::size_t moment = all_.size();
        for (auto& [at, node] : answers) {
            order_.add(std::exchange(node, moment), moment, "time");
            order_.add(std::max(moment - 1, all_.size()), moment, "time");
            ++moment;
        }
        for (std::size_t txn = 0; txn < all_.size(); ++txn) {
            const auto later = answers.lower_bound(all_[txn].called);
            if (later != answers.begin()) {
                order_.add(std::prev(later)->second, txn, "time");
            }
        }
    }

    const std::vector<ListTransaction>& all_;
    std::map<std::uint64_t, List> lists_;
    Precedence order_{2 * all_.size()};
};

}  // namespace

std::optional<std::string> check_appends(const std::vector<ListTransaction>& all) {
    const Result<void> checked = AppendCheck(all).run();
    return checked ? std::nullopt : std::optional(checked.error().detail);
}

}  // namespace distkv::history
