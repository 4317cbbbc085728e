// A node's access to the directory: reads the local copy, sends commands to the leader, and answers
// other nodes' questions about it. The other reactors ask through the first.
#pragma once

#include "clock/durable_clock.h"
#include "control/directory_copy.h"
#include "control/probes/address_book.h"
#include "multiraft/host.h"
#include "peer/calls.h"
#include "time/budget.h"

namespace distkv::control {

using directory::kDirectoryGroup;

class DirectoryClient {
public:
    // The constructor starts serving Service::kDirectory. `probed` gets the probes of other nodes.
    using Probed = std::function<void(NodeId, const Probe&)>;
    DirectoryClient(World& world, multiraft::Host& host, peer::Calls& calls,
                    clock::DurableClock& clock, DirectoryCopy& copy, AddressBook& addresses,
                    Probed probed);

    [[nodiscard]] const directory::State& state() const { return copy_.state(); }
    [[nodiscard]] DirectoryCopy& copy() { return copy_; }
    [[nodiscard]] AddressBook& addresses() { return addresses_; }

    // Sends the command to the directory's leader, and retries without an answer: commands are safe
    // to repeat. kUnknown, kRetry: the budget is spent, and it may or may not have happened. Other
    // errors are the directory's own. The answer to a Join includes the node's replica in the
    // directory's group.
    Task<Result<directory::Answer>> submit(directory::Command command, time::Budget budget);

    // The same for a caller that needs no answer.
    Task<Result<void>> submit_within(Duration timeout, directory::Command command);

    // Waits until the copy is at least as new as the directory was at the call. Without a budget it
    // tries once. With one it waits for an election, and fails with kRetry when that is spent.
    Task<Result<void>> catch_up();
    Task<Result<void>> catch_up(time::Budget budget);

    // Keeps renewing the permission of homes (directory_copy.h), until it is cancelled.
    Task<void> keep_current();

    // catch_up() has succeeded since this process started, and the copy has not gone back since.
    [[nodiscard]] bool is_fresh() const { return fresh_in_life_ == copy_.life(); }

    // Returns the term in which this node leads the directory's group; 0 if it does not lead.
    [[nodiscard]] std::uint64_t leads_in_term() const;

    // Sends a probe to a node, and learns the seats that it knows. Returns its clock readings.
    Task<Result<ClockFacts>> probe(NodeId node, Probe probe);
    // Whether the node answers a call now. Probes take seconds to show a death.
    Task<bool> is_answering(NodeId node, time::Budget budget);

private:
    Task<Result<Bytes>> serve(NodeId from, Bytes question);
    Task<Result<Reply>> serve_submit(directory::Command command);
    Result<Reply> serve_probe(NodeId from, const Probe& probe);
    Task<Result<directory::Answer>> propose(directory::Command command);
    Task<Result<Reply>> ask(NodeId node, const Bytes& question, time::Budget budget);
    [[nodiscard]] NodeId leader() const;
    [[nodiscard]] NodeId any_node();

    World& world_;
    multiraft::Host& host_;
    peer::Calls& calls_;
    clock::DurableClock& clock_;
    DirectoryCopy& copy_;
    AddressBook& addresses_;
    Probed probed_;
    std::uint64_t fresh_in_life_ = 0;
    world::Counterparts<DirectoryClient> reactors_{world_, *this};
};

// What a node answers to the probes of one that is no member any more.
inline std::string removal_of(NodeId node) {
    return "node " + to_string(node) + " has been removed";
}

}  // namespace distkv::control
