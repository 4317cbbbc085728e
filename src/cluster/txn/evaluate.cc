// Steps 1 and 2 of an attempt.

#include "commands/coordination/sagas.h"
#include "model/slot.h"
#include "partition/write/gone_keys.h"
#include "partition/write/ticks.h"
#include "time/offset.h"
#include "txn/attempt.h"

namespace distkv::txn {

namespace {

// Each round runs the whole batch again. After this many, those that still miss cells leave it.
constexpr std::uint64_t kTxnBatchRoundsMax = 16;
// A request that needs more is large, and fetches while it runs.
constexpr std::uint64_t kRoundsMax = 64;
constexpr Duration kSlowRun = std::chrono::milliseconds(100);

}  // namespace

Task<void> Attempt::evaluate() {
    WantedKeys known = std::exchange(batch().front()->known, {});
    while (!failure_) {
        const bool is_whole = run_batch();
        WantedKeys missing = fetched_.take_missing();
        if (batch().empty()) {
            fail_here({Errc::kRetry, "all requests have left"});
        } else if (is_whole && missing.empty()) {
            const Result<bool> stays = partition::stays_in_tick(start_.first.hlc, run_->last().hlc);
            if (!stays) {
                replies_.front() = std::unexpected(stays.error());
            }
            if (!replies_.front() || *stays) {
                co_return;
            }
            floor_ = partition::end_of_tick(start_.first.hlc);
        } else if (is_whole) {
            if (owners_.contains(decider_) && options_.silent.empty()) {
                missing.merge(std::exchange(known, {}));
            }
            ++counts_.fetches;
            ++rounds_;
            co_await fetch(std::move(missing));
        }
    }
}

// The entries of all steps are stamped above the commit stamp, so only the driver needs a bound.
Result<void> Attempt::follow_true_time() {
    partition::LocalReplicas& replicas = parts_.partitions.replicas;
    has_commit_wait_ = TRY(replicas.here(group_)).machine.now().state.commit_wait;
    const auto writes = [](const Member* member) { return member->request.writes(); };
    if (has_commit_wait_ && std::ranges::any_of(batch(), writes)) {
        floor_ = std::max(floor_, TRY(replicas.commit_wait().floor()));
    }
    return {};
}

void Attempt::prepare_start() {
    start_.first.hlc = Hlc{std::max(floor_, start_.now).end_of_micro().word + 1};
    start_.notified = parts_.partitions.replicas.options().notified();
    start_.feature_level = parts_.partitions.replicas.options().feature_level();
    const auto here = parts_.partitions.replicas.here(group_);
    start_.has_journal = here && here->machine.now().state.journal_ms > 0;
}

// An only partition lists its keys itself, and serializably. A COMMIT must give the answers that
// its snapshot gave, and that has listed nothing.
bool Attempt::lists_by_pages(const Member& member) const {
    return options_.partitions.size() > 1 && !member.request.replay;
}

// Also finds out whether the request is large.
Result<model::Reply> Attempt::run_member(Member& member) {
    if (member.refusal) {
        model::Reply reply = TRY(run_->add({.ops = {{member.request.ops[0].key, model::Look{}}}}));
        const std::string& why = member.refusal->detail;
        const bool has_code = !why.empty() && why[0] >= 'A' && why[0] <= 'Z';
        reply.answers = {{.answer = Error{Errc::kInvalid, (has_code ? "" : "ERR ") + why}}};
        return reply;
    }
    const std::size_t missed = fetched_.missing().size();
    fetched_.work() = {.most = parts_.partitions.replicas.options().work_at_once};
    Result<model::Reply> reply = run_->add(member.request);
    const bool needs_pages = lists_by_pages(member) && fetched_.take_refused_listing();
    member.is_large = std::exchange(fetched_.work(), {}).is_exceeded() || rounds_ > kRoundsMax ||
                      needs_pages || fetched_.missing().size() - missed >= kLargeFromKeys;
    return reply;
}

// Returns false if the attempt has failed, or members have left and the others must run again.
bool Attempt::run_batch() {
    prepare_start();
    run_ = std::make_unique<Run>(fetched_, start_);
    replies_.clear();
    for (std::size_t i = 0; i < batch().size(); ++i) {
        const bool was_complete = fetched_.missing().empty();
        const MonoTime began = parts_.world.mono_now();
        replies_.push_back(run_member(*batch()[i]));
        has_stalled_ = !replies_.back() && !commands::is_failed_step(replies_.back().error()) &&
                       parts_.world.mono_now() - began >= kSlowRun;
        if (const auto silence = silence_among_missing(); silence || batch()[i]->is_large) {
            Member& member = *batch()[i];
            std::erase(options_.batch, &member);
            options_.leave(member, silence);
            return false;
        }
        // The limits of a workspace count for all members together. And a snapshot is as of the end
        // of a microsecond, so it shows the batch whole only if its stamps stay in one.
        const bool is_complete = fetched_.missing().empty();
        const bool is_too_much =
            is_complete ? !replies_.back() || run_->last().hlc > start_.first.hlc.end_of_micro()
                        : was_complete && rounds_ > kTxnBatchRoundsMax;
        if (is_too_much) {
            cut_batch(std::max<std::size_t>(i, 1));
            return i == 0;
        }
    }
    return true;
}

std::optional<Error> Attempt::silence_among_missing() const {
    for (auto key = fetched_.missing().begin();
         !options_.silent.empty() && key != fetched_.missing().end(); ++key) {
        const SlotId slot = model::slot_of(key->first);
        if (partition_of(slot) != decider_ &&
            std::ranges::count(options_.silent, partition_of(slot)) > 0) {
            return Error{
                Errc::kRetry,
                fmt::format("the transaction needs the partition of slot {}, which does not answer",
                            slot)};
        }
    }
    return std::nullopt;
}

void Attempt::cut_batch(std::size_t size) {
    for (; batch().size() > size; options_.batch.pop_back()) {
        options_.leave(*batch().back(), std::nullopt);
    }
}

// The decider's keys are locked first. So an attempt that waits for its first key holds no others.
Task<void> Attempt::fetch(WantedKeys wanted) {
    const bool is_first = !owners_.contains(decider_);
    std::vector<Owner*> asked;
    for (auto& [slot, keys] : by_partition(options_.partitions, std::move(wanted))) {
        if (is_first && slot != decider_) {
            continue;
        }
        Owner& owner = *asked.emplace_back(&owner_at(slot));
        owner.call.step = partition::Fetch{age_, owner.hold, std::move(keys), shares_locks_};
    }
    co_await ask_all(asked, model::StepKind::kFetched);
    if (is_first && !failure_) {
        start_.now = owner_at(decider_).reply.fetched.now;
        start_.lag = parts_.clock.lag();
        start_.first.origin = owner_at(decider_).reply.fetched.origin;
    }
    for (auto owner = asked.begin(); owner != asked.end() && !failure_; ++owner) {
        if (Result<void> taken = take(**owner); !taken) {
            fail_here(std::move(taken).error());
        }
    }
}

// If this node's own stamps are ahead of its wall, so is everything that it writes anyway.
Hlc Attempt::latest_here() const {
    return std::max(Hlc::at(parts_.clock.stamping_wall()), parts_.clock.last());
}

// Stamps stay ahead for longer than a client would wait, so the refusals here and in take() are
// final for the coordinator. The client may still try again later.
Result<void> Attempt::raise_floor(Hlc floor, Hlc now, std::optional<SlotId> partition) {
    if (floor > now.ahead_by(time::SkewLimits{}.refusal)) {
        return base::fail(
            Errc::kInvalid,

            "TRYAGAIN {} has timestamps up to {}, but the clock of node {} shows {}; "
            "wait until then",
            partition ? fmt::format("the partition of slot {}", *partition) : "a partition",
            to_string(floor.physical()), parts_.world.node(), to_string(now.physical()));
    }
    floor_ = std::max(floor_, floor);
    return {};
}

Result<void> Attempt::take(Owner& owner) {
    partition::Fetched& fetched = owner.reply.fetched;
    const Hlc now = latest_here();
    TRY(raise_floor(fetched.floor, now, owner.call.slot));
    // The commit stamp would carry this node's lead into a partition that does not have it.
    if (parts_.clock.is_ahead() && fetched.floor.ahead_by(clock::kAheadFrom) < now) {
        return base::fail(
            Errc::kInvalid,
            "TRYAGAIN the timestamps of node {} are ahead until {}, so it coordinates "
            "no transaction with other nodes; see `distkv cluster status`",
            parts_.world.node(), to_string(now.physical()));
    }
    if (fetched.floor >= fetched.seen.newest()) {  // Else it has locked nothing new.
        start_.seen.join(fetched.seen);
    }
    // The clocks of the owners differ. A key that has expired at its owner must not come back.
    // And its last change may have reaped it, or a field: the run must not see that too early.
    start_.now = std::max(start_.now, std::min(owner.reply.at, fetched.now));
    for (const auto& [name, key] : fetched.keys) {
        if (key.core) {
            start_.now = std::max(start_.now,
                                  partition::gone_since(crdt::header_of(*key.core), fetched.now));
        }
    }
    return fetched_.add(std::move(fetched.keys));
}

}  // namespace distkv::txn
