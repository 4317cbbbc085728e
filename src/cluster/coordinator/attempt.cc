// One attempt at a question to a partition, on this node or another.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/format.h"
#include "base/overloaded.h"
#include "coordinator/clear.h"
#include "coordinator/coordinator.h"
#include "world/deadline.h"

namespace distkv::coordinator {

using base::Errc;
using base::GroupId;
using base::NodeId;
using base::Result;
using world::Task;

namespace {

// The timeout of one attempt, on top of the time that the distance takes. Then the coordinator asks
// another node. A healthy leader is faster.
constexpr time::Duration kAttempt = std::chrono::seconds(1);

// One round trip to the leader, and two from there to a majority: for a ceiling, and for the write.
// Those two count double: two replicas are at most as far apart as their distances from here added.
constexpr int kRoundTrips = 5;

// A large request takes long even at a healthy leader, and each retry would add to the load.
time::Duration time_for_size(const Asked& asked) {
    constexpr std::int64_t kOpsOfAttempt = 1000;
    const auto* request = std::get_if<model::Request>(&asked);
    return kAttempt * (request == nullptr ? 0 : std::ssize(request->ops) / kOpsOfAttempt);
}

bool may_do_without_home(const Asked& asked) {
    const auto* const request = std::get_if<model::Request>(&asked);
    const model::Context* const context = level_context_of(asked);
    return context != nullptr && context->on_partition == model::OnPartition::kAvailable &&
           (request == nullptr || !request->writes());
}

// The number of keys may leave a pin.
bool only_counts(const Asked& asked) {
    const auto* const scan = std::get_if<model::Scan>(&asked);
    return scan != nullptr && scan->keys_min == 0;
}

// Returns the answer if it has the type and the size that the query calls for.
template <class Query>
std::optional<Answered> match(const Query& query, Answer& answer) {
    auto* const typed = std::get_if<AnswerTo<Query>>(&answer);
    if constexpr (std::same_as<Query, model::Request>) {
        if (typed != nullptr &&
            (typed->watched_changed ? query.watched.empty()
                                    : typed->answers.size() != query.ops.size())) {
            return std::nullopt;
        }
    }
    return typed == nullptr ? std::nullopt : std::optional<Answered>(std::move(*typed));
}

template <class Query>
Task<Result<Answered>> as_answered(Task<Result<AnswerTo<Query>>> serving) {
    co_return CO_TRY(co_await std::move(serving));
}

bool has_replica_on(const directory::Branch* branch, NodeId node) {
    const auto is_there = [node](const auto& at) {
        return at.second.node == node && !at.second.lost && !at.second.destroyed;
    };
    return branch != nullptr && std::ranges::any_of(branch->replicas, is_there);
}

}  // namespace

Task<Result<Answered>> Coordinator::ask_here(GroupId group, const Asked& asked) {
    partition::Reads& reads = parts_.partitions.reads;
    const base::Overloaded serve{
        [&](const model::Request& request) {
            if (request.clears && !request.context.as_of) {
                return clear_here(parts_.partitions, group, request);
            }
            // read() refuses a write to the past.
            return request.writes() && !request.context.as_of
                       ? parts_.partitions.writes.submit(group, request)
                       : reads.read(group, request);
        },
        [&](const model::Scan& scan) { return reads.scan(group, scan); },
        [&](const model::PastQuery& query) { return reads.versions(group, query); },
        [&](const model::EventQuery& query) { return reads.listen(group, query); },
        [&](const model::JournalQuery& query) { return reads.read_journal(group, query); },
        [&](const partition::TxnCall& call) {
            return parts_.partitions.participant.serve(group, call);
        }};
    return std::visit(
        [&]<class Query>(const Query& query) { return as_answered<Query>(serve(query)); }, asked);
}

time::Duration Coordinator::timeout_for(GroupId group) const {
    time::Duration farthest{};
    if (const directory::Branch* branch = parts_.directory().find(group)) {
        for (const auto& [id, replica] : branch->replicas) {
            farthest =
                std::max(farthest, parts_.host.round_trip(world::control_address(replica.node)));
        }
    }
    return kAttempt + kRoundTrips * farthest;
}

// Makes one attempt, and updates the guess of the leader from its answer.
Task<Result<Answered>> Coordinator::attempt(NodeId node, GroupId group, const Asked& asked,
                                            time::Budget budget) {
    CHECK(node != NodeId{});
    const time::MonoTime now = parts_.world.mono_now();
    const time::Duration timeout =
        std::min(timeout_for(group) + time_for_size(asked), budget.left(now));
    const world::Address to = world::replica_address(parts_.directory(), group, node);
    if (to == parts_.world.address()) {
        auto answer = co_await world::with_deadline(parts_.world.scheduler(), now + timeout,
                                                    ask_here(group, asked));
        if (!answer &&
            (answer.error().code == Errc::kRedirect || answer.error().code == Errc::kUnknown)) {
            forget_guess(group, node);
        }
        co_return answer;
    }
    // Silence would use up the time in which the nearest replica could answer.
    if (may_do_without_home(asked) && is_out_of_reach(node)) {
        forget_guess(group, node);
        co_return base::fail(Errc::kRetry, fmt::format("node {} is out of reach", node));
    }
    const auto bytes =
        co_await parts_.calls.ask(to, peer::Service::kPartitions, encode(Question{group, asked}),
                                  timeout, {&group, only_counts(asked) ? 0U : 1U});
    if (!bytes) {
        // A busy leader says kRetry, and should be asked again. But so does a call that could not
        // be sent. If the node is dead or removed, no answer would ever correct the guess.
        if (bytes.error().code != Errc::kRetry || is_out_of_reach(node) ||
            !has_replica_on(parts_.directory().find(group), node)) {
            forget_guess(group, node);
        }
        co_return std::unexpected(bytes.error());
    }
    Answer answer = CO_TRY(decode_answer(*bytes));
    if (auto* elsewhere = std::get_if<Elsewhere>(&answer)) {
        if (elsewhere->node != NodeId{} && elsewhere->node != node) {
            guesses_[group] = elsewhere->node;
        } else {
            forget_guess(group, node);
        }
        co_return base::fail(Errc::kRedirect, std::move(elsewhere->why));
    }
    if (auto* explained = std::get_if<Explained>(&answer)) {
        if (model::Explanation* const how = explanation_of(asked)) {
            how->add_remote(std::move(explained->how),
                            model::Span::of(now, parts_.world.mono_now()));
        }
        answer = Answer(model::Reply(std::move(explained->reply)));
    }
    auto answered = std::visit([&](const auto& query) { return match(query, answer); }, asked);
    if (!answered) {
        co_return base::fail(Errc::kCorrupt,
                             fmt::format("the reply of node {} does not match the request", node));
    }
    // Any other answer may be a follower's.
    if (need_of(asked).who == consistency::Answerer::kHomeLeader) {
        guesses_[group] = node;
    }
    co_return *std::move(answered);
}

}  // namespace distkv::coordinator
