// Keeps the founder of a cluster from founding a second one after it has lost its disk.
//
// A founder's settings name no other node, so with an empty disk it has no node to ask whether its
// cluster exists. But that cluster calls its address for peers twice a second, and goes on for a
// day after the founder was removed. So a node listens at that address before it founds a cluster,
// and refuses to if it is called.
//
// If the old cluster is down just then, a second one is founded after all. That one stops serving
// as soon as the first calls, unless another node has joined it meanwhile.
//
// Its settings name no other node, so it has no one to ask. But its old cluster calls its address
// for peers twice a second, even for a day after it was removed. So a node listens there before it
// founds a cluster. If the old cluster is down just then, a second one is founded after all. That
// one stops serving when the first calls, unless another node has joined it.
#pragma once

#include "node/assembly.h"
#include "node/settings/settings.h"
#include "wire/frame.h"

namespace distkv::cli {

inline constexpr NodeId kFounder{1};

// The network puts the latest hello from another cluster here (os::NetworkOptions).
using ForeignCall = std::optional<wire::Hello>;

// Listens for a second. Returns kInvalid, with what to do, if a cluster calls.
Task<Result<void>> check_unclaimed(World& world, ForeignCall& call, const node::Settings& settings);

// Returns true when another cluster claims the address of this founder, and notes that on the disk.
// Returns false once that does not matter, because the cluster has had a second node.
Task<bool> is_ever_claimed(node::Running& running, ForeignCall& call);

// Whether the disk has such a note. wait_until_unclaimed() removes it when the calls have ended.
Task<bool> was_claimed(World& world);
Task<Result<void>> wait_until_unclaimed(World& world, ForeignCall& call,
                                        const node::Settings& settings);

// Keeps calling a founder that is removed while it is silent, since it may be started again.
Task<void> call_removed_founder(node::Running& running);

}  // namespace distkv::cli
