// The entries of a transaction's steps. txn/participant.h says when each is written.

#include "model/feature_level.h"
#include "partition/write/writes.h"

namespace distkv::partition {

Hlc Writes::floor_for_locks(const Leading& leading, const LocalReplica& here) {
    // A sleeping group is closed up to the clock, and its leader does not note that.
    return std::max(
        {stamped_until(leading, here), leading.promises.expired_until(), clock_.last()});
}

Result<void> Writes::check_standby(const GroupState& state) {
    if (state.needs_standby && !state.has_standbys) {
        return fail(Errc::kRetry,
                    "the keyspace is sync or has tags, and no second region has it yet");
    }
    return {};
}

Result<void> Writes::check_disks(GroupId id) const {
    if (!has_room_(id)) {
        return fail(Errc::kFull, "too few replicas of this key have free disk space");
    }
    return {};
}

Result<std::optional<TryResult>> Writes::admit_step(GroupId id, Leading& leading,
                                                    const LocalReplica& here, bool needs_room) {
    const GroupState& state = here.machine.now().state;
    TRY(check_standby(state));
    if (needs_room) {
        TRY(check_disks(id));
    }
    return needs_room && state.limit.is_set() ? make_room(id, leading, here, state, false)
                                              : std::nullopt;
}

// A session may move stamps only a little. A step must be above the one before it at any price:
// else a cut could keep it, and drop the other.
Result<std::optional<TryResult>> Writes::stamp_step(Leading& leading, const LocalReplica& here,
                                                    Hlc above, Hlc& at) {
    leading.promises.raise_floor(above);
    return take_stamps(leading, here, 1, at);
}

// The pool gets no pending versions of its keys: they stay locked until the entry is applied.
Result<PendingWrite> Writes::append_step(GroupId id, Leading& leading, const AttemptId& attempt,
                                         Hlc at, std::vector<Outcome> outcomes,
                                         const WrittenKeys& written) {
    CHECK(!leading.proposals.state(), "a step goes by the applied state of the group");
    const Record& record = store_.find(id)->now();
    Entry entry{.header = header_of(leading, record.state, at),
                .what = Changes{std::move(outcomes)}};
    const std::uint64_t index = TRY(append(id, leading, entry, attempt));
    for (const Outcome& outcome : std::get<Changes>(entry.what).outcomes) {
        leading.writes.note_request(index, outcome.request);
        outcome.raise_by_finish(leading.writes.seen_);
        if (record.state.limit.is_set()) {
            leading.cache.note_applied(record.mark.at.index);
            leading.cache.note_appended(index, outcome.adds);
        }
    }
    leading.reaping.note_expiry(written.reap_at_ms);
    for (const WrittenKeys::Key& key : written.all) {
        if (key.is_gone) {
            leading.writes.gone_.add(key.name, at);
            leading.writes.removed_.add(key.name, at);
        }
    }
    return PendingWrite{.reply = {.at = at},
                        .at = {index, leading.tenure.term},
                        .life = leading.tenure.life,
                        .epoch = leading.tenure.epoch};
}

Bytes Writes::answer_to_log(GroupId id, const Leading& leading, const model::ProposalId& request,
                            const model::Reply& reply, bool has_changes) {
    Bytes answer = model::encode(reply);
    if (LongReplies::is_long(answer) &&
        (!has_changes || options_.feature_level() < model::kFeatureLevel2)) {
        store_.long_replies().keep(id, leading.tenure, request, std::exchange(answer, {}));
    }
    return answer;
}

// Shortens an entry that is too large. Fails if it has no long reply.
Result<void> Writes::leave_out_long_replies(GroupId id, const Leading& leading, Entry& entry,
                                            std::span<OutcomeView> views) {
    bool is_shorter = false;
    const auto shorten = [&](auto& one) {
        if (LongReplies::is_long(one.answer)) {
            store_.long_replies().keep(id, leading.tenure, one.request,
                                       Bytes(std::exchange(one.answer, {})));
            is_shorter = true;
        }
    };
    std::ranges::for_each(views, shorten);
    if (auto* const changes = std::get_if<Changes>(&entry.what)) {
        std::ranges::for_each(changes->outcomes, shorten);
    }
    return is_shorter ? Result<void>() : commands::too_many_changes();
}

}  // namespace distkv::partition
