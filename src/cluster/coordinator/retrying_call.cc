// Where a question goes from one attempt to the next, and what its answer adds to the session.
#include "coordinator/retrying_call.h"

#include "base/overloaded.h"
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

// A read may become a transaction too. With an id it keeps its age, and its retries join it.
bool may_be_driven(const model::Request& request) {
    return request.ops.size() > 1 ||
           (!request.ops.empty() && std::holds_alternative<model::Call>(request.ops[0].action));
}

bool may_publish(const model::Op& op) {
    return std::holds_alternative<model::Call>(op.action) &&
           (model::is_wide(op) || model::is_message(op));
}

}  // namespace

void RetryingCalls::submit(std::shared_ptr<Trip> trip, SlotId slot, time::Budget budget,
                           std::size_t number) {
    all_.emplace_back(*this, std::move(trip), slot, budget, number).begin();
}

void RetryingCalls::submit_to(NodeId node, GroupId group, std::shared_ptr<Trip> trip,
                              time::Budget budget) {
    RetryingCall& one = all_.emplace_back(*this, std::move(trip), SlotId(), budget, 0);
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

// A write gets an id, so that it takes effect once, however often it is tried.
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
        need.is_snapshot && request_ != nullptr && owner_.spans_partitions(*request_, slot_);
    is_nearby_ = !need.needs_home() && !needs_homes_;
    if (request_ != nullptr && context_->explanation != nullptr) {
        whole_ = std::exchange(context_->explanation, &steps_);
    }
}

// It routes again each time, because the directory may have changed.
void RetryingCall::attempt(MonoTime now) {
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
    where_ = is_nearby_ ? owner_.nearby(*context_, slot_, *home) : *home;
    note_route(trip_->asked, where_.policy_version,
               context_ != nullptr ? where_.epoch_for(*context_) : 0);
    if (context_ != nullptr) {
        Result<std::uint64_t> admitted = owner_.admit(*context_);
        if (!admitted) {
            last_ = std::move(admitted).error();
            return give_up();
        }
        admitted_ = *admitted;
    }
    send(pick(), now);
}

Result<RetryingCall::Route> RetryingCall::route_home() {
    if (context_ == nullptr) {
        return route_without_level(std::visit(KeyspaceOf{}, trip_->asked));
    }
    const bool is_repeated = request_ != nullptr && request_->is_repeated;
    if (is_repeated && context_->branch == GroupId{}) {
        context_->branch = home_;
    }
    const Route home = TRY(owner_.route_write(*context_, slot_));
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
        owner_.prepare_for_active(*context_, home);
    }
    return home;
}

// A read with `ap` turns to the nearest replica.
void RetryingCall::check_home(MonoTime now) {
    if (is_nearby_ || needs_homes_ || context_ == nullptr ||
        context_->on_partition == model::OnPartition::kConsistent) {
        return;
    }
    home_asked_at_ = home_asked_at_.value_or(now);
    if (now - *home_asked_at_ >= kHomeMissedAfter || owner_.is_out_of_reach(home_) ||
        owner_.is_in_a_minority(home_)) {
        is_nearby_ = consistency::without_home(*context_) == Next::kNearby;
    }
}

// A follower may come first. Its refusal decides nothing.
NodeId RetryingCall::pick() {
    const consistency::Need need = need_of(trip_->asked);
    const bool may_choose = is_nearby_ || need.needs_home();
    const bool is_first = !is_at_follower_ && failures_ == 0 && may_choose;
    const auto follower = is_first ? owner_.follower_for(need, where_.group) : std::nullopt;
    is_at_follower_ = follower.has_value();
    if (follower) {
        return *follower;
    }
    return may_choose ? owner_.node_for(need, where_.group, failures_)
                      : owner_.likely_leader(where_.group);
}

// Every attempt ends here, whichever way it has gone.
void RetryingCall::take(Result<Answered>&& answer) {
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
            calls_.first_->note(reply);
        }
        owner_.certify(*request_, where_.group, node_, reply);
        owner_.add_region(*context_, where_, reply.at, reply.vector);
        owner_.add_answer(*context_, admitted_, reply.at, writes_);
        Coordinator::add_snapshot(*context_, reply);
        if (reply.has_published && request_->previous_message) {
            *context_->last_message = {context_->keyspace, {slot_, reply.at}};
        }
    } else if (const auto* const page = std::get_if<model::ScanPage>(&answer)) {
        owner_.add_region(*context_, where_, page->at);
        owner_.add_answer(*context_, admitted_, page->at, false);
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
    // A corrupt answer says as little as no answer.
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
        const bool is_misled = is_first && is_redirect && owner_.likely_leader(group) != node_;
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
    const bool moved = is_redirect && owner_.likely_leader(group) == node_;
    const auto pause = std::max(backoff_.next(owner_.retries_), moved ? took : Duration{});
    const GroupId watched = moved ? group : GroupId{};
    co_await await_retry(world_, pause, budget_, watched, route);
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
    const Result<Route> first = owner_.route(context_->keyspace, slot_);
    const auto other = first ? owner_.nearest_branch(first->group, copying_) : std::nullopt;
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

}  // namespace distkv::coordinator
