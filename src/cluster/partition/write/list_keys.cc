// Lists and counts the keys of a partition for a request. They are those of the store, as the
// pending writes and then the request itself have changed them.
#include "crdt/liveness.h"
#include "model/hidden.h"
#include "partition/write/evaluation.h"
#include "storage/scan.h"

namespace distkv::partition {

namespace {

// Each page counts as full for the limit of the workspace: it does not tell how many deleted keys
// it has passed.
constexpr std::uint64_t kListedPageMin = 16;
constexpr std::uint64_t kListedPageMax = 256;
constexpr std::uint64_t kElementsOfKey = 2;
constexpr std::uint64_t kOpenKeysOfElement = 64;  // A look at so many costs about one in the store.

// Each try begins at the first key again, and a range brings in only its first rows. So a miss
// asks for as many slots as it has passed. Else the time would grow with the square of the keys.
void ask_ahead(model::SpaceId space, model::SlotRange passed, std::uint64_t keys,
               std::vector<storage::Range>& missing) {
    const std::uint64_t ranges = keys / kListedPageMax;
    for (std::uint64_t i = 1; i <= ranges; ++i) {
        const std::uint64_t slot =
            passed.until.value + ((passed.until.value - passed.from.value) * i / ranges);
        if (slot > passed.until.value && slot < model::kSlots) {
            missing.push_back(storage::slots(space, {{slot}, {model::kSlots}}));
        }
    }
}

}  // namespace

Result<void> Evaluation::begin_listing() {
    const bool has_all = state_.holds({0}) && state_.holds({model::kSlots - 1});
    if (stored_counts_ == nullptr || (!has_all && !state_.rules().has_transactions)) {
        return commands::cannot_list_keys();
    }
    if (!has_all) {  // A driver asks all partitions (txn/key_pages.h).
        meets_others_ = true;
        return fail(Errc::kRetry, "in another partition");
    }
    if (!work_.is_exceeded()) {
        work_.most = UINT64_MAX;  // No driver could run it.
    }
    if (!std::exchange(has_listed_, true) && writes_to_) {
        pending_ = store_.pool().pending_cores(*writes_to_);
        rests_on_pending_ = rests_on_pending_ || !pending_.empty();
    }
    return keys_.count_walked((pending_.size() + keys_.keys().size()) / kOpenKeysOfElement);
}

Result<commands::ListedKeys> Evaluation::list_keys(SlotId from, std::uint64_t count) {
    TRY(begin_listing());
    commands::ListedKeys listed = TRY(list_stored(from, count));
    const auto correct = [&](const model::KeyName& name, const crdt::KeyState& core) {
        if (name.slot < from || name.slot >= listed.until || model::is_hidden(name.key)) {
            return;
        }
        const crdt::Header header = crdt::header_of(core);
        listed_gone_ = std::max(listed_gone_, partition::gone_since(header, keys_.now()));
        if (const auto type = crdt::type_at(core, header, keys_.now()); type != crdt::Type::kNone) {
            listed.keys[name.key] = type;
        } else {
            listed.keys.erase(name.key);
        }
    };
    for (const auto& [name, core] : pending_) {
        correct(name, core);
    }
    for (const auto& [name, key] : keys_.keys()) {
        correct(key.name, key.core);
    }
    return listed;
}

Result<commands::ListedKeys> Evaluation::list_stored(SlotId from, std::uint64_t count) {
    commands::ListedKeys listed;
    storage::Range rows = storage::slots(state_.space(), {from, listed.until});
    const std::size_t at_once = std::clamp(count, kListedPageMin, kListedPageMax);
    SlotId last = from;
    for (std::uint64_t passed = 0;;) {
        TRY(keys_.count_walked(at_once * kElementsOfKey));
        auto page = TRY(
            storage::scan_keys(store_.engine(), rows, keys_.now(), {at_once, at_once}, nullptr));
        for (storage::ScannedKey& key : page.items) {
            if (passed++ >= count && key.name.slot != last) {
                listed.until = key.name.slot;
                return listed;
            }
            last = key.name.slot;
            TRY(keys_.count_read(key.name.key.size()));
            if (key.expired) {
                listed_gone_ = std::max(
                    listed_gone_,
                    partition::gone_since({.expires_ms = key.expires_ms, .fields = key.fields},
                                          keys_.now()));
            } else if (!model::is_hidden(key.name.key)) {
                listed.keys.emplace(std::move(key.name.key), key.type);
            }
        }
        if (!page.missing.from.empty()) {
            missing_.push_back(std::move(page.missing));
            ask_ahead(state_.space(), {from, last}, passed, missing_);
            return fail(Errc::kRetry, "not in memory");
        }
        if (!page.next) {
            return listed;
        }
        rows.from = *std::move(page.next);
    }
}

// An expired key counts until it is reaped, as for a DBSIZE that comes alone.
Result<commands::CountedKeys> Evaluation::count_keys() {
    TRY(begin_listing());
    KeyCounts counts = *stored_counts_;
    if (writes_to_) {
        counts += adds();
    }
    for (const auto& [name, core] : pending_) {
        // The others are looked at too, so that all that are missing are brought in together.
        TRY(check_room());
        if (crdt::KeyState stored; take(TRY(store_.load(name)), stored)) {
            counts += counted(name.key, core);
            counts -= counted(name.key, stored);
        }
    }
    if (!is_complete()) {
        return fail(Errc::kRetry, "not in memory");
    }
    return commands::CountedKeys{.keys = counts.shown(), .expiring = counts.expiring};
}

}  // namespace distkv::partition
