// Keeps the keys and values of pinned keyspaces inside their regions (decision 51). It guards this
// node's calls, and keeps the *ledger*: what they have carried of each pinned keyspace, and where.
#pragma once

#include "directory/state.h"
#include "peer/calls.h"

namespace distkv::coordinator {

class Border {
public:
    Border(NodeId here, peer::Calls& calls, std::function<const directory::State&()> directory);
    Border(const Border&) = delete;
    Border& operator=(const Border&) = delete;

    // Whether that node may see keys and values of the keyspace. An unknown one has no pin.
    [[nodiscard]] bool admits(NodeId node, KeyspaceId keyspace) const;

    // For a client's request. kInvalid begins with PINNED, and names the nodes that serve it.
    Result<void> check_here(KeyspaceId keyspace);

    // Counts since the node started. The region is that of the other node, or this node's own if it
    // was outside itself. A call that carries several keyspaces counts in full for each.
    using Way = std::tuple<KeyspaceId, peer::Service, model::RegionId>;
    [[nodiscard]] const std::map<Way, peer::Traffic>& ledger() const { return ledger_; }

private:
    [[nodiscard]] std::vector<KeyspaceId> pinned_among(peer::About about) const;
    [[nodiscard]] Result<void> check(NodeId node, KeyspaceId keyspace) const;
    void note(NodeId other, peer::Service service, KeyspaceId keyspace, const peer::Traffic& more);

    NodeId here_;
    std::function<const directory::State&()> directory_;
    std::map<Way, peer::Traffic> ledger_;
};

}  // namespace distkv::coordinator
