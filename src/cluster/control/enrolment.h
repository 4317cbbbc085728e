// How a node enters the cluster: the first one founds the directory alone, and every other one asks
// to join. This runs at each start, and is harmless for a node that is already a member.
#pragma once

#include "base/prelude.h"
#include "clock/durable_clock.h"
#include "control/directory_client.h"

namespace distkv::control {

struct EnrolmentOptions {
    directory::Incarnation incarnation;  // Identifies the data directory.
    std::string region;
    std::string place;  // The region's coordinates; empty: keep the known ones.
    directory::MemberInfo info;

    // Set only on the cluster's very first node. Enrolment fills in the fields about the node.
    std::optional<directory::Bootstrap> founds;
};

class Enrolment {
public:
    Enrolment(World& world, multiraft::Host& host, clock::DurableClock& clock,
              DirectoryClient& client, EnrolmentOptions options)
        : world_(world),
          host_(host),
          clock_(clock),
          client_(client),
          options_(std::move(options)) {}

    // Returns when the local copy of the directory knows this node, and its address is reported.
    // kInvalid: the cluster refuses this node for good.
    Task<Result<void>> run();

    // Returns when this node's replica of the directory must be replaced, which run() does.
    Task<void> await_loss();

private:
    Task<Result<void>> found();
    Task<Result<void>> join();
    Task<Result<void>> update();
    Task<Result<void>> rejoin();
    Task<Result<void>> take_seat(raft::ReplicaId replica);
    [[nodiscard]] bool is_lost() const;
    [[nodiscard]] bool is_known() const;

    World& world_;
    multiraft::Host& host_;
    clock::DurableClock& clock_;
    DirectoryClient& client_;
    EnrolmentOptions options_;
};

// Why a node stops whose history cannot be merged with that of its cluster. Each start would let it
// act on that history for a few seconds, so the program asks not to be restarted.

// It knows decisions that the cluster has forgotten (directory/apply/rejoin.cc).
inline constexpr std::string_view kKnowsMore =
    "this node knows changes of keyspaces, users or nodes that the others have lost, as after a "
    "start on an old disk. It stops, and keeps its data. See \"Disks that fail\" in "
    "docs/operate/failover.md";

// It has led a group alone that has other voters by now (raft::Core::is_outgrown).
inline constexpr std::string_view kIsOutgrown =
    "this node runs on an old disk, from a time when it had the only replica of its data. The "
    "other nodes have newer data, and lack what it has written since. It stops, and keeps its "
    "data. See \"Disks that fail\" in docs/operate/failover.md";

}  // namespace distkv::control
