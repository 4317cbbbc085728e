#include "partition/active/merger.h"

#include "commands/active/conflicts.h"
#include "commands/active/merge.h"
#include "crdt/cell.h"
#include "crdt/liveness.h"
#include "model/hidden.h"
#include "model/slot.h"
#include "partition/active/cell_walk.h"
#include "storage/key_load.h"
#include "world/deadline.h"

namespace distkv::partition {

using commands::Workspace;
using model::Origin;
using model::VersionVector;

namespace {

// An earlier replication batch may still be waiting for the disk.
constexpr Duration kAwaitsDependenciesFor = std::chrono::seconds(2);
constexpr std::size_t kMergesInOneTurn = 128;
constexpr int kLoadsOfMergeMax = 32;  // A write that needs more takes the way of the backlog.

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

// This fences a dropped region. The other regions stop waiting for it before they collect dead
// cells, so a late write of it could bring back what was deleted. So a branch takes nothing more
// from a peer as soon as it has proposed a state without it.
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
    if (!leading || !host_.is_current(id)) {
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
                      .is_current = host_.is_current(id)};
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
    static_cast<void>(proposer_.try_merged(id, {}, [&](commands::Workspace&, Merged& merged) {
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
    const Hlc now = Hlc::at(clock_.stamping_wall());
    if (stamp > std::max(leading.writes.newest(), now.ahead_by(time::SkewLimits{}.refusal))) {
        ++counts_.from_the_future;
        leading.active.refuses_stamps_until = world_.mono_now() + kAwaitsDependenciesFor;
        return fail(Errc::kRetry, "a write has a timestamp in the future: " + to_string(stamp));
    }
    return {};
}

// Returns whether the write can be merged now. A write depends on the previous one of its origin,
// and on all that was collected here. If it does not, its region has gone back to an old disk, and
// the write is refused. A stand-in is excused from the second rule: its origin is new, so its cells
// replace none.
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

// Returns kInvalid if the write does not fit into one entry. Keys whose deleted elements are not
// all swept yet are put into `unswept`, and nothing is merged. Their sweep must end first, or it
// would no longer know which amounts the deletion has seen.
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
            CHECK(!change.effects.empty());
            TRY(commands::note_if_late(keys, key, change.effects.back(), write.dependencies));
            for (const crdt::Effect& effect : change.effects) {
                CHECK(effect.cell.dot.origin == write.dot.origin, "only its own cells");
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
    return proposer_.try_merged(id, write.dot.hlc, make, write.dependencies, write.causes);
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
            if (is_late || !co_await world::with_deadline(world_.scheduler(), due,
                                                          woken_by(store_.applied()))) {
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
        CO_TRY(co_await host_.outcome(id, last));
    }
    co_return Result<void>();
}

// ---- Cells that are too many for one entry: they are cut into pieces, laid aside, and merged

namespace {

constexpr std::size_t kBacklogPieceBytes = std::size_t{256} << 10;  // Unless one cell is larger.
constexpr std::size_t kCellsOfDrainStep = 512;
constexpr int kLoadsOfDrainStep = 8;
constexpr Duration kSenderSilentAfter = std::chrono::seconds(5);

class Pieces {
public:
    Pieces(BacklogPiece first, Merger::SendPiece send)
        : next_(std::move(first)), send_(std::move(send)) {}

    void add(const model::KeyName& name, crdt::Effect effect) {
        CHECK(!cut_.empty(), "no cell follows the last piece");
        const std::size_t more = sizeof(model::Dot) + name.key.size() +
                                 effect.field.element.size() + effect.cell.value.size();
        if (bytes_ > 0 && bytes_ + more > kBacklogPieceBytes) {
            cut_.emplace_back();
            bytes_ = 0;
        }
        bytes_ += more;
        cut_.back().keys.push_back({.name = name, .effects = {std::move(effect)}});
    }

    // Sends the full pieces, or all of them.
    Task<Result<void>> send(bool is_end) {
        for (; cut_.size() > (is_end ? 0 : 1); cut_.pop_front(), ++next_.number) {
            next_.cells = storage::encode_change_set(cut_.front());
            next_.is_last = cut_.size() == 1;
            CO_TRY(co_await send_(next_));
        }
        co_return Result<void>();
    }

private:
    BacklogPiece next_;
    Merger::SendPiece send_;
    std::deque<storage::ChangeSet> cut_{1};  // Each change has one cell.
    std::size_t bytes_ = 0;                  // Of the last piece.
};

bool is_conflict_log(const model::KeyName& name) {
    return model::hidden_kind(name.key) == model::Hidden::kConflicts;
}

// A piece that cannot be merged would keep the branch busy for ever.
Result<void> check_piece(const BacklogPiece& piece, const GroupState& state) {
    const storage::ChangeSet cells = TRY(storage::decode_change_set(piece.cells, state.space()));
    for (const storage::KeyChange& change : cells.keys) {
        if (change.effects.size() != 1 ||
            !(is_conflict_log(change.name) || piece.until.covers(change.effects[0].cell.dot)) ||
            !state.holds(model::slot_of(change.name.key))) {
            return fail(Errc::kCorrupt, "a piece has a cell that does not belong to it");
        }
    }
    return {};
}

Bytes key_of_piece(Workspace& keys, std::uint64_t number) {
    return model::hidden_key(model::Hidden::kBacklog,
                             commands::tag_in(keys.branch().slots) + std::to_string(number));
}

// One entry's worth of a backlog.
struct DrainStep {
    const Leading& leading;
    std::size_t cells_max;
    bool labels_later;                // The labels of even one cell have not fitted beside it.
    std::vector<Bytes> unswept = {};  // Must be swept before the next step.

    // Returns whether the piece is done. A deletion is done only when its sweep is.
    Result<bool> merge_cells(Workspace& keys, Peering::Backlog& backlog) {
        CHECK(backlog.brings.has_value(), "a backlog is merged only when all its pieces are here");
        const crdt::Cell* const stored =
            TRY(keys.open(key_of_piece(keys, backlog.first)))->core.find(crdt::Field());
        const auto piece =
            TRY(storage::decode_change_set(stored != nullptr ? ByteView(stored->value) : "", {}));
        auto cells = std::span(piece.keys).subspan(backlog.cells_done);
        cells = cells.first(std::min(cells.size(), cells_max));
        for (const storage::KeyChange& change : cells) {
            static_cast<void>(commands::open_to_merge(keys, change.name.key, change.effects));
        }
        TRY(keys.check_unspoiled());
        for (const storage::KeyChange& change : cells) {
            commands::OpenKey& key = *TRY(keys.open(change.name.key));
            if (is_conflict_log(change.name)) {
                TRY(commands::take_conflict(keys, change.effects[0].cell.value));
            }
            const bool is_new = !is_conflict_log(change.name) &&
                                !leading.writes.seen().covers(change.effects[0].cell.dot);
            if (is_new) {
                TRY(commands::note_if_late(keys, key, change.effects[0], backlog.brings.value()));
            }
            if (is_new && (crdt::has_debris(key.core) ||
                           !TRY(commands::merge_cell(keys, key, change.effects[0])))) {
                unswept = {change.name.key};
                break;
            }
            ++backlog.cells_done;
        }
        backlog.unlabelled = TRY(keys.label_merges(labels_later));
        return backlog.cells_done == piece.keys.size() && backlog.unlabelled.empty();
    }

    // The survivors of a deletion are known only after its sweep.
    Result<void> label_piece(Workspace& keys, Peering::Backlog& backlog) {
        commands::OpenKey& key = *TRY(keys.open(backlog.unlabelled.back()));
        if (crdt::has_debris(key.core)) {
            unswept = {key.name.key};
            return {};
        }
        backlog.next_piece = TRY(keys.label_piece(key, backlog.next_piece, cells_max));
        if (backlog.next_piece.empty()) {
            backlog.unlabelled.pop_back();
        }
        return {};
    }

    Result<void> operator()(Workspace& keys, Merged& merged) {
        Peering& peering = merged.peering.emplace(leading.active.proposed);
        CHECK(peering.needs_draining(), "the pieces that are still arriving stay");
        Peering::Backlog& backlog = peering.backlog;
        if (!backlog.unlabelled.empty()) {
            return label_piece(keys, backlog);
        }
        if (backlog.kept == backlog.first) {
            if (!TRY(merge_cells(keys, backlog))) {
                return {};
            }
            backlog.cells_done = 0;
            if (++backlog.first == backlog.end) {
                merged.adds_to_seen = std::exchange(backlog.brings, std::nullopt).value();
                peering.has_copy = true;
            }
        }
        static_cast<void>(TRY(keys.act(key_of_piece(keys, backlog.kept++), model::Remove{})));
        return {};
    }
};

}  // namespace

// A difference has only the newest version of each cell. That is enough, because that version hides
// all that its earlier ones have hidden (crdt/writer.cc), and is collected only when all peers have
// it.
Task<Result<void>> Merger::send_difference(GroupId id, VersionVector since, SendPiece send) {
    const VersionVector until = CO_TRY(status(id)).seen;
    Pieces pieces({.attempt = world_.rng().next(),
                   .since = since,
                   .until = until,
                   .causes = store_.find(id)->now().causes},
                  std::move(send));
    const auto each = [&](const storage::VersionKey& key, ByteView bytes) -> Result<void> {
        if (key.is_summary() || crdt::is_derived(key.field.tag) || since.covers(key.dot)) {
            return {};
        }
        crdt::Effect cell = TRY(storage::decode_effect(key, bytes));
        if (is_conflict_log(key.name) ? commands::may_lack_conflict(since, cell.cell.value)
                                      : !crdt::is_void(cell)) {
            pieces.add(key.name, std::move(cell));
        }
        return {};
    };
    CellRange all = CellRange::all_of(store_, id);
    all.has_conflicts = true;
    // The audit reads no row beyond `seen`, so a damaged one may stay. The peer would refuse it.
    all.as_of = store_.find(id)->now().seen;
    CHECK(shared_part(*all.as_of) == until, "a difference has all the writes that it claims");
    CO_TRY(co_await walk_cells(store_, std::move(all), each, [&] { return pieces.send(false); }));
    co_return co_await pieces.send(true);
}

Task<Result<void>> Merger::lay_aside(GroupId id, model::Origin peer, Write write) {
    BacklogPiece first{.attempt = world_.rng().next(),
                       .since = write.dependencies,
                       .until = write.dependencies,
                       .causes = write.causes};
    first.until.raise(write.dot);
    Pieces pieces(std::move(first),
                  [&](BacklogPiece piece) { return lay_aside(id, peer, std::move(piece)); });
    for (storage::KeyChange& change : write.cells.keys) {
        for (crdt::Effect& effect : change.effects) {
            pieces.add(change.name, std::move(effect));
        }
    }
    co_return co_await pieces.send(true);
}

Task<Result<void>> Merger::lay_aside(GroupId id, model::Origin peer, BacklogPiece piece) {
    for (Tries tries(replicas_, id);;) {
        Leading& leading = *CO_TRY(lead_to_merge(id, peer));
        ActiveLead& lead = leading.active;
        Peering next = lead.proposed;
        const bool begins = piece.number == 0 && world_.mono_now() >= lead.backlog_held_until;
        const bool continues = piece.number > 0 && piece.attempt == lead.backlog_attempt &&
                               piece.number == next.backlog.end - next.backlog.first;
        if (next.is_busy() || !(begins || continues) ||
            !leading.writes.seen().covers(piece.since)) {
            co_return fail(Errc::kRetry,
                           "the piece does not continue the backlog of this region's copy");
        }
        CO_TRY(check_stamp(leading, piece.until.newest()));
        CO_TRY(check_piece(piece, store_.find(id)->now().state));
        next.backlog.first = begins ? next.backlog.end : next.backlog.first;
        CHECK(next.backlog.end - next.backlog.first == piece.number, "a backlog lacks no piece");
        next.backlog.brings = piece.is_last ? std::optional(piece.until) : std::nullopt;
        const auto make = [&](Workspace& keys, Merged& merged) -> Result<void> {
            commands::OpenKey& key = *TRY(keys.open(key_of_piece(keys, next.backlog.end++)));
            const bool is_noted = piece.is_last && store_.find(id)->now().state.journal_ms > 0;
            next.backlog.began = is_noted ? keys.writer().dot.hlc : Hlc{};
            merged.peering = next;
            return keys.merge(key, {crdt::set_value(key.core, crdt::Tag::kRegister, {},
                                                    keys.writer(), piece.cells)});
        };
        TryResult tried =
            CO_TRY(proposer_.try_merged(id, piece.until.newest(), make, {}, piece.causes));
        if (std::holds_alternative<PendingWrite>(tried.result)) {
            lead.backlog_attempt = piece.attempt;
            lead.backlog_held_until =
                piece.is_last ? MonoTime{} : world_.mono_now() + kSenderSilentAfter;
            counts_.backlogs += piece.is_last ? 1 : 0;
            co_return co_await await_commit(id);
        }
        CO_TRY(co_await tries.wait(tried));
    }
}

// A limit must never refuse a merge, so a step that fits neither entry nor cache is halved.
Task<Result<void>> Merger::drain(GroupId id) {
    std::size_t cells_max = kCellsOfDrainStep;
    bool labels_later = false;
    for (Tries tries(replicas_, id);;) {
        DrainStep step{*CO_TRY(replicas_.lead_now(id)), cells_max, labels_later};
        if (!step.leading.active.proposed.needs_draining()) {
            co_return Result<void>();
        }
        Result<TryResult> stepped = proposer_.try_merged(id, {}, std::ref(step));
        if (!stepped && stepped.error().code == Errc::kInvalid && !labels_later) {
            labels_later = cells_max == 1;
            cells_max = (cells_max + 1) / 2;
            continue;
        }
        TryResult tried = CO_TRY(std::move(stepped));
        if (!std::holds_alternative<PendingWrite>(tried.result)) {
            cells_max =
                (tries.failed() + 1) % kLoadsOfDrainStep == 0 ? (cells_max + 1) / 2 : cells_max;
            CO_TRY(co_await tries.wait(tried));
            continue;
        }
        tries.note_progress();
        labels_later = false;
        cells_max = std::min(2 * cells_max, kCellsOfDrainStep);
        CO_TRY(co_await upkeep_.remove_keys(id, store_.find(id)->now().state,
                                            std::move(step.unswept)));
        CO_TRY(co_await await_commit(id));
    }
}

}  // namespace distkv::partition
