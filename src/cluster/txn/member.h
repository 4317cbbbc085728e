// A request, for as long as the driver has it. It outlives the call that brought it, so that a long
// request ends even if its coordinator asks again. The retry then joins it.
#pragma once

#include "coordinator/backoff.h"
#include "model/request.h"
#include "txn/fetched_keys.h"
#include "world/signal.h"
#include "world/world.h"

namespace distkv::txn {

// A request with this many keys is large: one fetch of them would take milliseconds.
inline constexpr std::size_t kLargeFromKeys = 1000;

struct Member {
    Member(World& world, GroupId group, model::Request asked)
        : decider(group),
          request(std::move(asked)),
          backoff(world.rng()),
          answered(world.scheduler()) {}

    GroupId decider;
    // Its id is its age, and a read gets one too. Its context points to nothing of the caller's.
    model::Request request;
    coordinator::Backoff backoff;
    world::Signal answered;

    std::optional<model::Explanation> how;  // If the client asked for one.
    MonoTime queued_at{};
    bool runs_alone = false;       // A batch with it has failed, and it may be the reason.
    bool is_large = false;         // It runs alone, and in steps (large.cc).
    bool may_return = false;       // See partition::LocalReplicas::Drive.
    bool lists_keys = false;       // And so it is returned.
    std::optional<Error> refusal;  // If set, its next attempt only logs this as its answer.
    bool shares_locks = !request.writes();
    WantedKeys known;  // What its last attempt had fetched.

    int callers = 0;
    MonoTime left_at{};  // When the last caller left.
    std::optional<Result<model::Reply>> result;
    bool is_taken = false;  // A caller has the result.
    bool is_kept = false;   // The result waits for a retry, which takes it without waiting.

    // A coordinator that still wants the answer is back within its longest pause.
    [[nodiscard]] bool is_given_up(MonoTime now) const {
        return callers == 0 && now - left_at > std::chrono::seconds(1);
    }
};

}  // namespace distkv::txn
