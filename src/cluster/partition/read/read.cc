// Reads. They look at the state applied here, once that is recent enough.

#include "commands/evaluate.h"
#include "model/slot.h"
#include "partition/read/reads.h"
#include "partition/replica/evaluation.h"
#include "partition/replica/route.h"
#include "world/deadline.h"

namespace distkv::partition {

using model::Reply;
using model::Request;

namespace {

// Longer than a home needs to hear from a standby anywhere on Earth.
constexpr Duration kStandbyTimeout = std::chrono::milliseconds(500);

// Only the home's leader can run a read in steps. That may be far or cut off, so another replica
// does more at once before it sends the read there.
constexpr std::uint64_t kWorkOfReplicaMax = 6 * commands::kWorkAtOnce;

// GETs beyond these bounds are evaluated as other reads are, so their work is counted.
constexpr std::size_t kGetsAtOnceMax = 256;
constexpr std::size_t kGottenBytesMax = std::size_t{1} << 20;

// Only the leader knows whether a transaction has committed, and what has expired for good.
Result<void> check_needs_no_leader(const Record& record, Evaluation& evaluation) {
    const auto needs_leader = [&](const auto& at) {
        return record.transactions.intent_on(at.first) != nullptr ||
               at.second.header.depends_on_time() || model::is_hidden(at.first);
    };
    if (evaluation.has_listed() ||
        std::ranges::any_of(evaluation.workspace().keys(), needs_leader)) {
        return fail(Errc::kRedirect,
                    "only the leader can read a key that expires or is in a transaction");
    }
    return {};
}

// Adds a step to the explanation, if the client asked for one.
void explain_layer(const Request& request, NodeId node, bool was_in_memory) {
    if (request.context.explanation != nullptr) {
        request.context.explanation->add({.kind = was_in_memory ? model::StepKind::kFoundInMemory
                                                                : model::StepKind::kFoundInStore,
                                          .node = node});
    }
}

}  // namespace

void Reads::count(const Basis& basis) {
    ++(basis.leading != nullptr ? basis.leading->requests : counts_.by_followers);
    counts_.snapshots += basis.need.is_snapshot ? 1 : 0;
}

// Whether a key may be shown without a wait. It may not if the standbys lack its last write, if a
// transaction is writing it, or if one has written it that the session has not seen. read() handles
// those cases.
bool Reads::may_show_now(const LocalReplica& here, const Basis& basis, Hlc seen, ByteView key) {
    const Record& record = here.machine.now();
    const bool is_held_back = StandbyGate::holds_reads_back(record.state, basis.need) &&
                              here.machine.last_written(key) > basis.fresh.acknowledged;
    const bool is_locked = basis.leading != nullptr && !basis.leading->locks.empty() &&
                           basis.leading->locks.writer_of(key) != nullptr &&
                           !MUTANT(partition_reads_past_locks);
    return !is_held_back && !is_locked && record.transactions.intent_on(key) == nullptr &&
           here.machine.last_transacted(key) <= seen;
}

// Serves what the buffer pool does not have as a plain value: a missing key, a counter, a string
// with a lifetime, or a key that must be loaded. An expired key needs a ceiling, so it is left to
// read().
std::optional<model::ValueView> Reads::load_string(const LocalReplica& here, const Basis& basis,
                                                   SlotId slot, ByteView key) {
    const GroupState& state = here.machine.now().state;
    if (basis.need.is_snapshot || state.rules().merges || state.prefixes.is_set() ||
        key.size() > base::limits::kKeyBytesMax) {
        return std::nullopt;
    }
    const auto load = store_.load({state.space(), slot, Bytes(key)});
    if (!load || !load->state) {
        return std::nullopt;
    }
    const commands::KeyView view = commands::look_at(*load->state, {});
    if ((view.exists() && view.type != crdt::Type::kString) ||
        (view.header.depends_on_time() &&
         view.header.expired(basis.leading != nullptr ? replicas_.expiry_time(*basis.leading)
                                                      : Hlc::at(clock_.stamping_wall())))) {
        return std::nullopt;
    }
    if (!view.exists()) {
        return model::ValueView{.version = {.hlc = here.machine.last_written(key)},
                                .is_missing = true};
    }
    loaded_ = *view.text();
    return model::ValueView{loaded_, view.version()};
}

// Returns the string if it can be shown without a wait. It is valid until the next call.
std::optional<model::ValueView> Reads::string_now(const LocalReplica& here, const Basis& basis,
                                                  Hlc seen, SlotId slot, ByteView key) {
    const Record& record = here.machine.now();
    auto value = store_.pool().find_lone_value({record.state.space(), slot, key},
                                               storage::BufferPool::Which::kApplied);
    value = value ? value : load_string(here, basis, slot, key);
    if (!value || (basis.need.is_snapshot
                       ? std::max(value->version.hlc, basis.need.safe_min) > basis.fresh.safe
                       : !may_show_now(here, basis, seen, key))) {
        return std::nullopt;
    }
    if (basis.leading != nullptr && record.state.limit.is_set() && !value->is_missing) {
        replicas_.note_read(*basis.leading, record, key);
    }
    return value;
}

std::optional<model::ValueView> Reads::get_now(GroupId id, std::uint64_t policy_version,
                                               std::uint64_t epoch, const model::Context& context,
                                               SlotId slot, ByteView key) {
    const Result<LocalReplica> replica = replicas_.here(id);
    if (!replica || context.as_of) {
        return std::nullopt;
    }
    const Record& record = replica->machine.now();
    const GroupState& state = record.state;
    if (!check_route(state, context.keyspace, policy_version) || !state.holds(slot)) {
        return std::nullopt;
    }
    Basis basis{consistency::need_of(context)};
    if (!basis.need.needs_home()) {
        basis.way = admission_.way_for(id, *replica, basis.need);
    } else if (!standbys_.check_permission(id, *replica)) {
        return std::nullopt;
    }
    if ((basis.way == Way::kLease && !host_.lease_index(id) &&
         !MUTANT(partition_gets_without_lease)) ||
        !admission_.admit(id, *replica, epoch, basis) ||
        !admission_.admit_as_peer(record, basis, context)) {
        return std::nullopt;
    }
    if (CommitWait::holds_back(state, basis.need) &&
        replica->machine.last_written(key) > replicas_.commit_wait().passed()) {
        return std::nullopt;
    }
    const auto value = string_now(*replica, basis, context.seen, slot, key);
    if (value && basis.leading != nullptr) {
        basis.leading->traffic.note(state.slots, slot);
    }
    if (value) {
        count(basis);
    }
    return value;
}

// A request of nothing but GETs needs no workspace either, which would cost it three times as much.
// Returns whether `reply` has all their answers. If not, it is unchanged.
bool Reads::get_all_now(const LocalReplica& here, const Request& request, const Basis& basis,
                        Reply& reply) {
    const auto is_get = [](const model::Op& op) {
        return std::holds_alternative<model::Get>(op.action) && !model::is_hidden(op.key);
    };
    if (basis.way == Way::kMajority || !request.watched.empty() || request.replay ||
        request.ops.size() > kGetsAtOnceMax || !std::ranges::all_of(request.ops, is_get)) {
        return false;
    }
    std::vector<model::OpReply> answers;
    Hlc transacted;
    std::size_t bytes = 0;
    for (const model::Op& op : request.ops) {
        const SlotId slot = model::slot_of(op.key);
        const auto value = here.machine.now().state.holds(slot) && bytes < kGottenBytesMax
                               ? string_now(here, basis, request.context.seen, slot, op.key)
                               : std::nullopt;
        if (!value) {
            return false;
        }
        bytes += value->bytes.size();
        transacted = std::max(transacted, here.machine.last_transacted(op.key));
        value->is_missing ? answers.emplace_back()
                          : answers.emplace_back(model::MaybeBytes(value->bytes), value->version);
    }
    reply.answers = std::move(answers);
    reply.transacted = transacted;
    return true;
}

std::optional<Result<Reply>> Reads::read_now(GroupId id, const Request& request) {
    const Result<LocalReplica> replica = replicas_.here(id);
    if (!replica || request.context.as_of) {
        return std::nullopt;
    }
    const Way way = admission_.way_for(id, *replica, consistency::need_of(request.context));
    if (way != Way::kFreshness && !host_.lease_index(id)) {
        return std::nullopt;
    }
    Progress progress{next_seed_};
    Result<TryResult> tried = try_read(id, *replica, request, way, progress);
    if (!tried) {
        return std::unexpected(std::move(tried).error());
    }
    if (auto* answered = std::get_if<Answered>(&tried->result)) {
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
    const consistency::Need need = consistency::need_of(request.context);
    Progress progress{next_seed_++};
    for (Tries tries(replicas_, id);;) {
        const Way way = admission_.way_for(id, CO_TRY(replicas_.here(id)), need);
        CO_TRY(co_await admission_.prepare(id, request.context, way));
        TryResult tried = CO_TRY(try_read(id, CO_TRY(replicas_.here(id)), request, way, progress));
        if (progress.waits.needs_driver(tried)) {
            CO_TRY(check_takes_writes(store_.find(id)->now().state));
            static_cast<void>(CO_TRY(replicas_.lead_now(id)));
            if (need.is_snapshot) {
                co_return co_await snapshot_at_home(id, request);
            }
            const LocalReplicas::Drive how{tried.is_large(),
                                           !progress.waits.lists_keys() && !request.replay};
            if (auto reply = CO_TRY(co_await replicas_.drive(id, request, how))) {
                co_return *std::move(reply);
            }
            progress.waits.note_listing();
            tried = {Yield{}};
        }
        if (auto* answered = std::get_if<Answered>(&tried.result)) {
            co_return std::move(answered->reply);
        }
        if (auto* held = std::get_if<HeldBack>(&tried.result)) {
            const GroupState& state = store_.find(id)->now().state;
            const bool for_time = CommitWait::holds_back(state, need);
            if (StandbyGate::holds_reads_back(state, need) && !need.is_snapshot) {
                const MonoTime waited_from = world_.mono_now();
                CO_TRY(co_await await_held_back(id, held->reply.at, way));
                replicas_.explain(id, request.context, waited_from,
                                  {.kind = model::StepKind::kAwaitedStandby, .at = held->reply.at});
            }
            if (for_time) {
                CO_TRY(co_await replicas_.await_true_time(id, request.context, held->reply.at));
            }
            co_return std::move(held->reply);
        }
        CO_TRY(co_await tries.wait(tried, request.context));
    }
}

Task<Result<void>> Reads::await_held_back(GroupId id, Hlc at, Way way) {
    const Duration timeout = way == Way::kLease ? kStandbyPermission : kStandbyTimeout;
    if (!co_await world::with_deadline(world_.scheduler(), world_.mono_now() + timeout,
                                       standbys_.await_standbys(id, at))) {
        co_return fail(Errc::kRedirect,
                       "the standby region has not acknowledged the last write to the key");
    }
    co_return Result<void>();
}

// A strong read waits for every writer of its keys. A weaker one waits only for the intents that it
// found at first, or that its session has seen: later ones may follow each other without a gap.
std::optional<TryResult> Reads::find_lock(GroupId id, const LocalReplica& here, const Basis& basis,
                                          Evaluation& evaluation, Progress& progress) {
    const Record& record = here.machine.now();
    const auto& keys = evaluation.workspace().keys();
    progress.began_at = progress.began_at.value_or(record.seen.newest());
    const Hlc until = basis.intents_until(*progress.began_at);
    CHECK(basis.way != Way::kLease || basis.leading != nullptr, "only the leader knows the locks");
    for (const auto& [name, key] : keys) {
        if (basis.way == Way::kLease && !MUTANT(partition_reads_past_locks)) {
            // A later holder locked the key while the read waited. The key has not changed since,
            // so a read of this key alone comes before that transaction. But a WATCH of a missing
            // key goes by stamps, and the transaction's may be below that of the read.
            const auto holder = replicas_.writer_of(id, *basis.leading, record, name);
            if (holder && (keys.size() > 1 || key.is_gone() || key.header.depends_on_time() ||
                           !progress.waits.has_met_another(*holder))) {
                return TryResult{AwaitLock{name, evaluation.has_listed() ? AttemptId{} : *holder}};
            }
        } else if (const Intent* const intent = record.transactions.intent_on(name);
                   intent != nullptr && intent->at <= until) {
            // If the home regains its permission, this intent must not pass for a later holder.
            progress.waits = {};
            return TryResult{AwaitLock{name}};
        }
    }
    return std::nullopt;
}

Result<TryResult> Reads::try_read(GroupId id, const LocalReplica& here, const Request& request,
                                  Way way, Progress& progress) {
    TRY(check_route(here.machine.now().state, request));
    if (way == Way::kLease) {
        TRY(standbys_.check_permission(id, here));
    }
    Basis basis{consistency::need_of(request.context), way};
    TRY(admission_.admit(id, here, request.epoch, basis));
    TRY(admission_.admit_as_peer(here.machine.now(), basis, request.context));
    if (!request.watched.empty() && (basis.leading == nullptr || basis.need.is_snapshot)) {
        return fail(Errc::kRedirect, "only the leader knows whether a key has changed");
    }
    Result<TryResult> tried = basis.need.is_snapshot
                                  ? try_snapshot(id, here, request, basis, progress.seed)
                                  : try_present(id, here, request, basis, progress);
    if (basis.leading != nullptr) {
        basis.leading->traffic.note(here.machine.now().state.slots, request);
    }
    if (basis.leading != nullptr || (tried && std::holds_alternative<Answered>(tried->result))) {
        count(basis);
    }
    return tried;
}

Result<TryResult> Reads::try_present(GroupId id, const LocalReplica& here, const Request& request,
                                     const Basis& basis, Progress& progress) {
    const Record& record = here.machine.now();
    const GroupState& state = record.state;
    Leading* const leading = basis.leading;
    // Every write stamped up to `at` is applied here. A non-leader may know a later stamp up to
    // which nothing was written. (Only at the home, where the writes are made.)
    Reply reply{.at = record.seen.newest(), .age_us = admission_.age_us_of(id, here, basis)};
    if (leading == nullptr && basis.need.takes_anything() && state.is_home() && !state.sealed) {
        reply.at = MUTANT(partition_claims_to_be_recent) ? Hlc::at(clock_.stamping_wall())
                                                         : std::max(reply.at, host_.closed(id));
    }
    const std::uint64_t misses = store_.pool().counts().misses;
    if (!get_all_now(here, request, basis, reply)) {
        if (auto instead = TRY(evaluate_present(id, here, request, basis, progress, reply))) {
            return *std::move(instead);
        }
    }
    if (request.context.wants_vector) {
        reply.vector = record.vector();
    }
    explain_layer(request, world_.node(), store_.pool().counts().misses == misses);
    return standbys_.finish_read(here, request, basis.fresh.acknowledged, std::move(reply));
}

// Adds the answers to `reply`, or returns another outcome of the try. Only the leader answers a
// strong read, because only it knows the locks. It reports a key as expired only if every later
// leader will agree.
Result<std::optional<TryResult>> Reads::evaluate_present(GroupId id, const LocalReplica& here,
                                                         const Request& request, const Basis& basis,
                                                         Progress& progress, Reply& reply) {
    const Record& record = here.machine.now();
    const GroupState& state = record.state;
    Leading* const leading = basis.leading;
    const Hlc now =
        leading != nullptr ? replicas_.expiry_time(*leading) : Hlc::at(clock_.stamping_wall());
    const LastWrites none;
    Evaluation evaluation(store_, state);
    evaluation.workspace().set_feature_level(options_.feature_level());
    evaluation.allow_listing(record.counts);
    if (const std::uint64_t work = replicas_.work_at_once(state, request, progress.waits);
        work != UINT64_MAX && !basis.need.takes_anything()) {
        evaluation.limit_work(basis.way == Way::kLease ? work : kWorkOfReplicaMax);
    }
    const bool counts_uses = state.limit.is_set() && leading != nullptr;
    if (counts_uses) {
        evaluation.show_uses(leading->cache.uses);
    }
    evaluation.workspace().begin(now);
    Result<bool> ran = evaluation.open_keys(request);
    if (ran && *ran) {
        ran = evaluation.run(request, progress.seed,
                             leading != nullptr ? leading->writes.gone() : none, reply);
    }
    if (ran && !*ran) {
        const auto first = evaluation.before_large(request, reply);
        return first ? TRY(try_present(id, here, *first, basis, progress)) : evaluation.needs();
    }
    if (basis.way == Way::kMajority) {
        TRY(check_needs_no_leader(record, evaluation));
    }
    if (auto waits = find_lock(id, here, basis, evaluation, progress)) {
        return *std::move(waits);
    }
    static_cast<void>(TRY(std::move(ran)));
    for (const auto& [name, key] : evaluation.workspace().keys()) {
        reply.transacted = std::max(reply.transacted, here.machine.last_transacted(name));
        if (basis.way != Way::kLease && basis.need.age_max == consistency::kAnyAge &&
            record.transactions.intent_on(name) != nullptr) {
            // That transaction may be acknowledged. At the home, the leader nearby knows.
            if (state.is_home() && leading == nullptr && !basis.need.takes_anything()) {
                return fail(Errc::kRedirect, "the key is in a transaction");
            }
            reply.age_us.reset();
        }
    }
    CHECK(model::fits(reply, request));
    const Hlc gone = evaluation.gone_since();
    if (basis.way == Way::kLease && gone != Hlc{} && !MUTANT(partition_expires_beyond_ceiling) &&
        !replicas_.ceiling_covers(id, here, *leading, gone)) {
        return TryResult{AwaitCeiling{gone}};
    }
    if (counts_uses && !evaluation.has_shown_uses()) {
        replicas_.note_read(*leading, record, evaluation);
    }
    return std::nullopt;
}

}  // namespace distkv::partition
