// One attempt at a question: on this reactor, on another of this node, or on another node. Each
// failure also corrects the guess of who leads.

#include "coordinator/retrying_call.h"
namespace distkv::coordinator {

namespace {

// The timeout of one attempt, on top of the time that the distance takes. Then the coordinator asks
// another node. A healthy leader is faster.
constexpr Duration kAttempt = std::chrono::seconds(1);

// One round trip to the leader, and two from there to a majority: for a ceiling, and for the write.
// Those two count double: two replicas are at most as far apart as their distances from here added.
constexpr int kRoundTrips = 5;

// A large request takes long even at a healthy leader, and each retry would add to the load.
Duration time_for_size(const Asked& asked) {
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

// Returns the answer if it has the type and the size that the query calls for.
template <class Query>
std::optional<Answered> match(const Query& query, Answer& answer) {
    auto* const typed = std::get_if<AnswerTo<Query>>(&answer);
    if constexpr (std::same_as<Query, model::Request>) {
        if (typed != nullptr && !model::fits(*typed, query)) {
            return std::nullopt;
        }
    }
    return typed == nullptr ? std::nullopt : std::optional<Answered>(std::move(*typed));
}

bool has_replica_on(const directory::Branch* branch, NodeId node) {
    const auto is_there = [node](const auto& at) {
        return at.second.node == node && !at.second.lost && !at.second.destroyed;
    };
    return branch != nullptr && std::ranges::any_of(branch->replicas, is_there);
}

}  // namespace

Duration Coordinator::timeout_for(GroupId group) const {
    Duration farthest{};
    if (const directory::Branch* branch = parts_.directory().find(group)) {
        for (const auto& [id, replica] : branch->replicas) {
            farthest =
                std::max(farthest, parts_.host.round_trip(world::control_address(replica.node)));
        }
    }
    return kAttempt + kRoundTrips * farthest;
}

RetryingCall::~RetryingCall() {
    if (trip_ != nullptr) {
        trip_->sender = nullptr;
    }
}

void RetryingCall::hold(std::shared_ptr<Trip> trip) {
    trip_ = std::move(trip);
    request_ = std::get_if<model::Request>(&trip_->asked);
    context_ = level_context_of(trip_->asked);
}

void RetryingCall::send(NodeId node, MonoTime now) {
    CHECK(node != NodeId{});
    partition::Partitions& partitions = owner_.parts_.partitions;
    node_ = node;
    sent_ = whole_ != nullptr ? world_.mono_now() : now;
    trip_->group = where_.group;
    const world::Address to = world::replica_address(owner_.parts_.directory(), where_.group, node);
    const bool is_here = to == world_.address();
    if (is_here && read_at_once(partitions, *trip_)) {
        return take(std::move(trip_->answer));
    }
    const Duration timeout =
        std::min(owner_.timeout_for(where_.group) + time_for_size(trip_->asked), budget_.left(now));
    if (node != world_.node() || to.reactor.value >= world_.reactor_count()) {
        return task_.spawn("call", call(to, timeout));
    }
    due_ = now + timeout;
    calls_.changed_.wake_all();
    if (is_here) {
        local_.emplace(partitions, *trip_, [this] { take_local({}); });
    } else {
        send_by_channel(to.reactor);
    }
}

// The client may leave while the trip is away, so the trip must point to nothing of the client's.
void RetryingCall::send_by_channel(base::ReactorId to) {
    trip_->due = due_;
    if (!owner_.channels_.send(to, trip_)) {
        return take(fail(Errc::kRetry, "an event loop thread of this node is stuck or overloaded"));
    }
    trip_->sender = this;
    if (context_ != nullptr) {
        session_ = std::exchange(context_->session, nullptr);
        certificate_ = std::exchange(context_->certificate, nullptr);
        explanation_ = context_->explanation;
        context_->explanation = explanation_ != nullptr ? &(trip_->how = {}) : nullptr;
    }
}

void RetryingCall::leave_channel() {
    trip_->sender = nullptr;
    if (context_ != nullptr) {
        context_->session = session_;
        context_->certificate = certificate_;
        context_->explanation = explanation_;
    }
}

void RetryingCall::take_back() {
    leave_channel();
    if (whole_ != nullptr && trip_->answer) {
        steps_.add_remote(std::move(trip_->how), model::Span::of(sent_, world_.mono_now()));
    }
    take_local(trip_->leader);
}

// A reactor that is stuck keeps the trip, and may still read it. So the call goes on with a copy.
void RetryingCall::time_out() {
    local_.reset();
    if (std::exchange(trip_->sender, nullptr) != nullptr) {
        hold(std::make_shared<Trip>(Trip{.asked = trip_->asked}));
        leave_channel();
    }
    trip_->answer = fail(Errc::kUnknown, std::string(kNoAnswerInTime));
    take_local({});
}

// A reactor that does not answer may have lost its leaderships to other nodes. One that does not
// find the group may have given its replica away, and no answer would ever correct the guess.
void RetryingCall::take_local(NodeId leader) {
    if (!trip_->answer) {
        const Errc code = trip_->answer.error().code;
        if (code == Errc::kRedirect) {
            owner_.redirect_guess(where_.group, node_, leader);
        } else if (code == Errc::kUnknown || code == Errc::kNotFound) {
            owner_.forget_guess(where_.group, node_);
        }
    }
    take(std::move(trip_->answer));
}

Task<void> RetryingCall::call(world::Address to, Duration timeout) {
    const Asked& asked = trip_->asked;
    // Silence would use up the time in which the nearest replica could answer.
    if (may_do_without_home(asked) && owner_.is_out_of_reach(node_)) {
        owner_.forget_guess(where_.group, node_);
        co_return take(fail(Errc::kRetry, "node {} is out of reach", node_));
    }
    take(read_answer(co_await owner_.parts_.calls.ask(to, peer::Service::kPartitions,
                                                      encode(where_.group, asked), timeout,
                                                      about(where_.group, asked))));
}

Result<Answered> RetryingCall::read_answer(const Result<Bytes>& bytes) {
    const GroupId group = where_.group;
    if (!bytes) {
        // A busy leader says kRetry, and should be asked again. But so does a call that could not
        // be sent. If the node is dead or removed, no answer would ever correct the guess.
        if (bytes.error().code != Errc::kRetry || owner_.is_out_of_reach(node_) ||
            !has_replica_on(owner_.parts_.directory().find(group), node_)) {
            owner_.forget_guess(group, node_);
        }
        return std::unexpected(bytes.error());
    }
    Answer answer = TRY(decode_answer(*bytes));
    if (auto* const elsewhere = std::get_if<Elsewhere>(&answer)) {
        owner_.redirect_guess(group, node_, elsewhere->node);
        return fail(Errc::kRedirect, std::move(elsewhere->why));
    }
    if (auto* const explained = std::get_if<Explained>(&answer)) {
        if (whole_ != nullptr) {
            steps_.add_remote(std::move(explained->how), model::Span::of(sent_, world_.mono_now()));
        }
        answer = Answer(model::Reply(std::move(explained->reply)));
    }
    auto answered =
        std::visit([&](const auto& query) { return match(query, answer); }, trip_->asked);
    if (!answered) {
        return fail(Errc::kCorrupt, "the reply of node {} does not match the request", node_);
    }
    // Any other answer may be a follower's.
    if (need_of(trip_->asked).who == consistency::Answerer::kHomeLeader) {
        owner_.guesses_[group] = node_;
    }
    return *std::move(answered);
}

}  // namespace distkv::coordinator
