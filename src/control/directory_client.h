// The directory as every actor of a node uses it: reads of the copy that is here, commands to
// whoever leads, and what other nodes ask about it.
#pragma once

#include <functional>
#include <vector>

#include "clock/durable_clock.h"
#include "control/address_book.h"
#include "control/directory_copy.h"
#include "peer/calls.h"
#include "shard/host.h"
#include "time/budget.h"

namespace distkv::control {

using directory::kDirectoryGroup;

class DirectoryClient {
public:
    // Answers Service::kDirectory from now on. `hailed` hears what other nodes say of themselves.
    using Hailed = std::function<void(base::NodeId, const Hail&)>;
    DirectoryClient(world::World& world, shard::Host& host, peer::Calls& calls,
                    clock::DurableClock& clock, DirectoryCopy& copy, AddressBook& addresses,
                    Hailed hailed);

    [[nodiscard]] const directory::State& state() const { return copy_.state(); }
    [[nodiscard]] DirectoryCopy& copy() { return copy_; }
    [[nodiscard]] AddressBook& addresses() { return addresses_; }

    // Has the directory do it, wherever it is led, and asks again what was not answered: commands
    // bear a repetition. Errors are the directory's own; kUnknown, kRetry: the budget is spent, and
    // it may have happened or not. The answer to a Join also has the node's replica in the
    // directory's group.
    world::Task<base::Result<directory::Answer>> submit(directory::Command command,
                                                        time::Budget budget);

    // The copy is at least as new as the directory was when this was called.
    world::Task<base::Result<void>> catch_up();
    world::Task<base::Result<void>> catch_up(time::Budget budget);

    // Renews the permission of homes (directory_copy.h), until it is ended.
    world::Task<void> keep_current();

    // catch_up() has succeeded since this process started, and the copy has not gone back since.
    [[nodiscard]] bool is_fresh() const { return fresh_in_life_ == copy_.life(); }

    // This node leads the directory's group. In which term; 0: it does not.
    [[nodiscard]] std::uint64_t leads_in_term() const;

    // Tells a node what there is to tell of this one, and learns whom it knows. It answers what its
    // clocks showed.
    world::Task<base::Result<ClockFacts>> hail(base::NodeId node, Hail hail);

    // Whom to ask as long as the copy knows nobody.
    void set_contacts(std::vector<base::NodeId> contacts) { contacts_ = std::move(contacts); }

private:
    world::Task<base::Result<base::Bytes>> serve(base::NodeId from, base::Bytes question);
    world::Task<base::Result<Reply>> serve_submit(directory::Command command);
    base::Result<Reply> serve_hail(base::NodeId from, const Hail& hail);
    world::Task<base::Result<directory::Answer>> propose(directory::Command command);
    world::Task<base::Result<Reply>> ask(base::NodeId node, const base::Bytes& question,
                                         time::Budget budget);
    [[nodiscard]] base::NodeId leader() const;
    [[nodiscard]] base::NodeId anybody();

    world::World& world_;
    shard::Host& host_;
    peer::Calls& calls_;
    clock::DurableClock& clock_;
    DirectoryCopy& copy_;
    AddressBook& addresses_;
    Hailed hailed_;
    std::vector<base::NodeId> contacts_;
    std::uint64_t fresh_in_life_ = 0;
};

}  // namespace distkv::control
