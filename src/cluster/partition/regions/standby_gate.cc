#include "partition/regions/standby_gate.h"

#include "partition/replica/route.h"
#include "world/deadline.h"

namespace distkv::partition {

using model::Reply;
using model::Request;
using model::WriteLevel;

// An answer's place among those that wait for standbys.
class StandbyGate::Waiting {
public:
    Waiting(StandbyGate& owner, GroupId group, Hlc stamp)
        : owner_(owner),
          woken_(owner.world_.scheduler()),
          place_(owner.waiting_.emplace(std::pair(group, stamp), &woken_)) {}
    ~Waiting() { owner_.waiting_.erase(place_); }
    Waiting(const Waiting&) = delete;
    Waiting& operator=(const Waiting&) = delete;

    world::Signal& woken() { return woken_; }

private:
    StandbyGate& owner_;
    world::Signal woken_;
    decltype(StandbyGate::waiting_)::iterator place_;
};

void StandbyGate::wake_answers(GroupId id, Hlc until) {
    const auto end = waiting_.upper_bound({id, until});
    for (auto each = waiting_.lower_bound({id, Hlc{}}); each != end; ++each) {
        each->second->wake_all();
    }
}

// ---- Permission

Result<void> StandbyGate::check_still_home(GroupId id, const GroupState& state) {
    if (!options_.directory_permits(id, state.epoch)) {
        return fail(Errc::kRetry,
                    "the metadata group has not confirmed this home lately; another region "
                    "may have taken over");
    }
    if (const History history = history_of_(id); history != History::kAgreed) {
        return fail(Errc::kRetry,
                    history == History::kComparing
                        ? "the home has just started, and is comparing its log with other regions"
                        : "the home runs on an older copy of its disk, and is being replaced");
    }
    return {};
}

Result<void> StandbyGate::check_permission(GroupId id, const LocalReplica& here) {
    const GroupState& state = here.machine.now().state;
    TRY(check_takes_writes(state));
    if (!state.has_branches || MUTANT(partition_needs_no_permission)) {
        return {};
    }
    const Leading& leading = *TRY(replicas_.lead(id, here));
    TRY(check_still_home(id, state));
    for (const GroupId standby : state.standbys) {
        const auto receipt = leading.acknowledgements.receipts_.find(standby);
        if (receipt == leading.acknowledgements.receipts_.end() ||
            world_.mono_now() >= receipt->second.permits_until) {
            return fail(
                Errc::kRetry,
                std::string("the standby region does not answer; it may have taken over") +
                    (state.needs_standby ? "; acknowledge=semi-sync would go on without it" : ""));
        }
    }
    return {};
}

// A home that is cut off keeps its majority. Only its leader gets the receipts of a standby, which
// may take over long before the directory's permission ends.
Result<void> StandbyGate::check_without_leader(GroupId id, const LocalReplica& here) {
    const GroupState& state = here.machine.now().state;
    TRY(check_takes_writes(state));
    if (state.has_standbys || !state.standbys.empty()) {
        return fail(Errc::kRedirect, "only the leader knows what the standby region has");
    }
    return state.has_branches ? check_still_home(id, state) : Result<void>();
}

bool StandbyGate::has_permission(GroupId id) {
    const Result<LocalReplica> replica = replicas_.here(id);
    return replica && check_permission(id, *replica);
}

// ---- What the standbys have

Hlc StandbyGate::held_by_standbys(const Leading& leading, const Record& record, GroupId but) {
    CHECK(leading.tenure.epoch == record.state.epoch, "a receipt counts only in its epoch");
    Hlc held = record.seen.newest();
    for (const GroupId standby : record.state.standbys) {
        const auto receipt = leading.acknowledgements.receipts_.find(standby);
        if (standby != but) {
            held = std::min(held, receipt == leading.acknowledgements.receipts_.end()
                                      ? Hlc{}
                                      : receipt->second.newest);
        }
    }
    return std::max(held, leading.acknowledgements.until_);
}

// What was acknowledged stays so when the standbys change. That is safe because a new standby
// counts for a failover only once it has taken the entry that names it, and so all earlier ones.
Hlc StandbyGate::acknowledged(Leading& leading, const Record& record) {
    if (record.state.is_home()) {
        leading.acknowledgements.until_ = held_by_standbys(leading, record);
    }
    return leading.acknowledgements.until_;
}

// Returns the stamp up to which writes are acknowledged, and also in at least one other region.
Hlc StandbyGate::held_elsewhere(Leading& leading, const Record& record) {
    CHECK(record.state.is_home());
    Hlc foremost;
    for (const auto& [follower, receipt] : leading.acknowledgements.receipts_) {
        foremost = std::max(foremost, receipt.newest);
    }
    return std::min(foremost, acknowledged(leading, record));
}

void StandbyGate::take_receipt(GroupId id, const Receipt& receipt) {
    const Result<Leading*> leading = replicas_.lead_now(id);
    if (!leading || (*leading)->tenure.epoch != receipt.epoch) {
        return;
    }
    Receipt& best =
        (*leading)->acknowledgements.receipts_.try_emplace(receipt.follower, receipt).first->second;
    CHECK(best.epoch == receipt.epoch, "a receipt counts only in its epoch");
    CHECK(best.follower != id, "a home is not its own standby");
    best.newest = std::max(best.newest, receipt.newest);
    best.permits_until = std::max(best.permits_until, receipt.permits_until);
    (*leading)->backlog.take_receipt(receipt.follower, receipt.newest);
    wake_answers(id, held_elsewhere(**leading, store_.find(id)->now()));
}

void StandbyGate::take_acknowledged(GroupId id, Leading& leading, Hlc until) {
    const Record& record = store_.find(id)->now();
    CHECK(!record.state.is_home(), "a home learns it from receipts only");
    Hlc& known = leading.acknowledgements.until_;
    known = std::max(known, std::min(until, record.seen.newest()));
    wake_answers(id, known);
}

std::optional<Hlc> StandbyGate::acknowledged_for(GroupId id, GroupId follower) {
    const Result<Leading*> leading = replicas_.lead_now(id);
    if (!leading || !options_.directory_permits(id, (*leading)->tenure.epoch)) {
        return std::nullopt;
    }
    CHECK(store_.find(id)->now().state.is_home());
    return held_by_standbys(**leading, store_.find(id)->now(), follower);
}

// ---- Bounds by versions

std::uint64_t StandbyGate::promise(GroupId id, GroupId follower, MonoTime heard_at) {
    const Record& record = store_.find(id)->now();
    Leading* const leading =
        record.state.versions_behind > 0 ? replicas_.lead_now(id).value_or(nullptr) : nullptr;
    const bool promises = leading != nullptr && !leading->proposals.state() &&
                          leading->backlog.promise(follower, record.seen.newest(), heard_at);
    CHECK(!promises || record.state.is_home(), "only the home can hold writes back");
    return promises ? record.state.versions_behind : 0;
}

// A step of a transaction has no answers, and may stand for any number of writes.
Task<Result<void>> StandbyGate::keep_promises(GroupId id, const Reply& reply) {
    const bool is_counted = !reply.answers.empty() && reply.transacted == Hlc{};
    const consistency::Backlog::Write write{reply.at,
                                            is_counted ? reply.answers.size() : UINT64_MAX};
    Waiting waiting(*this, id, {});
    for (bool is_first = true;; is_first = false) {
        Leading& leading = *CO_TRY(replicas_.lead_now(id));
        const auto again = leading.backlog.acknowledge(
            write, store_.find(id)->now().state.versions_behind, world_.mono_now());
        if (!again) {
            co_return Result<void>();
        }
        throttled_ += is_first ? 1 : 0;
        static_cast<void>(
            co_await world::with_deadline(world_.scheduler(), *again, woken_by(waiting.woken())));
    }
}

// ---- Answers

bool StandbyGate::holds_reads_back(const GroupState& state, const consistency::Need& need) {
    return state.has_standbys && !need.takes_anything() && !MUTANT(partition_shows_unacknowledged);
}

// Ends a read. It is held back only if a key that it may have read has an unacknowledged write,
// or one that is still in its commit-wait.
TryResult StandbyGate::finish_read(const LocalReplica& here, const Request& request,
                                   Hlc acknowledged, Reply reply) {
    const Record& record = here.machine.now();
    const consistency::Need need = consistency::need_of(request.context);
    const bool for_standbys = holds_reads_back(record.state, need);
    const bool for_time = CommitWait::holds_back(record.state, need);
    if (!for_standbys && !for_time) {
        return TryResult{Answered{std::move(reply)}};
    }
    Hlc safe = for_time ? replicas_.commit_wait().passed() : time::kHlcMax;
    if (for_standbys) {
        safe = std::min(safe, acknowledged);
    }
    if (safe < reply.at && std::ranges::none_of(request.ops, model::is_wide)) {
        reply.at = safe;
        for (const model::Op& op : request.ops) {
            reply.at = std::max(reply.at, here.machine.last_written(op.key));
        }
        for (const model::Watched& watched : request.watched) {
            reply.at = std::max(reply.at, here.machine.last_written(watched.key));
        }
    }
    reply.transacted = std::min(reply.transacted, reply.at);
    return reply.at <= safe ? TryResult{Answered{std::move(reply)}}
                            : TryResult{HeldBack{std::move(reply)}};
}

// Waits until the standbys have what is applied here up to that stamp. Fails if another home or a
// copy comes first: the same stamp may stand for other writes then.
Task<Result<void>> StandbyGate::await_standbys(GroupId id, Hlc stamp, WriteLevel level) {
    const Record* record = &CO_TRY(replicas_.here(id)).machine.now();
    if (record->state.is_home() && record->state.standbys.empty() && level != WriteLevel::kStrong) {
        co_return Result<void>();
    }
    const auto history = std::pair(record->state.epoch, record->tip().reign);
    stamp = std::min(stamp, record->seen.newest());
    for (Waiting waiting(*this, id, stamp);; co_await waiting.woken().wait()) {
        Leading& leading = *CO_TRY(replicas_.lead_now(id));
        record = &store_.find(id)->now();
        if (history != std::pair(record->state.epoch, record->tip().reign)) {
            co_return fail(Errc::kRedirect, "the home of the partition has changed");
        }
        if (stamp <= (level == WriteLevel::kStrong ? held_elsewhere(leading, *record)
                                                   : acknowledged(leading, *record))) {
            co_return Result<void>();
        }
    }
}

// Waits until a write that is applied here may be answered, and notes which regions have it.
Task<Result<void>> StandbyGate::acknowledge(GroupId id, const GroupState& state,
                                            const model::Context& context, Reply& reply) {
    const auto unknown = [](const std::string& why) {
        return fail(Errc::kUnknown, "the write is not acknowledged: " + why);
    };
    CHECK(state.has_branches);
    CHECK(state.is_home(), "a branch that follows acknowledges no write");
    const std::uint64_t epoch = state.epoch;
    const bool has_promises = state.versions_behind > 0;
    const WriteLevel level = context.write_level;
    // A retry may have found the answer of a transaction, which waits at every level.
    const bool is_protected = level == WriteLevel::kKeyspace || reply.transacted != Hlc{};
    const bool waits = level == WriteLevel::kStrong || (is_protected && !state.standbys.empty());
    const MonoTime began = context.explanation != nullptr ? world_.mono_now() : MonoTime{};
    if (waits && !MUTANT(partition_acknowledges_alone)) {
        if (const Result<void> held = co_await await_standbys(id, reply.at, level); !held) {
            co_return unknown(held.error().detail);
        }
    }
    if (has_promises) {
        if (const Result<void> kept = co_await keep_promises(id, reply); !kept) {
            co_return unknown(kept.error().detail);
        }
    }
    if (!options_.directory_permits(id, epoch) && !MUTANT(partition_checks_permission_once)) {
        co_return unknown("another region may have taken over");
    }
    // These receipts do not tell who has the other parts of a transaction.
    if (const Leading* const leading = replicas_.last_led(id);
        leading != nullptr && reply.transacted == Hlc{}) {
        for (const auto& [follower, receipt] : leading->acknowledgements.receipts_) {
            reply.replicated_to |=
                receipt.newest >= reply.at ? std::uint64_t{1} << receipt.region.value : 0;
        }
    }
    if (context.explanation != nullptr && (waits || has_promises)) {
        replicas_.explain(id, context, began,
                          {.kind = model::StepKind::kReplicated, .regions = reply.replicated_to});
    }
    co_return Result<void>();
}

}  // namespace distkv::partition
