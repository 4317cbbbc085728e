#include "partition/machine/journal.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "base/format.h"
#include "base/mutant.h"

namespace distkv::partition {

using time::Hlc;

namespace {

Bytes journal_row(Hlc previous, ByteView entry) {
    base::Encoder out;
    previous.encode(out);
    out.raw(entry);
    return std::move(out).take();
}

// Returns 0 unless the entry finishes a transaction.
Hlc decision_of(const Entry& entry) {
    const auto* const changes = std::get_if<Changes>(&entry.what);
    return changes == nullptr || changes->outcomes.empty() || MUTANT(journal_shows_the_finish)
               ? Hlc{}
               : changes->outcomes.front().decided_at;
}

std::unexpected<base::Error> journal_lacks(Hlc until) {
    return base::fail(Errc::kNotFound,
                      fmt::format("the journal lacks changes up to {}: they are too old, or it was "
                                  "off; begin at a later moment, or now",
                                  to_string(until)));
}

}  // namespace

void add_to_journal(storage::GroupId group, Hlc previous, const Entry& entry, ByteView bytes,
                    storage::Batch& batch) {
    const Hlc at = entry.header.hlc;
    if (at == Hlc{}) {
        return;
    }
    if (const Hlc decided_at = decision_of(entry); decided_at != Hlc{}) {
        batch.put(storage::journal_key(group, {decided_at, at}), journal_row({}, bytes));
    }
    batch.put(storage::journal_key(group, {at}), journal_row(previous, bytes));
}

void remove_from_journal(storage::GroupId group, const Entry& entry, storage::Batch& batch) {
    if (const Hlc decided_at = decision_of(entry); decided_at != Hlc{}) {
        batch.remove(storage::journal_key(group, {decided_at, entry.header.hlc}));
    }
    batch.remove(storage::journal_key(group, {entry.header.hlc}));
}

void fence_journal(storage::GroupId group, Hlc until, storage::Batch& batch) {
    batch.remove_range(storage::journal_rows(group).from,
                       storage::journal_key(group, {Hlc{until.word + 1}}));
    batch.put(storage::journal_key(group, {until}), journal_row(until, {}));
}

JournalWalk::JournalWalk(const model::JournalQuery& query, model::SlotRange slots,
                         model::JournalPage page)
    : query_(query),
      slots_(slots),
      page_(std::move(page)),
      linked_(query.after),
      complete_(query.after) {
    CHECK(query.after < page_.until);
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
        if (place.at > page_.until) {
            return false;
        }
        complete_ = Hlc{place.at.word - 1};
        if (bytes_ + value.size() > query_.bytes_max && (bytes_ > 0 || !query_.insists)) {
            static_cast<void>(cut_short());
            return false;
        }
        linked_ = place.at;
    }
    if (place.at <= page_.until) {
        bytes_ += value.size();
        TRY(add(place, in.rest()));
    }
    return true;
}

Result<void> JournalWalk::take_end() {
    lacks_until_ = page_.newest;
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
    const auto* const changes = std::get_if<Changes>(&entry.what);
    if (changes == nullptr || (place.finished_at == Hlc{} && decision_of(entry) != Hlc{})) {
        return {};
    }
    for (const Outcome& outcome : changes->outcomes) {
        if (outcome.labels) {
            commands::add_changes(outcome.set, *outcome.labels,
                                  {.at = place.at,
                                   .client = outcome.client.name,
                                   .client_region = outcome.client.region,
                                   .home = entry.header.origin.region,
                                   .cause = outcome.cause},
                                  page_.changes);
        } else if (!outcome.set.keys.empty()) {
            return journal_lacks(place.at);  // Its leader had no journal.
        }
    }
    return {};
}

bool JournalWalk::cut_short() {
    std::erase_if(page_.changes, [this](const model::Change& one) { return one.at > complete_; });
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
    return std::move(page_);
}

}  // namespace distkv::partition
