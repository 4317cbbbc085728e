// Reads. They look at the state applied here, once that is recent enough.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/format.h"
#include "base/mutant.h"
#include "partition/read/reads.h"
#include "partition/route.h"
#include "partition/write/evaluation.h"
#include "world/deadline.h"

namespace distkv::partition {

using base::Errc;
using base::GroupId;
using base::Result;
using model::Reply;
using model::Request;
using world::Task;

namespace {

constexpr time::Duration kSessionTimeout = std::chrono::milliseconds(50);
// Longer than a home needs to hear from a standby anywhere on Earth.
constexpr time::Duration kStandbyTimeout = std::chrono::milliseconds(500);

bool shows_the_home(const GroupState& state, const model::Context& context, bool strong) {
    return state.is_home() && (strong || context.level == model::Level::kEventual);
}

// A replica that has not heard of a failover may hold writes that are lost. The session has been
// told of that loss, and would not be told again when they vanish.
bool misses_epoch(const GroupState& state, const model::Context& context, std::uint64_t epoch,
                  bool strong) {
    return !strong && context.level == model::Level::kSession && state.epoch < epoch;
}

}  // namespace

// A replica that answers without the leader may lag, but must show a state that once existed. A
// learner has never had everything, and after a crash there may be parts of later states.
Result<void> Reads::check_non_leader_read(const LocalReplica& here) {
    const bool votes = here.group.core.membership().is_voter(here.group.replica);
    if ((votes && here.machine.is_exact()) || MUTANT(partition_answers_too_early)) {
        return {};
    }
    return base::fail(Errc::kRedirect, "this replica has not caught up yet");
}

// Makes the checks of read_now() and try_read(), each once. A string without a lifetime stays as it
// is until the next write, so the time does not matter.
std::optional<model::ValueView> Reads::get_now(GroupId id, std::uint64_t policy_version,
                                               std::uint64_t epoch, const model::Context& context,
                                               model::SlotId slot, base::ByteView key) {
    const Result<LocalReplica> replica = replicas_.here(id);
    if (!replica || context.as_of) {
        return std::nullopt;
    }
    const Record& record = replica->machine.now();
    const GroupState& state = record.state;
    if (!check_route(state, context.keyspace, policy_version) || !state.holds(slot) ||
        !check_reign(record.reigns, epoch)) {
        return std::nullopt;
    }
    const bool strong = context.level != model::Level::kEventual && state.is_home() &&
                        standbys_.check_permission(id, *replica);
    if (strong ? !host_.lease_index(id) && !MUTANT(partition_gets_without_lease)
               : context.level == model::Level::kStrong) {
        return std::nullopt;
    }
    const Result<Leading*> leading = replicas_.lead(id, *replica);
    if ((!leading && !strong && !check_non_leader_read(*replica)) ||
        misses_epoch(state, context, epoch, strong) ||
        !check_branch(id, *replica, context, strong)) {
        return std::nullopt;
    }
    if (StandbyGate::holds_reads_back(state, context) &&
        (!leading ||
         replica->machine.last_written(key) > StandbyGate::acknowledged(**leading, record))) {
        return std::nullopt;
    }
    if (CommitWait::holds_back(state, context) &&
        replica->machine.last_written(key) > replicas_.commit_wait().passed()) {
        return std::nullopt;
    }
    // The long way waits for a transaction, and tells the session of one that it has not seen.
    if ((leading && !(*leading)->locks.empty() && (*leading)->locks.writer_of(key) != nullptr &&
         !MUTANT(partition_reads_past_locks)) ||
        record.transactions.intent_on(key) != nullptr ||
        replica->machine.last_transacted(key) > context.seen) {
        return std::nullopt;
    }
    const auto value = store_.tier().find_lone_value(state.space(), slot, key);
    if (value && leading) {
        ++(*leading)->requests;
        if (state.limit.is_set()) {
            replicas_.note_read(**leading, record, key);
        }
    }
    return value;
}

std::optional<Result<Reply>> Reads::read_now(GroupId id, const Request& request) {
    const Result<LocalReplica> replica = replicas_.here(id);
    if (!replica || request.context.as_of) {
        return std::nullopt;
    }
    const bool strong = is_strong(id, *replica, request.context);
    if (strong && !host_.lease_index(id)) {
        return std::nullopt;
    }
    Progress progress{next_seed_};
    Result<Attempt> attempt = try_read(id, *replica, request, strong, progress);
    if (!attempt) {
        return std::unexpected(std::move(attempt).error());
    }
    if (auto* answered = std::get_if<Answered>(&attempt->result)) {
        // Only on success: otherwise read() reuses the seed, so random picks do not favor memory.
        ++next_seed_;
        return std::move(answered->reply);
    }
    return std::nullopt;
}

Task<Result<Reply>> Reads::read(GroupId id, const Request& request) {
    if (request.context.as_of) {
        CO_TRY(model::check(request));
        static_cast<void>(CO_TRY(co_await close_past(id, *request.context.as_of)));
        co_return co_await read_closed(id, request);
    }
    CHECK(!request.writes());
    Progress progress{next_seed_++};
    for (int n = 0; n < kAttemptsMax; ++n) {
        const bool strong = is_strong(id, CO_TRY(replicas_.here(id)), request.context);
        const time::MonoTime began = world_.mono_now();
        if (strong) {
            static_cast<void>(CO_TRY(co_await host_.read(id, multiraft::ReadKind::kLease)));
            replicas_.explain(id, request.context, began,
                              {.kind = model::StepKind::kConfirmedLeader});
        } else if (request.context.level == model::Level::kSession) {
            CO_TRY(co_await await_session(id, request.context));
            replicas_.explain(id, request.context, began, {.kind = model::StepKind::kCaughtUp});
        }
        Attempt attempt =
            CO_TRY(try_read(id, CO_TRY(replicas_.here(id)), request, strong, progress));
        if (progress.waits.needs_driver(attempt)) {
            CO_TRY(check_takes_writes(store_.find(id)->now().state));
            co_return co_await replicas_.drive(id, request);
        }
        if (auto* answered = std::get_if<Answered>(&attempt.result)) {
            replicas_.explain(id, request.context, began,
                              {.kind = model::StepKind::kRead, .at = answered->reply.at});
            co_return std::move(answered->reply);
        }
        if (auto* held = std::get_if<HeldBack>(&attempt.result)) {
            const GroupState& state = store_.find(id)->now().state;
            const bool for_time = CommitWait::holds_back(state, request.context);
            if (StandbyGate::holds_reads_back(state, request.context)) {
                const time::MonoTime waited_from = world_.mono_now();
                CO_TRY(co_await await_held_back(id, held->reply.at, strong));
                replicas_.explain(id, request.context, waited_from,
                                  {.kind = model::StepKind::kAwaitedStandby, .at = held->reply.at});
            }
            if (for_time) {
                CO_TRY(co_await replicas_.await_true_time(id, request.context, held->reply.at));
            }
            co_return std::move(held->reply);
        }
        CO_TRY(co_await replicas_.wait(id, attempt, request.context));
    }
    co_return base::fail(Errc::kRetry, "the keys left the cache before they could be read");
}

Task<Result<void>> Reads::await_held_back(GroupId id, time::Hlc at, bool strong) {
    const time::Duration timeout = strong ? kStandbyPermission : kStandbyTimeout;
    if (!co_await world::with_deadline(world_.scheduler(), world_.mono_now() + timeout,
                                       standbys_.await_standbys(id, at))) {
        co_return base::fail(Errc::kRedirect,
                             "the standby region has not acknowledged the last write to the key");
    }
    co_return Result<void>();
}

bool Reads::is_strong(GroupId id, const LocalReplica& here, const model::Context& context) {
    return context.level == model::Level::kStrong ||
           (context.level != model::Level::kEventual && here.machine.now().state.is_home() &&
            standbys_.check_permission(id, here));
}

// The stamps of a group ascend along its log, so a replica that has one has all earlier ones.
bool Reads::has_seen(GroupId id, const LocalReplica& here, time::Hlc seen) const {
    const Leading* const leading = replicas_.last_led(id);
    const time::Hlc closed = leading == nullptr ? time::Hlc{} : leading->promises.closed();
    return std::max(here.machine.now().seen.newest(), closed) >= seen;
}

// Waits briefly: a write that the client has just made at the home is already on its way here.
Task<Result<void>> Reads::await_session(GroupId id, const model::Context& context) {
    CHECK(context.level == model::Level::kSession);
    const time::MonoTime due = world_.mono_now() + kSessionTimeout;
    while (!has_seen(id, CO_TRY(replicas_.here(id)), context.seen)) {
        if (store_.find(id)->now().state.is_home() ||
            !co_await world::with_deadline(world_.scheduler(), due, follower_.wait_followed())) {
            co_return base::fail(Errc::kRedirect,
                                 "this replica has not caught up with the session");
        }
    }
    co_return Result<void>();
}

// A following branch must be as recent as the client asked, and only its leader knows its age. A
// home without permission counts as a following branch of unknown age.
Result<void> Reads::check_branch(GroupId id, const LocalReplica& here,
                                 const model::Context& context, bool strong) {
    if (shows_the_home(here.machine.now().state, context, strong)) {
        return {};
    }
    if (!here.machine.now().is_whole()) {
        return base::fail(Errc::kRedirect, "this region has not finished its initial sync");
    }
    // Until it has joined a new home, it may hold writes that this home has lost.
    const Record& record = here.machine.now();
    if (context.level == model::Level::kSession && !record.state.is_home() &&
        record.followed.source != record.state.follows) {
        return base::fail(Errc::kRedirect, "this region does not follow its new home yet");
    }
    if (context.level == model::Level::kSession && !has_seen(id, here, context.seen)) {
        return base::fail(Errc::kRedirect, "this replica has not caught up with the session");
    }
    if (context.level != model::Level::kBounded) {
        return {};
    }
    const auto age_us = age_us_of(id, here, context, strong);
    if (age_us && *age_us <= std::min(context.age_max_ms, UINT64_MAX / 1000) * 1000) {
        return {};
    }
    return base::fail(Errc::kRedirect,
                      age_us ? fmt::format("this replica may be {} ms stale", *age_us / 1000)
                             : "the staleness of this replica is unknown");
}

// Returns Reply::age_us for a read that is answered here.
std::optional<std::uint64_t> Reads::age_us_of(GroupId id, const LocalReplica& here,
                                              const model::Context& context, bool strong) {
    if (shows_the_home(here.machine.now().state, context, strong)) {
        const bool is_current = context.level != model::Level::kStrong && host_.is_current(id) &&
                                (strong || standbys_.check_permission(id, here));
        return is_current ? std::optional<std::uint64_t>(0) : std::nullopt;
    }
    const auto age = replicas_.age_of(id);
    if (!age) {
        return std::nullopt;
    }
    return static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::microseconds>(*age).count());
}

