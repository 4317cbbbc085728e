// One attempt at a question to a partition, and how a reactor serves it from its own replica.
#pragma once

#include "coordinator/question.h"
#include "partition/partitions.h"
#include "world/scope.h"

namespace distkv::coordinator {

class RetryingCall;

// It owns all its bytes, so it may outlive the client that has asked.
//
// While it is on another reactor, both reactors hold it. Then neither changes the question: the
// sender copies it if it has to try elsewhere. Only the sender touches `sender`, and only the other
// reactor touches the outcome.
struct Trip {
    GroupId group;
    Asked asked;
    MonoTime due;                    // The sender waits no longer.
    RetryingCall* sender = nullptr;  // Null unless it waits for the trip to come back.

    // The outcome.
    Result<Answered> answer;
    NodeId leader;  // After kRedirect: the node that leads, or 0 if that is not known.
    model::Explanation how;
};

// Most reads need not wait. Returns whether the trip is one of those, and has its answer.
bool read_at_once(partition::Partitions& partitions, Trip& trip);

// Serves any question, however long that takes.
Task<Result<Answered>> ask_here(partition::Partitions& partitions, GroupId group,
                                const Asked& asked);

// Serves a trip that has to wait. A write joins the next batch of its partition, and needs no task.
// The trip must outlive this. Destroying it cancels the wait, and the outcome is then unknown.
class LocalAttempt {
public:
    // `ended` is called once the trip has its answer, never from here. It must not destroy this.
    LocalAttempt(partition::Partitions& partitions, Trip& trip, std::function<void()> ended);

private:
    Task<void> await_answer(partition::Partitions& partitions);

    Trip& trip_;
    std::function<void()> ended_;
    std::optional<partition::QueuedWrite> write_;
    world::Scope task_;
};

// Makes the steps that a replica has added for another reactor or node the children of one step.
void explain_serving(World& world, GroupId group, MonoTime began, model::Explanation& how);

// FLUSHDB at the leader of a primary partition. A Clear removes all rows, but escrow counters must
// stay. So the leader refuses if it may have some, and the coordinator then removes key by key.

// The whole text of that kInvalid. Only a coordinator of release 1.0 passes it on to its client.
inline constexpr std::string_view kMayHaveCounters =
    "ERR FLUSHDB might delete escrow counters; send it to an upgraded node";

Task<Result<model::Reply>> clear_here(partition::Partitions& partitions, GroupId group,
                                      const model::Request& request);

}  // namespace distkv::coordinator
