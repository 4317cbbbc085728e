// How a branch takes over what another region's branch has committed.
#include <utility>

#include "base/mutant.h"
#include "partition/attempt.h"

namespace distkv::partition {

using base::Errc;
using base::GroupId;
using base::Result;
using world::Task;

namespace {

// Returns the position in the log of `source`; 0 if there is no whole state from it here.
std::uint64_t taken_from(GroupId source, const Record& record) {
    return record.followed.source == source ? record.followed.index : 0;
}

// Refuses entries that no replica could apply: unreadable, or written while the source was no home.
Result<void> check_entries(const Followed& next, model::SpaceId space) {
    for (const base::ByteView bytes : TRY(next.unbundled())) {
        const Entry entry = TRY(decode_entry(bytes, space));
        if (std::holds_alternative<Followed>(entry.what) ||
            std::holds_alternative<Copied>(entry.what)) {
            return base::fail(Errc::kRetry, "group " + to_string(next.source) +
                                                " followed another one at that time");
        }
    }
    return {};
}

}  // namespace

// This is the fence: once a branch has proposed another epoch, it takes nothing of the former one.
Result<Partitions::Leading*> Partitions::lead_follower(GroupId id, GroupId source,
                                                       std::uint64_t epoch) {
    Leading* const leading = TRY(lead_now(id));
    const auto follows = [&](const GroupState& state) {
        return state.follows == source &&
               (state.epoch == epoch || MUTANT(partition_follows_old_epochs));
    };
    if (!follows(store_.find(id)->now().state) ||
        (leading->state_proposed && !follows(*leading->state_proposed))) {
        return base::fail(Errc::kRetry, "the group does not follow group " + to_string(source) +
                                            " in epoch " + std::to_string(epoch));
    }
    return leading;
}

void Partitions::believe(GroupId id, Leading& leading, const Told& told) {
    leading.current_at = std::max(leading.current_at, told.current_at);
    leading.closed = std::max(leading.closed, told.closed);
    const time::Hlc newest = store_.find(id)->now().seen.newest();
    leading.acknowledged = std::max(leading.acknowledged, std::min(told.acknowledged, newest));
    wake_answers(id, leading.acknowledged);
    followed_.wake_all();
}

// A leader gives permission only if it is sure that it leads: its lease holds, or it commits an
// entry. A later leader then knows that all permissions were given before it began.
Task<Result<Standing>> Partitions::follow(GroupId id, Followed next, Told told) {
    const GroupId source = next.source;
    const std::uint64_t until = next.until;
    Leading* leading = CO_TRY(lead_follower(id, source, told.epoch));
    const Record* record = &store_.find(id)->now();
    if (told.asks_permission) {
        leading->permitted_at = world_.mono_now();
    }
    std::uint64_t expects = leading->followed_index > record->mark.at.index
                                ? leading->followed
                                : taken_from(source, *record);
    const bool continues =
        next.after == expects || (next.after > expects && MUTANT(partition_follows_over_gaps));
    const bool appends = continues && until > next.after;
    if (appends || told.closed > leading->closed) {
        leading->heard_at = world_.mono_now();
    }
    if (appends) {
        CO_TRY(check_entries(next, record->state.space()));
        const Entry entry{.header = {.feature_level = options_.feature_level()},
                          .what = std::move(next)};
        const raft::Position at = CO_TRY(host_.append(id, raft::Body(encode(entry))));
        leading->followed = expects = until;
        leading->followed_index = at.index;
        leading->last_index = at.index;
        CO_TRY(co_await host_.outcome(id, at));
        leading = CO_TRY(lead_follower(id, source, told.epoch));
        record = &store_.find(id)->now();
    }
    const std::uint64_t taken = taken_from(source, *record);
    if (until > 0 && (taken >= until || MUTANT(partition_takes_a_part_for_all))) {
        believe(id, *leading, told);
    }
    co_return Standing{.taken = taken,
                       .expects = expects,
                       .newest = record->seen.newest(),
                       .permits = told.asks_permission && (appends || host_.is_current(id))};
}

Task<Result<void>> Partitions::join(GroupId id, std::uint64_t epoch, Joined home) {
    Leading* const leading = CO_TRY(lead_follower(id, home.source, epoch));
    const Record& record = store_.find(id)->now();
    if (!record.reigns.may_join(record.seen.newest(), home.reigns)) {
        co_return check_listed(*leading, record, home.reigns);
    }
    const Entry entry{.header = {.feature_level = options_.feature_level()},
                      .what = std::move(home)};
    const raft::Position at = CO_TRY(host_.append(id, raft::Body(encode(entry))));
    leading->last_index = at.index;
    co_return co_await host_.outcome(id, at);
}

Result<Survivor> Partitions::survivor(GroupId id, bool may_be_empty) {
    const Leading& leading = *TRY(lead_now(id));
    const Record& record = store_.find(id)->now();
    if (!record.state.is_decided() || (!record.is_whole() && !may_be_empty)) {
        return base::fail(Errc::kRetry, "the branch here has not received everything yet");
    }
    const time::Hlc told = std::max(leading.closed, record.cuts.last_closed);
    return Survivor{.epoch = record.state.epoch,
                    .tip = record.tip(),
                    .closed = std::max(told, record.seen.newest()),
                    .silence = age_of(id).value_or(time::Duration::max()),
                    .permitted = world_.mono_now() - leading.permitted_at,
                    .unheard = world_.mono_now() - leading.heard_at,
                    .firm = std::min(record.cuts.firm_at(told), record.seen.newest()),
                    .was_told = told != time::Hlc{}};
}

Result<time::Hlc> Partitions::promised(GroupId id) {
    const Leading& leading = *TRY(lead_now(id));
    const Record& record = store_.find(id)->now();
    if (!record.state.sealed) {
        return base::fail(Errc::kRetry, "the group takes writes: it will stamp more");
    }
    const raft::Core& core = host_.find(id)->core;
    return std::max({core.stamp_floor(), core.ceiling(), record.seen.newest(), leading.past_read,
                     leading.looked});
}

// Stamps ascend along the log, and the next leader begins above the ceiling.
time::Hlc Partitions::close(GroupId id) {
    const Result<Leading*> found = lead_now(id);
    if (!found) {
        return {};
    }
    Leading& leading = **found;
    const Record& record = store_.find(id)->now();
    if (leading.last_index > record.mark.at.index && !MUTANT(partition_closes_too_early)) {
        return record.seen.newest();
    }
    const raft::Core& core = host_.find(id)->core;
    const time::Hlc now = time::Hlc::at(clock_.stamping_wall());
    if (now.ahead_by(options_.ceiling_window / 4) >
        std::max(core.ceiling(), leading.ceiling_wanted)) {
        leading.ceiling_wanted = ceiling_for(now);
        host_.want_ceiling(id, leading.ceiling_wanted);
    }
    const time::Hlc closed = std::max(record.seen.newest(), std::min(now, core.ceiling()));
    leading.past_read = std::max(leading.past_read, closed);
    leading.closed = std::max(leading.closed, closed);
    return closed;
}

Task<Result<void>> Partitions::take_copy(GroupId id, std::uint64_t epoch, Copied piece) {
    Leading* const leading = CO_TRY(lead_follower(id, piece.source, epoch));
    CO_TRY(store_.find(id)->check(piece));
    leading->heard_at = world_.mono_now();
    const Record::Cursor as_of{piece.source, piece.index};
    const Record::Copying after{as_of, piece.attempt, piece.number + 1};
    const bool is_last = !piece.record.empty();
    if (is_last) {
        const Record home = CO_TRY(decode_record(piece.record));
        CO_TRY(check_listed(*leading, store_.find(id)->now(), home.reigns));
    }
    const Entry entry{.header = {.feature_level = options_.feature_level()},
                      .what = std::move(piece)};
    const raft::Position at = CO_TRY(host_.append(id, raft::Body(encode(entry))));
    leading->last_index = at.index;
    CO_TRY(co_await host_.outcome(id, at));
    const Record& now = CO_TRY(here(id)).machine.now();
    const bool taken = is_last ? now.followed == as_of : now.copying == after;
    co_return taken ? Result<void>()
                    : base::fail(Errc::kRetry, "another piece of another copy is expected");
}

Task<Result<StoreMachine::Copy>> Partitions::copy(GroupId id, const StoreMachine::TakeRow& take) {
    static_cast<void>(CO_TRY(lead_now(id)));
    const GroupState& state = store_.find(id)->now().state;
    if (!state.is_decided() || !state.is_home()) {
        co_return base::fail(Errc::kRetry, "the group is not the home, or not yet");
    }
    co_return co_await store_.find(id)->copy(take);
}

std::optional<Partitions::Freshness> Partitions::freshness_of(GroupId id) const {
    const Leading* const found = leading_.find(id);
    const shard::GroupView* const group = host_.find(id);
    if (found == nullptr || !found->current_at || group == nullptr ||
        group->core.role() != raft::Role::kLeader || group->core.term() != found->term ||
        group->life != found->life || found->epoch != store_.find(id)->now().state.epoch) {
        return std::nullopt;
    }
    return Freshness{world_.mono_now() - *found->current_at, found->closed, found->acknowledged};
}

std::optional<time::Duration> Partitions::age_of(GroupId id) const {
    const auto now = freshness_of(id);
    return now ? std::optional(now->age) : std::nullopt;
}

}  // namespace distkv::partition
