#include "txn/key_pages.h"

#include "crdt/liveness.h"
#include "model/slot.h"
#include "partition/state/entry.h"

namespace distkv::txn {

using commands::Workspace;

namespace {

// A strong page may wait for a standby. So a fetch takes thousands of names whatever the script
// asks for, and more if it has gone through many already.
constexpr std::uint64_t kFetchedNamesMin = model::kScanKeysMax;
constexpr std::uint64_t kFetchedNamesMax = 16 * kFetchedNamesMin;
constexpr std::size_t kKeptBytesOfName = 96;  // Besides its own.
constexpr std::uint64_t kLooksOfWork = 16;    // So many empty slots or open keys make one unit.

crdt::Type type_now(const crdt::KeyState& core, const Workspace& run) {
    return crdt::type_at(core, crdt::header_of(core), run.now());
}

}  // namespace

Result<commands::ListedKeys> KeyPages::list(Workspace& run, SlotId from, std::uint64_t count) {
    if (!locked_at_first_list_) {
        TRY(add_locked(run));
    }
    commands::ListedKeys listed;
    SlotId slot = from;
    for (; slot.value < model::kSlots && listed.keys.size() < count; ++slot.value) {
        if (!is_fetched_[slot.value]) {
            TRY(fetch(run, slot, count));
        }
        const auto names = names_.find(slot);
        if (names == names_.end()) {
            continue;
        }
        for (auto [name, type] : names->second) {
            TRY(run.count_walked(1));
            TRY(run.count_read(name.size()));
            if (const auto open = run.keys().find(name); open != run.keys().end()) {
                type = type_now(open->second.core, run);
            }
            if (type != crdt::Type::kNone) {
                listed.keys.emplace(name, type);
            }
        }
    }
    listed.until = slot;
    TRY(run.spend((slot.value - from.value) / kLooksOfWork));
    return listed;
}

Result<void> KeyPages::add_locked(Workspace& run) {
    locked_at_first_list_ = locked_.size();
    for (const Bytes& name : locked_.names()) {
        TRY(run.spend(1));
        if (!model::is_hidden(name)) {
            names_[model::slot_of(name)][name] = type_now(*locked_.at(name).core, run);
        }
    }
    return {};
}

// A page may end within a slot, or reach into slots that an earlier one has brought.
Result<void> KeyPages::fetch(Workspace& run, SlotId from, std::uint64_t count) {
    const std::uint64_t wanted =
        std::clamp(std::max(count, fetched_names_), kFetchedNamesMin, kFetchedNamesMax);
    std::optional next = model::ScanPlace::at(from);
    do {
        model::ScanPage page = TRY(fetches_.page(*next, wanted));
        for (model::ScannedKey& each : page.keys) {
            TRY(run.spend(1));
            if (const SlotId slot = model::slot_of(each.key); !is_fetched_[slot.value]) {
                ++fetched_names_;
                fetched_bytes_ += kKeptBytesOfName + each.key.size();
                names_[slot].try_emplace(std::move(each.key), static_cast<crdt::Type>(each.type));
            }
        }
        if (fetched_bytes_ > base::limits::kBytesReadMax) {
            return run.spoil(
                {Errc::kInvalid, fmt::format("the request lists more than {} bytes of names; send "
                                             "SCAN alone, and pass the keys in",
                                             base::limits::kBytesReadMax)});
        }
        next = page.next;
    } while (next && (next->hash() != 0 || next->slot() == from));
    const std::uint64_t until = next ? next->slot().value : model::kSlots;
    std::fill_n(is_fetched_.begin() + static_cast<std::ptrdiff_t>(from.value), until - from.value,
                true);
    return {};
}

// Another client may change a key between the count and its lock. The sum is then off by that key.
Result<commands::CountedKeys> KeyPages::count(Workspace& run) {
    if (!counted_) {
        counted_ = TRY(fetches_.count());
    }
    partition::KeyCounts sum{.keys = static_cast<std::int64_t>(counted_->keys),
                             .expiring = static_cast<std::int64_t>(counted_->usage.expiring)};
    TRY(run.spend(run.keys().size() / kLooksOfWork));
    for (const auto& [name, key] : run.keys()) {
        if (key.changed && locked_.is_complete()) {  // Else the run counts for nothing.
            TRY(run.spend(1));
            sum += partition::counted(name, key.core);
            sum -= partition::counted(name, *locked_.at(name).core);
        }
    }
    return commands::CountedKeys{.keys = std::max<std::int64_t>(sum.shown(), 0),
                                 .expiring = std::max<std::int64_t>(sum.expiring, 0)};
}

bool KeyPages::end_run() {
    return std::exchange(locked_at_first_list_, {}).value_or(locked_.size()) == locked_.size();
}

}  // namespace distkv::txn
