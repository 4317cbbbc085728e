#include "partition/active/merger.h"

#include "commands/active/merge.h"
#include "crdt/liveness.h"
#include "model/slot.h"
#include "world/deadline.h"

namespace distkv::partition {

using model::Origin;

namespace {

// An earlier replication batch may still be waiting for the disk.
constexpr Duration kAwaitsDependenciesFor = std::chrono::seconds(2);
constexpr std::size_t kMergesInOneTurn = 128;
constexpr int kLoadsOfMergeMax = 32;  // A write that needs more takes the way of the backlog.

Task<Result<void>> next_applied(Store& store) {
    co_await store.applied().wait();
    co_return Result<void>();
}

// A peer may have let a key expire before a renewal from this branch reached it, and only a branch
// that has the renewal first can undo that (commands/active/renewals.h). So handing over its writes
// is not enough: the branch must also merge all that its peers wrote before they had them. That
// holds once these writes are settled. The peers' own writes need not be, since the peers stay.
bool has_merged_what_missed_its_writes(const Leading& leading, const GroupState& state) {
    const model::VersionVector& seen = leading.writes.seen();
    model::VersionVector owed = shared_part(seen);
    for (const Origin& peer : state.peers) {
        owed.forget(peer);
    }
    return leading.active.news.settled(state, seen).covers(owed);
}

}  // namespace

// This is the fence: once a branch has proposed to drop a peer, it takes nothing more from it.
Result<Leading*> Merger::lead_for(GroupId id, const Origin& peer) {
    Leading* const leading = TRY(replicas_.lead_now(id));
    const auto& next = leading->proposals.state();
    if (!std::ranges::binary_search(store_.find(id)->now().state.peers, peer) ||
        (next && !std::ranges::binary_search(next->peers, peer))) {
        return fail(Errc::kRetry, "this region's copy is no peer of origin " + to_string(peer));
    }
    return leading;
}

Result<Leading*> Merger::lead_to_merge(GroupId id, const Origin& peer) {
    Leading* const leading = TRY(lead_for(id, peer));
    if (leading->active.proposed.is_outdated) {
        return fail(Errc::kRetry, "this region's copy is outdated");
    }
    return leading;
}

bool Merger::is_drained(GroupId id) {
    const Result<Leading*> leading = replicas_.lead_now(id);
    if (!leading || !replicas_.host().is_current(id)) {
        return false;
    }
    const ActiveLead& lead = (*leading)->active;
    const GroupState& state = store_.find(id)->now().state;
    const bool has_no_rights =
        lead.counters_found == std::pair(state.policy_version, true) && lead.escrow.open.empty();
    const bool restores_nothing =
        lead.proposed.renewals == 0 && has_merged_what_missed_its_writes(**leading, state);
    return state.is_paused && ((has_no_rights && restores_nothing) || lead.proposed.is_outdated) &&
           lead.news.has_delivered(state, (*leading)->writes.seen());
}

Result<PeerStatus> Merger::status(GroupId id) {
    const ActiveLead& lead = TRY(replicas_.lead_now(id))->active;
    const Record& record = store_.find(id)->now();
    if (record.peering.is_busy() || !record.state.rules().merges) {
        return fail(Errc::kRetry, "this region's copy is busy, or not active any more");
    }
    if (lead.proposed.is_outdated) {  // It wants nothing, and promises nothing.
        return PeerStatus{.seen = shared_part(record.seen)};
    }
    const bool is_whole = record.peering.is_whole(record.state);
    PeerStatus status{.policy_version = record.state.policy_version,
                      .peers = record.state.peers,
                      .seen = shared_part(record.seen),
                      .collected = record.peering.collected,
                      .closed = lead.news.closed(),
                      .is_whole = is_whole,
                      .wants_copy = !is_whole && lead.news.has_heard_all(record.state),
                      .is_current = replicas_.host().is_current(id)};
    if (record.state.sealed) {
        status.sealed_in = record.peering.renewals == 0 ? record.state.epoch : 0;
        status.promised = TRY(writes_.promised(id));
    } else {
        status.closed.raise(record.state.origin.region, recency_.close(id).closed);
    }
    return status;
}

Result<void> Merger::hear(GroupId id, const Origin& peer, const PeerStatus& status,
                          std::optional<MonoTime> asked_at) {
    Leading& leading = *TRY(lead_for(id, peer));
    const GroupState& state = store_.find(id)->now().state;
    const model::VersionVector& seen = leading.writes.seen();
    const Peering& peering = leading.active.proposed;
    if (!peering.is_outdated && (status.seen.of(state.origin) > seen.of(state.origin) ||
                                 (peering.is_whole(state) && !seen.covers(status.collected)))) {
        declare_outdated(id);
        return fail(Errc::kRetry, "this region's copy is outdated");
    }
    leading.active.escrow.delivered[peer] = status.seen.of(state.origin);
    leading.active.news.add(peer, status, asked_at);
    return {};
}

// If the entry cannot be written now, the peers will say it again.
void Merger::declare_outdated(GroupId id) {
    if (store_.find(id)->now().peering.is_outdated) {
        return;
    }
    static_cast<void>(writes_.try_merged(id, {}, [&](commands::Workspace&, Merged& merged) {
        merged.peering.emplace(replicas_.last_led(id)->active.proposed).is_outdated = true;
        return Result<void>();
    }));
}

// Keeps the cells of the write's own origin. The others belong to the branch that has sent it.
Result<Merger::Write> Merger::decode_write(ByteView bytes, const GroupState& state) {
    Entry entry = TRY(decode_entry(bytes, state.space()));
    Write write{TRY(write_in(bytes)), shared_part(std::move(entry.header.dependencies)),
                std::move(entry.header.causes)};
    if (!write.dot.origin.is_active()) {
        return fail(Errc::kCorrupt, "a peer has sent an entry that is no write");
    }
    auto* const merged = std::get_if<Merged>(&entry.what);
    Outcome& outcome =
        merged != nullptr ? merged->outcome : std::get<Changes>(entry.what).outcomes.front();
    write.messages = std::move(outcome.messages);
    write.client = state.journal_ms > 0 ? std::move(outcome.client) : model::Client();
    for (storage::KeyChange& change : outcome.set.keys) {
        std::erase_if(change.effects, [&](const crdt::Effect& each) {
            return each.cell.dot.origin != write.dot.origin;
        });
        if (!state.holds(model::slot_of(change.name.key))) {
            return fail(Errc::kCorrupt, "a peer has sent a key of another partition");
        }
        if (!change.effects.empty()) {
            write.cells.keys.push_back(std::move(change));
        }
    }
    return write;
}

// One wrong clock must not drag the stamps of all regions along.
Result<void> Merger::check_stamp(Leading& leading, Hlc stamp) {
    const Hlc now = Hlc::at(replicas_.clock().stamping_wall());
    if (stamp > std::max(leading.writes.newest(), now.ahead_by(time::SkewLimits{}.refusal))) {
        ++counts_.from_the_future;
        leading.active.refuses_stamps_until = world_.mono_now() + kAwaitsDependenciesFor;
        return fail(Errc::kRetry, "a write has a timestamp in the future: " + to_string(stamp));
    }
    return {};
}

// Each write names the one before it, and has seen all that was collected. Only a region that has
// gone back to an old disk breaks that. A stand-in's writes are taken all the same: they replace
// none.
Result<bool> Merger::is_next(Leading& leading, const Origin& peer, const Write& write) {
    const model::VersionVector& seen = leading.writes.seen();
    const Origin& writer = write.dot.origin;
    if (write.dependencies.of(writer) < seen.of(writer) ||
        (writer.incarnation < kFirstStandIn &&
         !write.dependencies.covers(leading.active.proposed.collected))) {
        return fail(writer == peer ? Errc::kOrphaned : Errc::kRetry,
                    "origin " + to_string(writer) + " has lost committed entries");
    }
    TRY(check_stamp(leading, write.dot.hlc));
    return !leading.active.proposed.is_busy() && seen.covers(write.dependencies);
}

// kInvalid: it takes more than one entry. A sweep must end before the next merge, or it would no
// longer know which amounts its deletion has seen.
Result<TryResult> Merger::try_merge(GroupId id, const Write& write, std::vector<Bytes>& unswept) {
    const auto make = [&](commands::Workspace& keys, Merged& merged) -> Result<void> {
        for (const storage::KeyChange& change : write.cells.keys) {
            if (const auto key = commands::open_to_merge(keys, change.name.key, change.effects);
                key && crdt::has_debris((*key)->core)) {
                unswept.push_back(change.name.key);
            }
        }
        TRY(unswept.empty() ? keys.check_unspoiled() : fail(Errc::kRetry, "not swept"));
        for (const storage::KeyChange& change : write.cells.keys) {
            commands::OpenKey& key = *TRY(keys.open(change.name.key));
            TRY(commands::note_if_late(keys, key, change.effects.back(), write.dependencies));
            for (const crdt::Effect& effect : change.effects) {
                if (!TRY(commands::merge_cell(keys, key, effect))) {
                    return fail(Errc::kInvalid, "a large collection has survivors or losers");
                }
            }
        }
        if (!TRY(keys.label_merges()).empty()) {
            return fail(Errc::kInvalid, "the journal needs all of a large collection");
        }
        merged.write = write.dot;
        merged.outcome.client = write.client;
        merged.outcome.messages = write.messages;
        return {};
    };
    return writes_.try_merged(id, write.dot.hlc, make, write.dependencies, write.causes);
}

Task<Result<void>> Merger::merge_one(GroupId id, Origin peer, Write write) {
    const MonoTime due = world_.mono_now() + kAwaitsDependenciesFor;
    for (int loads = 0;;) {
        Leading& leading = *CO_TRY(lead_to_merge(id, peer));
        if (leading.writes.seen().covers(write.dot)) {
            co_return Result<void>();
        }
        if (!CO_TRY(is_next(leading, peer, write))) {
            const bool is_late = world_.mono_now() >= due;
            if (is_late ||
                !co_await world::with_deadline(world_.scheduler(), due, next_applied(store_))) {
                co_return fail(Errc::kRetry, "this region's copy lacks what a write depends on");
            }
            continue;
        }
        std::vector<Bytes> unswept;
        Result<TryResult> tried = try_merge(id, write, unswept);
        if (tried && std::holds_alternative<PendingWrite>(tried->result)) {
            ++counts_.writes;
            co_return Result<void>();
        }
        if (++loads > kLoadsOfMergeMax || (!tried && tried.error().code == Errc::kInvalid)) {
            co_return co_await lay_aside(id, peer, std::move(write));
        }
        if (!unswept.empty()) {
            CO_TRY(
                co_await upkeep_.remove_keys(id, store_.find(id)->now().state, std::move(unswept)));
        } else {
            TryResult needs = CO_TRY(std::move(tried));
            CO_TRY(co_await replicas_.wait(id, needs, {}));
        }
    }
}

Task<Result<void>> Merger::merge(GroupId id, Origin peer, std::vector<Bytes> entries) {
    for (std::size_t merged = 0; const Bytes& entry : entries) {
        Leading& leading = *CO_TRY(lead_to_merge(id, peer));
        const GroupState& state = store_.find(id)->now().state;
        if (!leading.active.proposed.is_whole(state)) {
            co_return fail(Errc::kRetry, "this region's copy needs a difference first");
        }
        if (leading.writes.seen().covers(CO_TRY(write_in(entry)))) {
            continue;
        }
        Write write = CO_TRY(decode_write(entry, state));
        CO_TRY(co_await merge_one(id, peer, std::move(write)));
        if (++merged % kMergesInOneTurn == 0) {
            co_await world_.yield();
        }
    }
    co_return co_await await_commit(id);
}

Task<Result<void>> Merger::await_commit(GroupId id) {
    const Leading& leading = *CO_TRY(replicas_.lead_now(id));
    const raft::Position last{leading.proposals.last_index(), leading.tenure.term};
    if (last.index > store_.find(id)->now().mark.at.index) {
        CO_TRY(co_await replicas_.host().outcome(id, last));
    }
    co_return Result<void>();
}

}  // namespace distkv::partition
