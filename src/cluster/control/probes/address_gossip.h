// Nodes gossip their news: at once when an address has changed, otherwise periodically. So
// nodes that have moved find each other again even without a quorum of the directory, as long as
// each reaches a node that another one reaches too. Operators also learn which nodes each node
// hears, which tells a dead node from a cut link. In a large cluster they gossip with their panels.
#pragma once

#include "control/probes/address_book.h"
#include "control/probes/panel.h"
#include "control/question.h"
#include "peer/calls.h"
#include "world/scope.h"

namespace distkv::control {

// The gossip between nodes, over peer::Calls (Service::kNews): the addresses of all nodes, the
// nodes that the sender hears, its disk and its clock. The answer is the receiver's news:
//
//     byte    version: 2 if it misses nodes (only in a large cluster), else 1
//     varint  bytes that the node's data take, bytes that its disk has left
//     byte    1 it has too little room for writes + 2 its clock has no error bound
//     varint  count, then of each node that it has heard lately, ascending: varint
//     varint  count, then of each seat: varint node, varint replica in the directory's group,
//             8 bytes when the node said so, bytes endpoint
//     in version 2: varint count, then of each node that it misses, ascending: varint

struct DiskUse {
    std::uint64_t used_bytes = 0;
    std::uint64_t free_bytes = 0;
    bool is_short = false;  // Writes that need room are refused.

    bool operator==(const DiskUse&) const = default;
};

struct News {
    DiskUse disk;
    std::vector<NodeId> hears;
    std::vector<Seat> seats;
    bool lacks_clock_bound = false;
    std::set<NodeId> misses = {};  // In a large cluster: on its panel, and not heard.

    bool operator==(const News&) const = default;
};

Bytes encode(const News& news);
Result<News> decode_news(ByteView bytes);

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
