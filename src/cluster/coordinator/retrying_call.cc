// Where a question goes from one attempt to the next, and what its answer adds to the session.

#include "coordinator/retrying_call.h"

#include "base/overloaded.h"
#include "model/feature_level.h"
#include "model/slot.h"
#include "time/text.h"
#include "world/deadline.h"

namespace distkv::coordinator {

using consistency::Next;

namespace {

// The pause between two questions to a branch that has not caught up.
constexpr Duration kLook = std::chrono::milliseconds(20);

// A read that may do without the home gives it this long. An attempt is not cut short.
constexpr Duration kHomeMissedAfter = std::chrono::milliseconds(500);

// A node that cannot follow the directory retries only as often as it takes to find a leader.
constexpr int kRetriesIfLeftBehind = 3;

void note_route(Asked& asked, std::uint64_t policy_version, std::uint64_t epoch) {
    std::visit(
        [&](auto& each) {
            each.policy_version = policy_version;
            if constexpr (requires { each.context; }) {
                each.epoch = epoch;
            }
        },
        asked);
}

// Whether another attempt would get the same error.
bool is_final(Errc code) {
    return code == Errc::kInvalid || code == Errc::kFull || code == Errc::kOrphaned ||
           code == Errc::kSessionLost;
}

// A client's orphan may still be applied, so its outcome stays unknown. The sender of a repair
// needs to know that the repair is an orphan itself.
bool is_orphaned_repair(const model::Request* request, const Error& error) {
    return error.code == Errc::kOrphaned && request != nullptr &&
           request->id.incarnation == partition::kRepairIncarnation;
}

std::unexpected<Error> giving_up(const Error& last, bool may_have_happened) {
    if (may_have_happened) {
        const char* const why =
            is_final(last.code) ? "one attempt got no reply, and its retry failed: " : "";
        return fail(Errc::kUnknown, why + last.detail);
    }
    return fail(is_final(last.code) ? last.code : Errc::kRetry, last.detail);
}

// A leader without a bound on its clock's error stays the leader, and may need an operator, so a
// client is told at once. A write that may have happened is still retried, to learn its outcome.
// So are the questions of listeners and change feeds, which wait anyway.
bool is_refused_for_clock(const Asked& asked, const Error& last) {
    const auto* const request = std::get_if<model::Request>(&asked);
    return last.detail.starts_with(clock::kNoClockBound) &&
           (request == nullptr || !request->is_repeated) &&
           !std::holds_alternative<model::EventQuery>(asked) &&
           !std::holds_alternative<model::JournalQuery>(asked);
}

struct KeyspaceOf {
    auto operator()(
        const base::OneOf<model::Request, model::Scan, model::JournalQuery> auto& one) const {
        return one.context.keyspace;
    }
    KeyspaceId operator()(const auto& one) const { return one.keyspace; }
};

// A home that refuses while it is wanted elsewhere is probably handing over. The news of that takes
// up to two round trips, and an attempt that is under way then only delays the one that succeeds.
// The limit is for a home that stays after all.
Duration hand_over_time(Duration round_trip) {
    return std::min<Duration>(2 * round_trip, std::chrono::milliseconds(750));
}

// After a redirect that names no other leader, the home may have left the group `former` before
// the directory here knows it. Asking there again would waste a round trip, so the caller allows
// that long. If `former` is set, the pause ends as soon as the route changes.
Task<void> await_retry(World& world, Duration pause, time::Budget budget, GroupId former,
                       auto route) {
    const MonoTime again = std::min(world.mono_now() + pause, budget.deadline());
    if (former == GroupId{}) {
        co_await world.sleep_until(again);
        co_return;
    }
    for (auto now = route(); now && now->group == former && world.mono_now() < again;
         now = route()) {
        co_await world.sleep_until(std::min(again, world.mono_now() + kLook));
    }
}

// Whether a read may become a transaction. Such a read gets an id too, so that it keeps its age in
// conflicts over locks, and so that its retries join the run that is under way.
bool may_be_driven(const model::Request& request) {
    return request.ops.size() > 1 ||
           (!request.ops.empty() && std::holds_alternative<model::Call>(request.ops[0].action));
}

bool may_publish(const model::Op& op) {
    return std::holds_alternative<model::Call>(op.action) &&
           (model::is_wide(op) || model::is_message(op));
}

// Whether all keys of a fetch lie in these slots. If not, the partition has split, and the driver
// must list the partitions again.
bool has_all_keys(model::SlotRange slots, const partition::TxnCall& call) {
    const auto* const fetch = std::get_if<partition::Fetch>(&call.step);
    const auto is_there = [slots](const auto& wanted) {
        const SlotId slot = model::slot_of(wanted.first);
        return slots.from <= slot && slot < slots.until;
    };
    return std::ranges::all_of(
        fetch != nullptr ? fetch->keys : std::get<partition::FetchPast>(call.step).keys, is_there);
}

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

Duration timeout_for(const CoordinatorParts& parts, GroupId group) {
    Duration farthest{};
    if (const directory::Branch* branch = parts.directory().find(group)) {
        for (const auto& [id, replica] : branch->replicas) {
            farthest =
                std::max(farthest, parts.host.round_trip(world::control_address(replica.node)));
        }
    }
    return kAttempt + kRoundTrips * farthest;
}

}  // namespace

void RetryingCalls::submit(std::shared_ptr<Trip> trip, SlotId slot, time::Budget budget,
                           std::size_t number) {
    all_.emplace_back(*this, std::move(trip), slot, budget, number).begin();
}

void RetryingCalls::submit_to(NodeId node, GroupId group, std::shared_ptr<Trip> trip,
                              time::Budget budget) {
    RetryingCall& one = all_.emplace_back(*this, std::move(trip), SlotId(), budget, 0);
    CHECK(!one.writes_, "a write needs an id, and only submit() gives it one");
    one.is_single_ = true;
    one.where_.group = group;
    one.send(node, began_);
}

Result<Hlc> RetryingCalls::stamp() {
    clock::DurableClock& clock = owner_.parts_.clock;
    Result<Hlc> stamp = has_read_clock_ ? clock.stamp_again() : clock.stamp_now();
    has_read_clock_ = stamp.has_value();
    return stamp;
}

Task<Result<void>> RetryingCalls::await_change() {
    co_await changed_.wait();
    co_return Result<void>();
}

Task<void> RetryingCalls::join() {
    while (open_ > 0) {
        const MonoTime due = std::ranges::min_element(all_, {}, &RetryingCall::due_)->due_;
        if (due == MonoTime::max()) {
            co_await changed_.wait();
        } else if (!co_await world::with_deadline(world_.scheduler(), due, await_change())) {
            for (RetryingCall& one : all_) {
                if (one.due_ <= due) {
                    one.time_out();
                }
            }
        }
    }
}

RetryingCall::RetryingCall(RetryingCalls& calls, std::shared_ptr<Trip> trip, SlotId slot,
                           time::Budget budget, std::size_t number)
    : calls_(calls),
      owner_(calls.owner_),
      world_(calls.world_),
      slot_(slot),
      budget_(budget),
      number_(number),
      used_until_(calls.began_) {
    hold(std::move(trip));
    writes_ = request_ != nullptr && request_->writes();
    ++calls_.open_;
}

// A write gets an id before its first attempt, so that it takes effect once, however often it is
// tried. If the clock has no stamp at hand, a write waits for one, and a read goes without an id.
void RetryingCall::begin() {
    if (request_ != nullptr) {
        if (Result<void> checked = owner_.prepare(*request_, slot_, writes_, calls_.began_);
            !checked) {
            return end(std::unexpected(std::move(checked).error()));
        }
        if (request_->id.sequence == 0 && (writes_ || may_be_driven(*request_))) {
            if (const Result<Hlc> stamp = calls_.stamp()) {
                name(*stamp);
            } else if (writes_) {
                return task_.spawn("stamp", await_stamp());
            }
        }
    }
    set_out();
    attempt(calls_.began_);
}

Task<void> RetryingCall::await_stamp() {
    const Result<Hlc> stamp = co_await world::with_deadline(world_.scheduler(), budget_.deadline(),
                                                            owner_.parts_.clock.stamp());
    if (!stamp) {
        co_return end(
            fail(Errc::kRetry, "this node's clock cannot issue timestamps; its disk may be stuck"));
    }
    name(*stamp);
    set_out();
    attempt(used_until_ = world_.mono_now());
}

void RetryingCall::name(Hlc stamp) {
    CHECK(!request_->is_repeated, "under a new id, a write in doubt could take effect twice");
    CHECK(request_->id.sequence == 0 || owns_id_, "another call may have sent the caller's id");
    request_->id = owner_.id_of(stamp);
    owns_id_ = true;
    if (writes_) {
        std::optional<Outstanding>& first = calls_.first_;
        (first ? *first : first.emplace(owner_.outstanding_, stamp.word)).add(*request_);
    }
}

void RetryingCall::set_out() {
    CHECK(!writes_ || request_->id.sequence != 0, "only a write with an id may be retried");
    if (context_ == nullptr) {
        return;
    }
    const consistency::Need need = consistency::need_of(*context_);
    level_ = context_->level;
    came_with_branch_ = context_->branch != GroupId{};
    needs_homes_ =
        need.is_snapshot && request_ != nullptr && router_.spans_partitions(*request_, slot_);
    is_nearby_ = !need.needs_home() && !needs_homes_;
    if (request_ != nullptr && context_->explanation != nullptr) {
        whole_ = std::exchange(context_->explanation, &steps_);
    }
}

// It routes again each time, because the directory may have changed.
void RetryingCall::attempt(MonoTime now) {
    CHECK(trip_ != nullptr, "a call that has ended makes no further attempt");
    CHECK(trip_->sender == nullptr, "the question must not change while another reactor reads it");
    CHECK(due_ == MonoTime::max(), "a call makes one attempt at a time");
    if (budget_.spent(now) || is_final(last_.code)) {
        return give_up();
    }
    Result<Route> home = route_home();
    if (!home) {
        const bool may_have_happened = request_ != nullptr && request_->is_repeated;
        return end(may_have_happened ? giving_up(home.error(), true)
                                     : std::unexpected(std::move(home).error()));
    }
    if (where_.group != GroupId{} && where_.policy_version != home->policy_version) {
        follow_split();
    }
    if (writes_ && std::ranges::any_of(request_->ops, may_publish)) {
        name_previous_message();
    }
    check_home(now);
    where_ = is_nearby_ ? router_.nearby(*context_, slot_, *home) : *home;
    note_route(trip_->asked, where_.policy_version,
               context_ != nullptr ? where_.epoch_for(*context_) : 0);
    if (context_ != nullptr) {
        Result<std::uint64_t> admitted = sessions_.admit(*context_);
        if (!admitted) {
            last_ = std::move(admitted).error();
            return give_up();
        }
        admitted_ = *admitted;
    }
    if (request_ != nullptr) {
        request_->known_loss = request_->epoch > 0 ? sessions_.known_loss() : 0;
    }
    send(pick(), now);
}

Result<Route> RetryingCall::route_home() {
    if (context_ == nullptr) {
        return route_without_level(std::visit(KeyspaceOf{}, trip_->asked));
    }
    const bool is_repeated = request_ != nullptr && request_->is_repeated;
    if (is_repeated && context_->branch == GroupId{}) {
        context_->branch = home_;
    }
    const Route home = TRY(router_.route_write(*context_, slot_));
    if (context_->passes_closed && !home.is_closed && request_ != nullptr && request_->clears) {
        return fail(Errc::kInvalid, "only a keyspace with access=closed is emptied so");
    }
    // The home of a partition that has become primary remembers only its own answers.
    if (home.rules().has_home && context_->was_active && is_repeated &&
        context_->branch != home.group) {
        return fail(Errc::kInvalid, "the mode of the partition has changed");
    }
    home_ = home.group;
    if (home.rules().has_peers) {
        CHECK(context_->branch == GroupId{} || context_->branch == home.group,
              "only the region that may have run a write knows its id");
        sessions_.prepare_for_active(*context_, home);
    }
    return home;
}

// A read that prefers availability to consistency turns to the nearest replica, once the home is
// out of reach or has not answered for a while.
void RetryingCall::check_home(MonoTime now) {
    if (is_nearby_ || needs_homes_ || context_ == nullptr ||
        context_->on_partition == model::OnPartition::kConsistent) {
        return;
    }
    home_asked_at_ = home_asked_at_.value_or(now);
    if (now - *home_asked_at_ >= kHomeMissedAfter || router_.is_out_of_reach(home_) ||
        router_.is_in_a_minority(home_)) {
        is_nearby_ = consistency::without_home(*context_) == Next::kNearby;
    }
}

// Picks the node for an attempt. The first attempt at a read may go to a follower. If that refuses,
// the next one follows at once, and the refusal does not count as a failure.
NodeId RetryingCall::pick() {
    const consistency::Need need = need_of(trip_->asked);
    const bool may_choose = is_nearby_ || need.needs_home();
    const bool is_first = !is_at_follower_ && failures_ == 0 && may_choose;
    const auto follower = is_first ? router_.follower_for(need, where_.group) : std::nullopt;
    is_at_follower_ = follower.has_value();
    CHECK(!writes_ || !is_at_follower_, "try_again() takes a follower's silence for a refusal");
    if (follower) {
        return *follower;
    }
    return may_choose ? router_.node_for(need, where_.group, failures_)
                      : router_.likely_leader(where_.group);
}

// Every attempt ends here, whichever way it has gone.
void RetryingCall::take(Result<Answered>&& answer) {
    CHECK(trip_ != nullptr, "an attempt has outlived its call");
    CHECK(trip_->sender == nullptr, "another reactor may still write the outcome");
    due_ = MonoTime::max();
    if (whole_ != nullptr) {
        explain(model::Span::of(sent_, world_.mono_now()), answer);
    }
    if (answer && !is_single_) {
        record(*answer);
    }
    if (answer || is_single_) {
        return end(std::move(answer));
    }
    const MonoTime now = world_.mono_now();
    last_ = std::move(answer).error();
    used_[node_] += now - std::exchange(used_until_, now);
    if (is_final(last_.code)) {
        return give_up();
    }
    task_.spawn("again", try_again(now - sent_));
}

void RetryingCall::record(const Answered& answer) const {
    owner_.retries_.succeeded();
    if (context_ == nullptr) {
        return;
    }
    if (request_ != nullptr) {
        const auto& reply = std::get<model::Reply>(answer);
        if (writes_ && owns_id_) {
            CHECK(calls_.first_.has_value(), "a write is outstanding until its call ends");
            calls_.first_->note(reply);
        }
        sessions_.certify(*request_, where_.group, node_, reply);
        sessions_.add_region(*context_, where_, reply.at, reply.vector);
        sessions_.add_answer(*context_, admitted_, reply.at, writes_);
        Sessions::add_snapshot(*context_, reply);
        if (reply.has_published && request_->previous_message) {
            *context_->last_message = {context_->keyspace, {slot_, reply.at}};
        }
    } else if (const auto* const page = std::get_if<model::ScanPage>(&answer)) {
        sessions_.add_region(*context_, where_, page->at);
        sessions_.add_answer(*context_, admitted_, page->at, false);
    }
    owner_.counts_.local += failures_ == 0 && node_ == world_.node() ? 1 : 0;
    owner_.counts_.downgrades +=
        context_->level != level_ && context_->level == model::Level::kEventual ? 1 : 0;
}

// Makes the attempt the parent of the steps that the replica has added.
void RetryingCall::explain(model::Span span, const Result<Answered>& answer) {
    model::Step asked{.node = world_.node(),
                      .group = where_.group,
                      .span = span,
                      .asked = node_,
                      .choice = choice_for(consistency::need_of(*context_), where_.mode)};
    if (context_->level != level_ && context_->level == model::Level::kEventual) {
        asked.choice = model::Choice::kDowngraded;
    } else if (asked.choice == model::Choice::kNearest && !is_nearby_) {
        asked.choice = needs_homes_ ? model::Choice::kHomeLeader : model::Choice::kHomeAfterLag;
    }
    if (answer) {
        asked.at = std::get<model::Reply>(*answer).at;
        asked.age_us = std::get<model::Reply>(*answer).age_us;
    } else {
        asked.error = answer.error();
    }
    steps_.enclose(steps_explained_, std::move(asked));
    steps_explained_ = steps_.steps.size();
}

// Decides from the last error where to go next, and how soon. `took` is the time of that attempt.
Task<void> RetryingCall::try_again(Duration took) {
    if (is_at_follower_ || avoids_copying()) {
        co_return attempt(world_.mono_now());
    }
    // A few later writes with long answers can fill the partition's memory before this coordinator
    // hears of them (outstanding.h). If no attempt is in doubt, the write that they have overtaken
    // has not happened, and can begin again under a new number.
    if (writes_ && owns_id_ && !request_->is_repeated &&
        last_.detail == partition::kTooOldToDeduplicate) {
        last_ = {Errc::kRetry, "later writes to its partition have overtaken the request"};
        if (const Result<Hlc> stamp = owner_.parts_.clock.stamp_now()) {
            name(*stamp);
        }
    }
    // After no answer or a corrupt one, the write may have taken effect. It stays in doubt until an
    // attempt succeeds.
    if (writes_ && (last_.code == Errc::kUnknown || last_.code == Errc::kCorrupt) &&
        !MUTANT(coordinator_forgets_attempts)) {
        request_->is_repeated = true;
    }
    if (failures_ >= kRetriesIfLeftBehind && owner_.parts_.is_left_behind()) {
        last_ = {Errc::kFull,
                 "the disk of this node is full, so it cannot learn where the home is now; use "
                 "another node, or free some space"};
    }
    ++owner_.counts_.retries;
    const bool is_first = failures_++ == 0;
    const bool is_redirect = last_.code == Errc::kRedirect;
    const GroupId group = where_.group;
    if (is_nearby_) {
        const bool is_misled = is_first && is_redirect && router_.likely_leader(group) != node_;
        const Next next = consistency::after_lag(*context_, group == home_, is_misled);
        if (next == Next::kFail) {
            co_return end(fail(Errc::kRedirect, last_.detail));
        }
        is_nearby_ = next == Next::kNearby;
        const Duration look = !is_first && is_nearby_ ? kLook : Duration::zero();
        co_await world_.sleep_for(look);
        co_return attempt(world_.mono_now());
    }
    const auto route = [this] { return route_home(); };
    const bool moved = is_redirect && router_.likely_leader(group) == node_;
    const auto pause = std::max(backoff_.next(owner_.retries_), moved ? took : Duration{});
    const GroupId watched = moved ? group : GroupId{};
    co_await await_retry(world_, pause, budget_, watched, route);
    // This follows the pause, so that a caller that repeats the question cannot spin.
    if (is_refused_for_clock(trip_->asked, last_)) {
        co_return give_up();
    }
    const directory::State& state = owner_.parts_.directory();
    if ((moved || last_.code == Errc::kRetry) && state.find(group) != nullptr &&
        state.home_wanted(group)) {
        co_await await_retry(world_, hand_over_time(took), budget_, group, route);
    }
    attempt(world_.mono_now());
}

// An active branch that has no copy yet says kNotFound. The nearest other one then serves, unless
// an attempt may have taken effect. Returns whether there is one to ask.
bool RetryingCall::avoids_copying() {
    if (last_.code != Errc::kNotFound || !where_.rules().has_peers || where_.is_closed ||
        came_with_branch_ || context_->only_region != model::RegionId{} ||
        (request_ != nullptr && request_->is_repeated)) {
        return false;
    }
    copying_.insert(where_.group);
    const Result<Route> first = router_.route(context_->keyspace, slot_);
    const auto other = first ? router_.nearest_branch(first->group, copying_) : std::nullopt;
    context_->branch = other.value_or(GroupId{});
    if (!other) {
        copying_.clear();
    }
    return other.has_value();
}

void RetryingCall::give_up() {
    if (budget_.spent(world_.mono_now()) && !used_.empty()) {
        const auto most =
            std::ranges::max_element(used_, {}, [](const auto& one) { return one.second; });
        last_.detail += fmt::format("; {} was spent waiting for node {}",
                                    time::to_text(most->second), most->first);
    } else if (used_.empty() && last_.detail.empty()) {
        last_.detail = "the timeout passed before the first attempt";
    }
    const bool may_have_happened = request_ != nullptr && request_->is_repeated;
    owner_.counts_.unknown += may_have_happened ? 1 : 0;
    end(giving_up(last_, may_have_happened && !is_orphaned_repair(request_, last_)));
}

void RetryingCall::end(Result<Answered>&& answer) {
    CHECK(trip_ != nullptr, "a call ends once");
    CHECK(trip_->sender == nullptr, "another reactor may still hold its trip");
    CHECK(calls_.open_ > 0);
    if (!answer && owns_id_ && request_->is_repeated && !is_nearby_) {
        CHECK(answer.error().code == Errc::kUnknown, "an earlier attempt may have taken effect");
    }
    if (whole_ != nullptr) {
        whole_->add_part(std::move(steps_));
    }
    calls_.reply_to_(number_, std::move(answer));
    trip_->answer = {};
    owner_.channels_.recycle(std::move(trip_));
    if (--calls_.open_ == 0) {
        calls_.changed_.wake_all();
    }
}

// ---- Partitions
//
// What a call must mind because its keyspace has several partitions, or has come to have them.

// A split between two attempts may put the keys of a request into two partitions. A read then needs
// their homes, as it would have from the start. A write is never divided, since its parts could not
// be recognised as a retry. It keeps its id, and its first partition makes a transaction of it.
void RetryingCall::follow_split() {
    if (is_nearby_ && request_ != nullptr && router_.spans_partitions(*request_, slot_)) {
        if (!consistency::need_of(*context_).is_snapshot) {
            consistency::make_strong(*context_);
        }
        needs_homes_ = true;
        is_nearby_ = false;
    }
}

// Routes a step of a transaction or a question about the past. As soon as a keyspace is to become
// active, fetches are refused, so no transaction begins. The later steps still pass, so that those
// under way can end.
Result<Route> RetryingCall::route_without_level(KeyspaceId keyspace) const {
    const Route home = TRY(router_.route(keyspace, slot_));
    const auto* const step = std::get_if<partition::TxnCall>(&trip_->asked);
    if (step == nullptr) {
        return home.rules().has_past ? Result<Route>(home)
                                     : consistency::needs_primary("a read of the past");
    }
    const bool begins = std::holds_alternative<partition::Fetch>(step->step) ||
                        std::holds_alternative<partition::FetchPast>(step->step);
    if (begins && (!home.rules().has_transactions ||
                   !owner_.parts_.directory().find(keyspace)->rules().has_transactions)) {
        return consistency::needs_primary(
            "a transaction over several partitions, as for keys or an idempotency key with "
            "different {hash tags},");
    }
    if (begins && failures_ > 0 && !has_all_keys(TRY(owner_.slots_at(keyspace, slot_)), *step)) {
        return fail(Errc::kRetry, "the partition has split");
    }
    return home;
}

// Messages of one client may leave through different partitions. Each therefore names the one
// before it, so that listeners can restore their order, and is stamped above that one. This is
// needless with one partition, and impossible in an active keyspace, which has no common stamps.
void RetryingCall::name_previous_message() {
    const directory::State& directory = owner_.parts_.directory();
    const directory::Keyspace* const keyspace = directory.find(context_->keyspace);
    if (context_->last_message == nullptr || context_->session == nullptr || keyspace == nullptr ||
        keyspace->partitions == 1 || !keyspace->strictest_rules().has_transactions ||
        directory.cluster().feature_level < model::kFeatureLevel2) {
        return;
    }
    const model::LastMessage& last = *context_->last_message;
    request_->previous_message =
        last.keyspace == context_->keyspace ? last.place : model::MessagePlace();
    context_->seen = std::max(context_->seen, request_->previous_message->at);
}

// ---- One attempt
//
// One attempt at a question: on this reactor, on another of this node, or on another node. Each
// failure also corrects the guess of who leads.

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
    const Duration timeout = std::min(
        timeout_for(owner_.parts_, where_.group) + time_for_size(trip_->asked), budget_.left(now));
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
    CHECK(trip_->sender == nullptr, "a trip is on one other reactor at a time");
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
    CHECK(trip_ != nullptr);
    CHECK(trip_->sender == this, "the outcome is that of another call");
    leave_channel();
    if (whole_ != nullptr && trip_->answer) {
        steps_.add_remote(std::move(trip_->how), model::Span::of(sent_, world_.mono_now()));
    }
    take_local(trip_->leader);
}

