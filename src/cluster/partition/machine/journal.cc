#include "partition/machine/journal.h"

namespace distkv::partition {

namespace {

// Each step leaves a tombstone for a range, and those slow reads down. So they are few.
constexpr int kStepsOfAJournal = 16;

Bytes journal_row(Hlc previous, ByteView entry) {
    base::Encoder out;
    previous.encode(out);
    out.raw(entry);
    return std::move(out).take();
}

// Returns the stamp under which the entry stands a second time, or 0.
Hlc second_stamp_of(const Entry& entry) {
    if (const auto* const merged = std::get_if<Merged>(&entry.what)) {
        return merged->peering && !merged->adds_to_seen.empty() ? merged->peering->backlog.began
                                                                : Hlc{};
    }
    const auto* const changes = std::get_if<Changes>(&entry.what);
    return changes == nullptr || changes->outcomes.empty() || MUTANT(journal_shows_the_finish)
               ? Hlc{}
               : changes->outcomes.front().decided_at;
}

std::unexpected<Error> journal_lacks(Hlc until) {
    return fail(Errc::kNotFound,
                "the journal lacks changes up to {}: they are too old, or it was "
                "off; begin at a later moment, or now",
                to_string(until));
}

}  // namespace

void add_to_journal(GroupId group, Hlc previous, const Entry& entry, ByteView bytes,
                    storage::Batch& batch) {
    const Hlc at = entry.header.hlc;
    if (at == Hlc{}) {
        return;
    }
    if (const Hlc second = second_stamp_of(entry); second != Hlc{}) {
        batch.put(storage::journal_key(group, {second, at}), journal_row({}, bytes));
    }
    batch.put(storage::journal_key(group, {at}), journal_row(previous, bytes));
}

void remove_from_journal(GroupId group, const Entry& entry, storage::Batch& batch) {
    if (const Hlc second = second_stamp_of(entry); second != Hlc{}) {
        batch.remove(storage::journal_key(group, {second, entry.header.hlc}));
    }
    batch.remove(storage::journal_key(group, {entry.header.hlc}));
}

void fence_journal(GroupId group, Hlc until, storage::Batch& batch) {
    batch.remove_range(storage::journal_rows(group).from,
                       storage::journal_key(group, {Hlc{until.word + 1}}));
    batch.put(storage::journal_key(group, {until}), journal_row(until, {}));
}

// Trimming leaves a fence, which tells feeds that changes are missing up to it. So it stays at or
// below the last write, or it would stop feeds that lack nothing. At a following branch it also
// stays at or below the firm stamp, or taking a write back could remove the fence.
Result<std::optional<storage::Range>> JournalTrimmer::trim(storage::Engine& engine, GroupId id,
                                                           const Record& now, Hlc until) {
    CHECK(now.state.journal_ms > 0, "a replica without a journal has no rows of one");
    const Hlc last =
        std::min(now.seen.newest(), now.state.is_home() ? time::kHlcMax : now.cuts.firm);
    const Duration step = kept_for(now.state.journal_ms) / kStepsOfAJournal;
    if (trimmed_ >= last || trimmed_.ahead_by(step) > until) {
        return std::nullopt;
    }
    until = std::min(until, last);
    CHECK(until > trimmed_, "a fence never moves back");
    storage::Range old{storage::journal_key(id, {{trimmed_.word + 1}}),
                       storage::journal_key(id, {{until.word + 1}})};
    const storage::Presence found = TRY(engine.first(old.from, old.until)).presence;
    if (found == storage::Presence::kWouldBlock) {
        return old;
    }
    if (found == storage::Presence::kFound) {
        storage::Batch batch;
        fence_journal(id, until, batch);
        static_cast<void>(TRY(engine.apply(batch)));
    }
    trimmed_ = until;
    return std::nullopt;
}

JournalWalk::JournalWalk(const model::JournalQuery& query, model::SlotRange slots,
                         model::JournalPage page)
    : query_(query),
      slots_(slots),
      page_(std::move(page)),
      linked_(query.after),
      complete_(query.after) {
    CHECK(query.after <= page_.until);
}

// A page ends only before a row of the chain, which proves that nothing is missing up to there.
Result<bool> JournalWalk::take(ByteView name, ByteView value) {
    const storage::JournalPlace place = TRY(storage::place_of_journal_key(name));
    lacks_until_ = place.at;
    base::Decoder in(value);
    const Hlc previous = TRY(Hlc::decode(in));
    if (place.finished_at == Hlc{}) {
        if (previous > linked_) {
            lacks_until_ = previous;
            return journal_lacks(previous);
        }
        if (page_.entries.empty()) {
            page_.entries = {previous};
        }
        if (place.at > page_.until) {
            return false;
        }
        complete_ = Hlc{place.at.word - 1};
        if (bytes_ + value.size() > query_.bytes_max && (bytes_ > 0 || !query_.insists)) {
            static_cast<void>(cut_short());
            return false;
        }
        linked_ = page_.entries.emplace_back(place.at);
    }
    if (place.at <= page_.until) {
        bytes_ += value.size();
        TRY(add(place, in.rest()));
    }
    return true;
}

Result<void> JournalWalk::take_end() {
    lacks_until_ = page_.newest;
    if (page_.entries.empty()) {
        page_.entries = {page_.newest};
    }
    return page_.newest > linked_ ? journal_lacks(page_.newest) : Result<void>();
}

Result<void> JournalWalk::add(const storage::JournalPlace& place, ByteView bytes) {
    const Entry entry = TRY(decode_entry(bytes, {}));
    if (std::holds_alternative<Clear>(entry.what)) {
        page_.changes.push_back({.at = place.at,
                                 .slot = slots_.from,
                                 .event = "flushdb",
                                 .flushed_until = slots_.until,
                                 .home = entry.header.origin.region});
    }
    const bool is_second = place.finished_at != Hlc{};
    if (const auto* const merged = std::get_if<Merged>(&entry.what)) {
        if (!is_second) {
            return add(place.at, {}, merged->outcome);
        }
        page_.changes.push_back({.at = place.at,
                                 .slot = slots_.from,
                                 .key = model::hidden_key(model::Hidden::kBacklog, ""),
                                 .cause = place.finished_at});
    }
    const auto* const changes = std::get_if<Changes>(&entry.what);
    if (changes == nullptr || (!is_second && second_stamp_of(entry) != Hlc{})) {
        return {};
    }
    for (const Outcome& outcome : changes->outcomes) {
        TRY(add(place.at, entry.header.origin.region, outcome));
    }
    return {};
}

Result<void> JournalWalk::add(Hlc at, model::RegionId home, const Outcome& outcome) {
    if (!outcome.labels) {  // Its leader had no journal.
        return outcome.set.keys.empty() ? Result<void>() : journal_lacks(at);
    }
    commands::add_changes(outcome.set, *outcome.labels,
                          {.at = at,
                           .client = outcome.client.name,
                           .client_region = outcome.client.region,
                           .home = home,
                           .cause = outcome.cause},
                          page_.changes);
    return {};
}

bool JournalWalk::cut_short() {
    CHECK(complete_ <= safe_, "a page never ends beyond the safe time");
    std::erase_if(page_.changes, [this](const model::Change& one) { return one.at > complete_; });
    std::erase_if(page_.entries, [this](Hlc at) { return at > complete_; });
    page_.until = complete_;
    page_.has_more = true;
    return complete_ > query_.after;
}

model::JournalPage JournalWalk::page() && {
    std::erase_if(page_.changes, [this](const model::Change& one) {
        // Both halves of a split have the journal of the whole.
        return one.slot < slots_.from || one.slot >= slots_.until ||
               (query_.key && !one.is_flush() && one.key != *query_.key);
    });
    std::ranges::sort(page_.changes, {},
                      [](const model::Change& one) { return std::tie(one.at, one.slot, one.key); });
    // A feed goes on after `until`, and would get a later change twice.
    CHECK(page_.changes.empty() || page_.changes.back().at <= page_.until);
    return std::move(page_);
}

}  // namespace distkv::partition
