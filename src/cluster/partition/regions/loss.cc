#include "partition/regions/loss.h"

#include "partition/regions/follower.h"
#include "partition/route.h"
#include "partition/write/writes.h"

namespace distkv::partition {

namespace {

std::optional<Fate> remembered_fate(const LostWrite& write, const Record& home) {
    const auto answer = home.remembered.find(write.request);
    if (!answer) {
        return std::nullopt;
    }
    return *answer && !is_failure(**answer) ? Fate::kPresent : Fate::kLost;
}

}  // namespace

Fate fate_of(const LostWrite& write, const Record& home) {
    if (home.reigns.at(write.at).epoch == write.reign || home.retries.has(write.request)) {
        return Fate::kPresent;
    }
    if (write.reign == kForgottenReign && write.request.sequence > 0) {
        return remembered_fate(write, home).value_or(Fate::kUnsure);
    }
    const std::vector<Reign>& reigns = home.reigns.all();
    const auto next = std::ranges::upper_bound(reigns, write.reign, {}, &Reign::epoch);
    if (write.request.sequence == 0 || next == reigns.end()) {
        return Fate::kUnsure;
    }
    // A second failover may bring back writes that the first one lost. The write in question may be
    // a repair of one of those, or a retry.
    const bool revived = next->inherited > write.cutoff;
    if (revived && write.request.incarnation == kRepairIncarnation) {
        return Fate::kUnsure;
    }
    if (const auto fate = remembered_fate(write, home)) {
        return *fate;
    }
    const Hlc revived_until = next->inherited.ahead_by(time::SkewLimits{}.refusal);
    if (revived && Hlc{write.request.sequence} <= revived_until) {
        return Fate::kUnsure;
    }
    const auto covers = [&](const Reign& in) { return home.retries.covers(write.request, in); };
    return std::all_of(next, reigns.end(), covers) ? Fate::kLost : Fate::kUnsure;
}

// ---- At the branch. A new leader lists everything again, which changes nothing.

Result<void> Follower::check_listed(Leading& leading, const Record& record, const Reigns& home) {
    // No failover has ended a reign that is later than the home's, so the directory has forgotten
    // it.
    const Loss loss{.tip = record.tip(),
                    .cutoff = record.reigns.cutoff(record.seen.newest(), home),
                    .is_forgotten = record.tip().reign > home.last().epoch};
    // A copy may have shown forgotten writes, which reach further back than the reigns show.
    const std::optional<Loss> known = leading.following.loss_;
    const bool is_covered =
        known && known->is_forgotten && known->tip == loss.tip && known->cutoff <= loss.cutoff;
    return check_listed(leading, is_covered ? *known : loss);
}

Result<void> Follower::check_listed(Leading& leading, const Loss& loss) {
    if (loss.cutoff >= loss.tip.newest || leading.following.listed_ == loss ||
        MUTANT(partition_copies_before_listing)) {
        return {};
    }
    leading.following.loss_ = loss;
    return fail(Errc::kRetry, "this region's copy has not listed its lost writes yet");
}

std::optional<Loss> Follower::unlisted(GroupId id) {
    const Leading* const known = replicas_.last_led(id);
    if (known == nullptr || known->following.loss_ == known->following.listed_) {
        return std::nullopt;
    }
    const Result<Leading*> leading = replicas_.lead_now(id);
    return leading ? (*leading)->following.loss_ : std::nullopt;
}

void Follower::note_listed(GroupId id, const Loss& loss) {
    if (unlisted(id) == loss) {
        replicas_.last_led(id)->following.listed_ = loss;
    }
}

// ---- At the home

// It does not wait for standbys: the only one may be the branch that asks.
Task<Result<std::vector<Fate>>> Writes::judge(GroupId id, std::vector<LostWrite> writes) {
    const LocalReplica replica = CO_TRY(replicas_.here(id));
    Leading& leading = *CO_TRY(replicas_.lead(id, replica));
    const Record& record = replica.machine.now();
    CO_TRY(check_takes_writes(record.state));
    if (leading.proposals.state() || !options_.directory_permits(id, record.state.epoch)) {
        co_return fail(Errc::kRetry, "the home of the partition may be changing");
    }
    std::vector<Fate> fates;
    std::set<model::ProposalId> may_come;
    for (const LostWrite& write : writes) {
        if (leading.writes.index_of(write.request) ||
            (write.reign > record.state.epoch && write.reign != kForgottenReign)) {
            co_return fail(Errc::kRetry, "the home is still applying its log");
        }
        for (const auto& [attempt, intent] : record.transactions.intents()) {
            if (intent.request == write.request) {  // The write may be its finish, once more.
                co_return fail(Errc::kRetry, "the home is still finishing a transaction");
            }
        }
        fates.push_back(fate_of(write, record));
        const auto answer = record.remembered.find(write.request);
        if (write.request.sequence > 0 && answer && !*answer) {
            may_come.insert(write.request);
        }
    }
    CHECK(fates.size() == writes.size());
    if (may_come.empty() || MUTANT(partition_takes_listed_requests)) {
        co_return fates;
    }
    Hlc stamp;
    if (CO_TRY(take_stamps(leading, replica, 1, stamp))) {
        co_return fail(Errc::kRetry, "the clock of the home's leader cannot issue timestamps");
    }
    Entry entry{.header = header_of(leading, record.state, stamp), .what = Changes()};
    const Bytes refusal = encode_answer(fail(Errc::kOrphaned, "the write is listed as an orphan"));
    for (const model::ProposalId& request : may_come) {
        std::get<Changes>(entry.what).outcomes.push_back({.request = request, .answer = refusal});
    }
    const raft::Position at{CO_TRY(append(id, leading, entry, {})), leading.tenure.term};
    for (const model::ProposalId& request : may_come) {
        leading.writes.note_request(at.index, request);
    }
    CO_TRY(co_await host_.outcome(id, at));
    co_return fates;
}

}  // namespace distkv::partition
