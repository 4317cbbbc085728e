// Deals the connections of one port to the reactors that listen there, in turn. Only the first
// reactor accepts them. The listeners of both worlds use this.
#pragma once

#include "world/counterparts.h"

namespace distkv::world {

template <class Connection>
class Dealer {
public:
    // Calls `arrived` when there is a connection to take.
    Dealer(World& world, std::uint16_t port, std::function<void()> arrived)
        : self_(world.reactor()), arrived_(std::move(arrived)), dealers_(world, *this, port) {
        dealers_.tell(kFirstReactor, [id = self_](Dealer& first) { first.takers_.insert(id); });
    }
    ~Dealer() {
        dealers_.tell(kFirstReactor, [id = self_](Dealer& first) { first.takers_.erase(id); });
    }
    Dealer(const Dealer&) = delete;
    Dealer& operator=(const Dealer&) = delete;

    void deal(Connection connection) {
        const auto next = takers_.upper_bound(last_);
        last_ = next == takers_.end() ? kFirstReactor : *next;
        dealers_.tell(last_, [connection = std::move(connection)](Dealer& there) mutable {
            there.waiting_.push_back(std::move(connection));
            there.arrived_();
        });
    }

    std::optional<Connection> take() {
        if (waiting_.empty()) {
            return std::nullopt;
        }
        Connection oldest = std::move(waiting_.front());
        waiting_.pop_front();
        return oldest;
    }

private:
    base::ReactorId self_;
    std::function<void()> arrived_;
    std::set<base::ReactorId> takers_;
    base::ReactorId last_;
    std::deque<Connection> waiting_;
    Counterparts<Dealer> dealers_;
};

}  // namespace distkv::world
