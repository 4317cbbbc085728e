#include "partition/machine/applied_keys.h"

#include "model/hidden.h"
#include "model/scan.h"
#include "partition/machine/staged.h"

namespace distkv::partition {

namespace {

constexpr std::size_t kPoolForgetsKeysMax = 4096;  // Forgetting their slots needs no lookups.

// A read of hidden keys asks by their name, so they share its place.
std::uint64_t hash_of_name(ByteView key) {
    return model::scan_hash(model::is_hidden(key) ? model::name_in(key) : key);
}

}  // namespace

void LastWrites::add(ByteView key, Hlc written) {
    places_.resize(kPlaces);
    Hlc& place = places_[hash_of_name(key) % kPlaces];
    place = std::max(place, written);
}

Hlc LastWrites::last_written(ByteView key) const {
    return places_.empty() ? all_ : std::max(all_, places_[hash_of_name(key) % kPlaces]);
}

Hlc gone_since(const crdt::Header& header, Hlc now) {
    if (!header.expired(now)) {
        return header.has_expired_fields(now) ? now : Hlc{};
    }
    const std::uint64_t ms = std::min(header.expires_ms.value_or(UINT64_MAX), header.fields.all_ms);
    return Hlc::at(WallTime(ms * 1ms));
}

AppliedKeys::AppliedKeys(Store& store, GroupId group)
    : store_(store), group_(group), events_(store.events_of(group)) {}

void AppliedKeys::begin_from(const Record& record) {
    written_ = LastWrites(record.seen.newest());
    transacted_ = LastWrites(record.transactions.last_commit());
}

void AppliedKeys::note_keys(const Staged& staged, const Record& before) {
    if (staged.clears) {
        store_.pool().forget(staged.state.value_or(before.state).slots);
    }
    const bool by_key = (before.state.has_standbys || before.state.commit_wait) && !staged.clears;
    if (!by_key) {
        written_ = LastWrites(staged.seen.newest());
    }
    for (const Staged::Set& set : staged.sets) {
        const std::span changes = staged.changes_of(set);
        if (!set.is_large) {
            store_.pool().apply(group_, {set.in.term, set.in.index, set.at}, set.space, changes);
        }
        for (const storage::EncodedChange& change : changes) {
            if (set.is_large && changes.size() <= kPoolForgetsKeysMax) {
                store_.pool().forget(storage::PartName{set.space, change.slot, change.key});
            } else if (set.is_large) {
                store_.pool().forget(model::SlotRange{change.slot, {change.slot.value + 1}});
            }
            if (by_key) {
                written_.add(change.key, set.at);
            }
        }
    }
    if (staged.takes_back) {
        store_.pool().forget(before.state.slots);
        written_ = LastWrites(staged.seen.newest());
    }
}

void AppliedKeys::note_events(Staged& staged, const Record& before) {
    const Hlc newest = staged.seen.newest();
    events_.stands_at(before.seen.newest());
    if (staged.copied || staged.takes_back) {
        events_.stands_at(newest);
        return;
    }
    events_.newest = newest;
    if (staged.messages.empty() && !events_.changes_asked) {
        return;
    }
    const MonoTime now = store_.world().mono_now();
    for (auto& [at, message] : staged.messages) {
        events_.messages.add(at, now, std::move(message));
    }
    if (!events_.changes_asked) {
        return;
    }
    if (staged.clears) {
        events_.changes.forget_until(newest);
        return;
    }
    for (const Staged::Set& set : staged.sets) {
        std::optional<ByteView> last;
        for (const storage::EncodedChange& change : staged.changes_of(set)) {
            if (std::exchange(last, change.key) != change.key && !model::is_hidden(change.key)) {
                events_.changes.add(set.at, now,
                                    {.name = Bytes(change.key), .text = Bytes(set.writer)});
            }
        }
    }
}

// Notes the keys of transactions, and wakes the requests that wait for them.
void AppliedKeys::note_steps(const Staged& staged, const Record& after) {
    if (staged.clears) {
        transacted_ = LastWrites(after.transactions.last_commit());
    }
    if (staged.steps.empty()) {
        return;
    }
    for (const Staged::Set& set : staged.sets) {
        for (const storage::EncodedChange& change : staged.changes_of(set)) {
            if (set.is_transacted) {
                transacted_.add(change.key, set.at);
                store_.key_waits().wake(group_, change.key);
            }
        }
    }
    for (const auto& [at, step] : staged.steps) {
        if (const auto* const intent = std::get_if<Intent>(&step.what); intent && step.removes) {
            for (const WrittenKeys::Key& key : intent->keys.all) {
                store_.key_waits().wake(group_, key.name);
            }
        }
    }
}

}  // namespace distkv::partition
