// Whether this replica may answer a read: the class Admission of reads.h.

#include "partition/read/reads.h"
#include "partition/replica/route.h"
#include "world/deadline.h"

namespace distkv::partition {

using consistency::Answerer;
using consistency::Need;
using consistency::Verdict;

namespace {

// A replica that answers without the leader may lag, but must show a state that once existed. A
// learner has never had everything, and after a crash there may be parts of later states.
bool has_real_state(const LocalReplica& here) {
    return (here.group.core.membership().is_voter(here.group.replica) && here.machine.is_exact()) ||
           MUTANT(partition_answers_too_early);
}

// A replica that has not joined the new home after a failover may hold writes that are lost. The
// session has been told of that loss, and would not be told again when they vanish.
Result<void> check_knows_failover(const Record& record, std::uint64_t epoch) {
    if (record.state.epoch < epoch) {
        return fail(Errc::kRedirect, "this region has not learned of the failover yet");
    }
    if (!record.state.is_home() && record.followed.source != record.state.follows) {
        return fail(Errc::kRedirect, "this region does not follow its new home yet");
    }
    return {};
}

}  // namespace

Admission::Way Admission::way_for(GroupId id, const LocalReplica& here, const Need& need) {
    if (need.needs_home()) {
        const bool asks_others = need.who == Answerer::kHomeMajority && !here.group.is_leader();
        return asks_others ? Way::kMajority : Way::kLease;
    }
    const bool is_current = !need.takes_anything() && here.machine.now().state.is_home() &&
                            here.group.is_leader() && standbys_.check_permission(id, here);
    return is_current ? Way::kLease : Way::kFreshness;
}

Task<Result<void>> Admission::prepare(GroupId id, const model::Context& context, Way way) {
    const MonoTime began = world_.mono_now();
    const Need need = consistency::need_of(context);
    if (way == Way::kLease || need.counts_versions()) {
        static_cast<void>(CO_TRY(co_await host_.read(id, multiraft::ReadKind::kLease)));
        replicas_.explain(id, context, began, {.kind = model::StepKind::kConfirmedLeader});
    } else if (way == Way::kMajority && !MUTANT(partition_asks_no_majority)) {
        CO_TRY(standbys_.check_without_leader(id, CO_TRY(replicas_.here(id))));
        static_cast<void>(CO_TRY(co_await host_.read(id, multiraft::ReadKind::kQuorum)));
        replicas_.explain(id, context, began, {.kind = model::StepKind::kAskedMajority});
    } else if (need.keeps_session) {
        for (auto due = began + patience(id, need); world_.mono_now() < due;
             due = began + patience(id, need)) {
            static_cast<void>(co_await world::with_deadline(world_.scheduler(), due,
                                                            woken_by(follower_.followed())));
        }
        replicas_.explain(id, context, began, {.kind = model::StepKind::kCaughtUp});
    }
    co_return Result<void>();
}

// Only the leader of a following branch waits. For any other replica, that leader is close by.
Duration Admission::patience(GroupId id, const Need& need) {
    const Result<LocalReplica> here = replicas_.here(id);
    if (!here || here->machine.now().state.is_home() || !here->group.is_leader()) {
        return {};
    }
    const Result<Leading*> leading = replicas_.lead(id, *here);
    if (!leading) {
        return {};
    }
    const consistency::Freshness fresh = recency_.of_leader(id, *here, **leading, false);
    return patience_for(judge(need, fresh), fresh);
}

Result<void> Admission::admit(GroupId id, const LocalReplica& here, std::uint64_t epoch,
                              Basis& basis) {
    const Record& record = here.machine.now();
    TRY(check_reign(record.reigns, epoch));
    if (basis.way == Way::kLease) {
        basis.leading = TRY(replicas_.lead(id, here));
    } else if (here.group.is_leader()) {
        basis.leading = replicas_.lead(id, here).value_or(nullptr);
    }
    if (basis.leading == nullptr && !has_real_state(here)) {
        return fail(Errc::kRedirect, "this replica has not caught up yet");
    }
    if (!record.is_whole()) {
        return fail(Errc::kRedirect, "this region has not finished its initial sync");
    }
    if (basis.way == Way::kFreshness) {
        return basis.need.takes_anything() ? Result<void>() : admit_fresh(id, here, epoch, basis);
    }
    if (basis.way == Way::kMajority) {
        return standbys_.check_without_leader(id, here);
    }
    if (basis.need.is_snapshot) {
        basis.fresh = recency_.of_leader(id, here, *basis.leading, host_.is_current(id));
    } else if (record.state.has_standbys) {
        basis.fresh.acknowledged = StandbyGate::acknowledged(*basis.leading, record);
    }
    return {};
}

Result<void> Admission::admit_as_peer(const Record& record, const Basis& basis,
                                      const model::Context& context) {
    if (!record.state.rules().has_peers) {
        return {};
    }
    return check_serves(record, basis.leading != nullptr ? &basis.leading->active : nullptr,
                        context, world_.mono_now());
}

// A home without permission counts as a following branch of unknown age.
Result<void> Admission::admit_fresh(GroupId id, const LocalReplica& here, std::uint64_t epoch,
                                    Basis& basis) {
    const Record& record = here.machine.now();
    if (basis.need.keeps_session) {
        TRY(check_knows_failover(record, epoch));
    }
    if (basis.leading != nullptr) {
        basis.fresh = recency_.of_leader(id, here, *basis.leading, false);
        // The home goes by the receipts of the branch's leader, and another node may lead by now.
        if (basis.need.counts_versions() && host_.lease_index(id)) {
            basis.fresh.versions = basis.leading->following.versions_behind(world_.mono_now());
        }
    } else if (const auto polled = recency_.of_follower(id, here)) {
        basis.fresh = *polled;
    } else if (record.state.has_standbys) {
        return fail(Errc::kRedirect, "this replica has not heard from its leader lately");
    } else {
        basis.fresh.closed = record.seen.newest();  // Stamps ascend along the log.
    }
    const Verdict verdict = judge(basis.need, basis.fresh);
    return verdict == Verdict::kAnswer ? Result<void>()
                                       : std::unexpected(refusal_for(verdict, basis.fresh));
}

std::optional<std::uint64_t> Admission::age_us_of(GroupId id, const LocalReplica& here,
                                                  const Basis& basis) {
    Duration age = basis.fresh.age;
    if (here.machine.now().state.rules().has_peers) {
        age = (host_.lease_index(id) ? replicas_.age_of(id) : std::nullopt)
                  .value_or(consistency::kAnyAge);
    } else if (basis.need.is_snapshot) {
        age = basis.fresh.safe_age;
    } else if (basis.way == Way::kLease) {
        age = basis.need.who == Answerer::kHomeLeader ? age : Duration::zero();
    } else if (basis.need.takes_anything() && basis.leading != nullptr) {
        const bool is_current = here.machine.now().state.is_home() && host_.is_current(id) &&
                                standbys_.check_permission(id, here);
        age = is_current ? Duration::zero() : basis.leading->freshness(world_.mono_now()).age;
    }
    if (age == consistency::kAnyAge) {
        return std::nullopt;
    }
    return static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::microseconds>(age).count());
}

}  // namespace distkv::partition