// A reactor that is stuck keeps the trip, and may still read it. So the call goes on with a copy.
void RetryingCall::time_out() {
    CHECK(trip_ != nullptr);
    CHECK(local_ || trip_->sender == this, "only an attempt on this node times out here");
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
            router_.redirect_guess(where_.group, node_, leader);
        } else if (code == Errc::kUnknown || code == Errc::kNotFound) {
            router_.forget_guess(where_.group, node_);
        }
    }
    take(std::move(trip_->answer));
}

Task<void> RetryingCall::call(world::Address to, Duration timeout) {
    const Asked& asked = trip_->asked;
    // Silence would use up the time in which the nearest replica could answer.
    if (may_do_without_home(asked) && router_.is_out_of_reach(node_)) {
        router_.forget_guess(where_.group, node_);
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
        if (bytes.error().code != Errc::kRetry || router_.is_out_of_reach(node_) ||
            !has_replica_on(owner_.parts_.directory().find(group), node_)) {
            router_.forget_guess(group, node_);
        }
        return std::unexpected(bytes.error());
    }
    Answer answer = TRY(decode_answer(*bytes));
    if (auto* const elsewhere = std::get_if<Elsewhere>(&answer)) {
        router_.redirect_guess(group, node_, elsewhere->node);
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
        router_.confirm_guess(group, node_);
    }
    return *std::move(answered);
}

}  // namespace distkv::coordinator
