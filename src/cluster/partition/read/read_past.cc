// Reads of the past, at the leader. The state as of a moment never changes once it has been read.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/format.h"
#include "base/limits.h"
#include "base/mutant.h"
#include "commands/workspace.h"
#include "model/slot.h"
#include "partition/read/reads.h"
#include "partition/route.h"

namespace distkv::partition {

using base::Errc;
using base::GroupId;
using base::Result;
using model::Reply;
using model::Request;
using world::Task;

// Closes the past up to `as_of` (0: now), and returns that moment. Afterwards no leader stamps at
// or below it, and all writes up to it are applied here. Stamps may be ahead of the clock, and
// their writes exist all the same, so "now" is never before the newest stamp.
Task<Result<time::Hlc>> Reads::close_past(GroupId id, time::Hlc as_of) {
    static_cast<void>(CO_TRY(co_await host_.read(id, multiraft::ReadKind::kLease)));
    const time::Hlc newest = CO_TRY(replicas_.here(id)).machine.now().seen.newest();
    const time::Hlc now = std::max(time::Hlc::at(clock_.stamping_wall()), newest).end_of_micro();
    as_of = as_of == time::Hlc{} ? now : as_of.end_of_micro();
    if (as_of > now) {
        co_return base::fail(Errc::kInvalid, fmt::format("{} is in the future; the time is {}",
                                                         as_of.physical(), now.physical()));
    }
    Leading* leading = CO_TRY(replicas_.lead_now(id));
    if (as_of > host_.find(id)->core.ceiling()) {
        Attempt ceiling{AwaitCeiling{as_of}};
        CO_TRY(co_await replicas_.wait(id, ceiling, {}));
        leading = CO_TRY(replicas_.lead_now(id));
        if (as_of > host_.find(id)->core.ceiling()) {
            co_return base::fail(Errc::kRetry, "the leader has changed");
        }
    }
    CO_TRY(standbys_.check_permission(id, CO_TRY(replicas_.here(id))));
    if (MUTANT(partition_past_stays_open)) {
        co_return as_of;
    }
    CHECK(as_of <= host_.find(id)->core.ceiling(), "the next leader stamps above it");
    leading->promises.raise_floor(as_of);
    if (leading->proposals.last_index() > store_.find(id)->now().mark.at.index) {
        CO_TRY(co_await host_.outcome(id, {leading->proposals.last_index(), leading->tenure.term}));
    }
    CO_TRY(co_await standbys_.await_standbys(id, as_of));
    co_return as_of;
}

Task<Result<Reply>> Reads::read_closed(GroupId id, const Request& request) {
    for (int n = 0; n < kAttemptsMax; ++n) {
        Attempt attempt = CO_TRY(try_read_past(id, request));
        if (auto* answered = std::get_if<Answered>(&attempt.result)) {
            // A transaction's entry is later than its rows, and a failover might still lose it.
            if (const time::Hlc at = answered->reply.transacted; at > answered->reply.at) {
                CO_TRY(co_await standbys_.await_standbys(id, at));
            }
            co_return std::move(answered->reply);
        }
        CO_TRY(co_await replicas_.wait(id, attempt, {}));
    }
    co_return base::fail(Errc::kRetry, "the keys left the cache before they could be read");
}

// A transaction may yet put rows into the closed past, if it locked their key before it was closed.
std::optional<Attempt> Reads::find_lock_as_of(GroupId id, const Record& record, base::ByteView key,
                                              time::Hlc as_of) {
    const Intent* const intent = record.transactions.intent_on(key);
    const Result<Leading*> leading = replicas_.lead_now(id);
    const Locks::Holder* const holder = leading && replicas_.holder_of(id, **leading, record, key)
                                            ? (*leading)->locks.holder_of(key)
                                            : nullptr;
    const bool waits =
        holder != nullptr ? holder->floor < as_of : intent != nullptr && intent->first <= as_of;
    return waits ? std::optional(Attempt{AwaitLock{base::Bytes(key)}}) : std::nullopt;
}

Result<Attempt> Reads::try_read_past(GroupId id, const Request& request) {
    CHECK(request.context.as_of.has_value());
    const LocalReplica replica = TRY(replicas_.here(id));
    const Record& record = replica.machine.now();
    const time::Hlc as_of = request.context.as_of->end_of_micro();
    TRY(check_route(record.state, request));
    TRY(check_reign(record.reigns, request.epoch));
    TRY(replica.machine.check_past(as_of));
    static_cast<void>(TRY(replicas_.lead(id, replica)));  // Only the leader knows the locks.
    model::VersionVector seen;
    for (const auto& [origin, stamp] : record.seen.entries()) {
        seen.raise({as_of, origin});
    }
    std::map<base::Bytes, crdt::KeyState, std::less<>> loaded;
    std::vector<storage::Range> missing;
    std::size_t cells_left = base::limits::kPastElementsMax;
    const auto find = [&](base::ByteView key) -> Result<const crdt::KeyState*> {
        if (const auto found = loaded.find(key); found != loaded.end()) {
            return &found->second;
        }
        const model::KeyName name{record.state.space(), model::slot_of(key), base::Bytes(key)};
        if (!record.state.holds(name.slot)) {
            return base::fail(Errc::kInvalid,
                              "a read of the past takes keys of one partition; "
                              "read them one by one, as of the same moment");
        }
        storage::Load load = TRY(storage::load_key_as_of(store_.engine(), name, seen, cells_left));
        if (!load.state) {
            missing.push_back(std::move(load.missing));
            return base::fail(Errc::kRetry, "not in memory");
        }
        return &(loaded[name.key] = *std::move(load.state));
    };
    commands::WholeKeys source(find, [this] { return world_.mono_now(); });
    commands::Workspace keys(source);
    keys.begin(as_of);
    Reply reply{.answers = {}, .at = as_of};
    std::size_t bytes = 0;
    for (const model::Op& op : request.ops) {
        Result<model::OpReply> answer = keys.run(op);
        if (!missing.empty()) {
            return Attempt{NeedsRows{std::move(missing)}};
        }
        TRY(add_answer(TRY(std::move(answer)), bytes, reply));
    }
    for (const auto& [key, state] : loaded) {
        if (auto waits = find_lock_as_of(id, record, key, as_of)) {
            return *std::move(waits);
        }
        reply.transacted = std::max(reply.transacted, replica.machine.last_transacted(key));
    }
    CHECK(reply.answers.size() == request.ops.size());
    return Attempt{Answered{std::move(reply)}};
}

}  // namespace distkv::partition
