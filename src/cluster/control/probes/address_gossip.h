// Nodes gossip their news (news.h): at once when an address has changed, otherwise periodically. So
// nodes that have moved find each other again even without a quorum of the directory, as long as
// each reaches a node that another one reaches too. Operators also learn which nodes each node
// hears, which tells a dead node from a cut link. In a large cluster they gossip with their panels.
#pragma once

#include "control/probes/address_book.h"
#include "control/probes/news.h"
#include "control/probes/panel.h"
#include "peer/calls.h"
#include "world/scope.h"

namespace distkv::control {

class AddressGossip {
public:
    // Serves Service::kNews from now on. `hears` returns the nodes that this node hears.
    AddressGossip(World& world, peer::Calls& calls, AddressBook& addresses,
                  const std::optional<Panel>& panel, std::function<std::vector<NodeId>()> hears);

    // Runs until it is cancelled.
    Task<void> run();

    void set_disk(const DiskUse& disk) { disk_ = disk; }
    void set_lacks_clock_bound(bool lacks) { lacks_clock_bound_ = lacks; }

    // The latest news from a node, or from this one. last_of() is null if none came since startup.
    struct Last {
        News news;
        MonoTime hears_since{};  // Since when it has heard and missed the same nodes.
    };
    [[nodiscard]] const Last* last_of(NodeId node) const;
    // Replaces the news of a node that is not on the panel by what the voters say.
    void take_hearsay(NodeId node, DiskUse disk, bool lacks_clock_bound);

private:
    struct Sent {
        std::uint64_t revision = 0;  // The address book's revision.
        std::vector<NodeId> hears;
        bool lacks_clock_bound = false;
        MonoTime at{};
    };

    Task<Result<Bytes>> serve(NodeId from, Bytes question);
    Task<void> exchange(NodeId node);
    [[nodiscard]] bool is_due(NodeId node, const std::vector<NodeId>& hears) const;
    void take(NodeId from, News news);
    [[nodiscard]] News own_without_seats() const;
    [[nodiscard]] News own() const;

    World& world_;
    peer::Calls& calls_;
    AddressBook& addresses_;
    const std::optional<Panel>& panel_;
    std::function<std::vector<NodeId>()> hears_;
    DiskUse disk_;
    bool lacks_clock_bound_ = true;
    std::map<NodeId, Last> last_;
    std::map<NodeId, Sent> sent_;
    std::set<NodeId> asked_;  // Nodes that have not answered yet.
    world::Scope under_way_;  // Declared last, so its tasks end before the members they use.
};

}  // namespace distkv::control