namespace {

// Adds a step to the explanation, if the client asked for one.
void explain_layer(const Request& request, base::NodeId node, bool was_in_memory) {
    if (request.context.explanation != nullptr) {
        request.context.explanation->add({.kind = was_in_memory ? model::StepKind::kFoundInMemory
                                                                : model::StepKind::kFoundInStore,
                                          .node = node});
    }
}

}  // namespace

// A strong read waits for every writer of its keys. A weaker one waits only for the intents that it
// found at first, or that its session has seen: later ones may follow each other without a gap.
std::optional<Attempt> Reads::find_lock(GroupId id, const LocalReplica& here,
                                        const model::Context& context, bool strong,
                                        Evaluation& evaluation, Progress& progress) {
    const Record& record = here.machine.now();
    const auto& keys = evaluation.workspace().keys();
    progress.began_at = progress.began_at.value_or(record.seen.newest());
    const time::Hlc until = context.level == model::Level::kSession   ? context.seen
                            : context.level == model::Level::kBounded ? *progress.began_at
                                                                      : time::Hlc{};
    for (const auto& [name, key] : keys) {
        if (strong && !MUTANT(partition_reads_past_locks)) {
            // A later holder locked the key while the read waited. The key has not changed since,
            // so a read of this key alone comes before that transaction. But a WATCH of a missing
            // key goes by stamps, and the transaction's may be below that of the read.
            const auto holder = replicas_.writer_of(id, *replicas_.last_led(id), record, name);
            if (holder && (keys.size() > 1 || key.is_gone() || key.header.expires_ms ||
                           !progress.waits.has_met_another(*holder))) {
                return Attempt{AwaitLock{name, evaluation.has_listed() ? AttemptId{} : *holder}};
            }
        } else if (const Intent* const intent = record.transactions.intent_on(name);
                   intent != nullptr && intent->at <= until) {
            // If the home regains its permission, this intent must not pass for a later holder.
            progress.waits = {};
            return Attempt{AwaitLock{name}};
        }
    }
    return std::nullopt;
}

