// Cells that are too many for one entry: how they are cut into pieces, laid aside, and merged.

#include "commands/active/conflicts.h"
#include "commands/active/merge.h"
#include "crdt/liveness.h"
#include "crdt/void_cell.h"
#include "model/hidden.h"
#include "model/slot.h"
#include "partition/active/cell_walk.h"
#include "partition/active/merger.h"
#include "storage/version_walk.h"

namespace distkv::partition {

using commands::Workspace;
using model::VersionVector;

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

// Nothing was collected that the peer has not seen, so the newest cells tell it everything.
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
            CO_TRY(writes_.try_merged(id, piece.until.newest(), make, {}, piece.causes));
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
        Result<TryResult> stepped = writes_.try_merged(id, {}, std::ref(step));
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