// Only the leader answers a strong read, because only it knows the locks. It reports a key as
// expired only if every later leader will agree.
Result<Attempt> Reads::try_read(GroupId id, const LocalReplica& here, const Request& request,
                                bool strong, Progress& progress) {
    TRY(check_route(here.machine.now().state, request));
    TRY(check_reign(here.machine.now().reigns, request.epoch));
    if (strong) {
        TRY(standbys_.check_permission(id, here));
    }
    const Result<Leading*> leading = replicas_.lead(id, here);
    if (leading) {
        ++(*leading)->requests;
    } else {
        TRY(strong ? std::unexpected(leading.error()) : check_non_leader_read(here));
    }
    if (misses_epoch(here.machine.now().state, request.context, request.epoch, strong)) {
        return base::fail(Errc::kRedirect, "this region has not learned of the failover yet");
    }
    TRY(check_branch(id, here, request.context, strong));
    Reply reply{.age_us = age_us_of(id, here, request.context, strong)};
    // Every write stamped up to this is applied here. A non-leader may know a later stamp up to
    // which nothing was written. (Only at the home, where the writes are made.)
    reply.at = here.machine.now().seen.newest();
    const GroupState& state = here.machine.now().state;
    if (!leading && state.is_home() && !state.sealed) {
        reply.at = MUTANT(partition_claims_to_be_recent) ? time::Hlc::at(clock_.stamping_wall())
                                                         : std::max(reply.at, host_.closed(id));
    }
    const time::Hlc now =
        leading ? replicas_.expiry_time(**leading) : time::Hlc::at(clock_.stamping_wall());
    if (!leading && !request.watched.empty()) {
        return std::unexpected(leading.error());  // Only a leader knows of keys that are gone.
    }
    const std::uint64_t misses = store_.tier().counts().misses;
    const LastWrites none;
    Evaluation evaluation(store_, state, nullptr);
    evaluation.allow_listing(here.machine.now().counts);
    evaluation.workspace().begin(now);
    evaluation.workspace().set_seed(progress.seed);
    Result<bool> ran = evaluation.open_keys(request);
    if (ran && *ran) {
        ran = evaluation.run(request, leading ? (*leading)->writes.gone() : none, reply);
    }
    if (ran && !*ran) {
        return evaluation.needs();
    }
    if (auto waits = find_lock(id, here, request.context, strong, evaluation, progress)) {
        return *std::move(waits);
    }
    static_cast<void>(TRY(std::move(ran)));
    for (const auto& [name, key] : evaluation.workspace().keys()) {
        reply.transacted = std::max(reply.transacted, here.machine.last_transacted(name));
    }
    CHECK(reply.watched_changed || reply.answers.size() == request.ops.size());
    const time::Hlc gone = evaluation.gone_since();
    if (strong && gone != time::Hlc{} && !MUTANT(partition_expires_beyond_ceiling) &&
        !replicas_.ceiling_covers(id, here, **leading, gone)) {
        return Attempt{AwaitCeiling{gone}};
    }
    if (state.limit.is_set() && leading) {
        replicas_.note_read(**leading, here.machine.now(), evaluation);
    }
    explain_layer(request, world_.node(), store_.tier().counts().misses == misses);
    return standbys_.finish_read(id, here, request, std::move(reply));
}

}  // namespace distkv::partition
