// Pages of keys. They obey the level as reads do (admit.cc), but always show the present.

#include "storage/scan.h"

#include "partition/read/reads.h"
#include "partition/replica/route.h"
#include "storage/version_key.h"

namespace distkv::partition {

using model::ScanPlace;

namespace {

constexpr storage::PageLimit kLookAtOnce{.items = 1000, .looked_at = 2000};
// Hidden keys are at the end of their slots. So their scan seeks often, and reads little each time.
constexpr storage::PageLimit kLookBetweenSeeks{.items = 8, .looked_at = 64};
constexpr int kSeeksAtOnce = 128;
// No cursor can point between keys of one position, so they may exceed the bytes of a page.
constexpr std::size_t kPositionBytesMax = 8 * model::kScanBytesMax;

}  // namespace

// Cuts the keys of a partition into pages of a scan (model/scan.h).
class ScanWalk {
public:
    explicit ScanWalk(const model::Scan& scan)
        : scan_(scan),
          slot_(scan.from.slot()),
          finds_(!scan.is_by_position && scan.from.hash() != 0) {}

    // Looks at some more keys of the slots below `until`. Returns Scanned if the page is complete.
    Result<TryResult> go_on(storage::Engine& engine, SlotId until);

    // Takes the next key in the order of the store. Returns false if the page ends before this key.
    bool take(storage::ScannedKey key);

    // Call at the end of the keys. Returns Yield if the resume key is gone; its slot starts over.
    Result<TryResult> end();

    // Where to resume in the store; empty means at the beginning of slot().
    Bytes at;
    [[nodiscard]] SlotId slot() const { return slot_; }

    Hlc as_of;             // One moment for the whole page: a later one would need a new promise.
    model::SpaceId space;  // `at` is a row of this one.

    model::ScanPage page;

private:
    storage::PageLimit next_look();
    [[nodiscard]] bool is_of_another_page(SlotId slot, ByteView key) const;
    bool add_by_position(model::ScannedKey key);
    void close_slot();

    model::Scan scan_;
    SlotId slot_;  // The slot of the last key.
    bool finds_;   // Still skipping keys, up to the one that ended the last page.
    std::size_t bytes_ = 0;
    std::size_t others_ = 0;      // Keys that it has passed because they are of another kind.
    std::size_t look_ahead_ = 1;  // The next look reads so many keys more than the page lacks.

    // In a scan by position, the keys of the present slot wait here until all of it has been read.
    std::multimap<std::uint64_t, model::ScannedKey> of_slot_;
    std::uint64_t until_position_ = model::kScanPositions;  // Falls when the page overflows.
};

// Reading a key decodes its value, so the first look reads only what was asked for, and one key
// that shows whether the slot has ended.
storage::PageLimit ScanWalk::next_look() {
    const std::size_t lacking =
        scan_.keys_min - std::min(scan_.keys_min, page.keys.size() + of_slot_.size());
    const std::size_t most = kLookAtOnce.items;
    const std::size_t ahead = std::exchange(look_ahead_, std::min(most, 4 * look_ahead_));
    return {.items = std::min(lacking, most - ahead) + ahead, .looked_at = kLookAtOnce.looked_at};
}

Result<TryResult> ScanWalk::go_on(storage::Engine& engine, SlotId until) {
    for (int n = 0; n < (scan_.hidden ? kSeeksAtOnce : 1); ++n) {
        storage::Range rows = storage::slots(space, {slot_, until});
        if (!at.empty()) {
            rows.from = at;
        }
        if (scan_.hidden) {
            const model::KeyName first{space, storage::slot_of(rows.from),
                                       model::hidden_key(*scan_.hidden, {})};
            rows.from = std::max(rows.from, storage::key_prefix(first));
        }
        auto found = TRY(storage::scan_keys(engine, rows, as_of,
                                            scan_.hidden ? kLookBetweenSeeks : next_look(), nullptr,
                                            [this](const model::KeyName& name) {
                                                return is_of_another_page(name.slot, name.key);
                                            }));
        bool full = false;
        for (auto key = found.items.begin(); key != found.items.end() && !full; ++key) {
            full = !take(std::move(*key));
        }
        if (full || !found.next) {
            return end();
        }
        at = *std::move(found.next);
        if (!found.missing.from.empty()) {
            return TryResult{NeedsRows{{std::move(found.missing)}}};
        }
    }
    return TryResult{Yield{}};
}

bool ScanWalk::take(storage::ScannedKey key) {
    CHECK(!page.next, "a page that has ended takes no more keys");
    const bool new_slot = key.name.slot != slot_;
    if (finds_ && !new_slot) {
        finds_ = model::scan_hash(key.name.key) != scan_.from.hash();
        return true;
    }
    if (finds_) {
        return false;  // The resume key was not found; end() reports that.
    }
    if (new_slot) {
        close_slot();
        if (page.next) {
            return false;
        }
    }
    const bool is_cut = page.keys.size() >= model::kScanKeysMax || bytes_ >= scan_.bytes_max;
    if (is_cut && !new_slot && !scan_.is_by_position) {
        page.next = ScanPlace::at(slot_, model::scan_hash(page.keys.back().key));
        return false;
    }
    if (new_slot &&
        (is_cut || page.keys.size() >= scan_.keys_min || others_ >= model::kScanKeysMax)) {
        page.next = ScanPlace::at(key.name.slot);
        return false;
    }
    slot_ = key.name.slot;
    if (scan_.is_for_copy ? !model::is_copied(key.name.key)
                          : model::hidden_kind(key.name.key) != scan_.hidden) {
        ++others_;
    } else if (!key.expired) {
        model::ScannedKey found{std::move(key.name.key), static_cast<std::uint8_t>(key.type)};
        if (scan_.is_by_position) {
            return add_by_position(std::move(found));
        }
        bytes_ += scan_.is_for_copy ? key.bytes : found.key.size();
        page.keys.push_back(std::move(found));
    }
    return true;
}

bool ScanWalk::is_of_another_page(SlotId slot, ByteView key) const {
    if (!scan_.is_by_position || slot != slot_) {
        return false;
    }
    const std::uint64_t position = model::scan_hash(key) % model::kScanPositions;
    return ScanPlace::at(slot, position) < scan_.from || position >= until_position_;
}

// A slot that does not fit begins a page of its own, which keeps the lowest positions.
bool ScanWalk::add_by_position(model::ScannedKey key) {
    const std::uint64_t position = model::scan_hash(key.key) % model::kScanPositions;
    if (is_of_another_page(slot_, key.key)) {
        return true;
    }
    bytes_ += key.key.size();
    of_slot_.emplace(position, std::move(key));
    while (page.keys.size() + of_slot_.size() > model::kScanKeysMax || bytes_ > scan_.bytes_max) {
        if (!page.keys.empty()) {
            of_slot_.clear();
            page.next = ScanPlace::at(slot_);
            return false;
        }
        const std::uint64_t highest = of_slot_.rbegin()->first;
        if (highest == of_slot_.begin()->first) {
            return of_slot_.size() <= model::kScanKeysMax && bytes_ <= kPositionBytesMax;
        }
        for (auto one = of_slot_.lower_bound(highest); one != of_slot_.end();
             one = of_slot_.erase(one)) {
            bytes_ -= one->second.key.size();
        }
        until_position_ = highest;
    }
    return true;
}

void ScanWalk::close_slot() {
    for (auto& [position, key] : std::exchange(of_slot_, {})) {
        page.keys.push_back(std::move(key));
    }
    if (until_position_ < model::kScanPositions) {
        page.next = ScanPlace::at(slot_, until_position_);
    }
}

Result<TryResult> ScanWalk::end() {
    if (std::exchange(finds_, false)) {
        at.clear();
        slot_ = scan_.from.slot();
        return TryResult{Yield{}};
    }
    if (of_slot_.size() > model::kScanKeysMax ||
        (!of_slot_.empty() && bytes_ > kPositionBytesMax)) {
        return fail(Errc::kInvalid,
                    "slot " + std::to_string(slot_.value) +
                        " has more keys with the same hash than a page holds; list them with KEYS");
    }
    close_slot();
    return TryResult{Scanned{}};
}

// An acknowledged transaction may still have intents, and a scan would miss its keys.
Task<Result<void>> Reads::await_intents(GroupId id, Hlc until) {
    for (;;) {
        const auto& intents = CO_TRY(replicas_.here(id)).machine.now().transactions.intents();
        const auto found =
            std::ranges::find_if(intents, [&](const auto& one) { return one.second.at <= until; });
        if (found == intents.end()) {
            co_return Result<void>();
        }
        TryResult lock{AwaitLock{found->second.first_key()}};
        CO_TRY(co_await replicas_.wait(id, lock, {}));
    }
}

// Once the state is recent enough for the level, it only gets newer. In a strong scan only a leader
// may report a key as expired.
Task<Result<model::ScanPage>> Reads::scan(GroupId id, model::Scan scan) {
    const consistency::Need need = consistency::need_of(scan.context);
    Way way = Way::kLease;
    if (!need.needs_home()) {
        way = admission_.way_for(id, CO_TRY(replicas_.here(id)), need);
    }
    const bool strong = way == Way::kLease;
    CO_TRY(co_await admission_.prepare(id, scan.context, way));
    const Hlc newest = CO_TRY(replicas_.here(id)).machine.now().seen.newest();
    const Hlc until = strong ? newest : Basis{need}.intents_until(newest);
    CO_TRY(co_await await_intents(id, until));
    ScanWalk walk(scan);
    for (Tries tries(replicas_, id);;) {
        const Bytes before = walk.at;
        TryResult tried = CO_TRY(try_scan(id, scan, way, walk));
        if (walk.at > before) {  // A page reads all of a slot, however large that is.
            tries.note_progress();
        }
        if (std::holds_alternative<Scanned>(tried.result)) {
            CHECK(walk.page.keys.size() <= model::kScanKeysMax);
            const GroupState& state = store_.find(id)->now().state;
            const bool for_time = CommitWait::holds_back(state, need);
            if (strong ? state.is_home() : StandbyGate::holds_reads_back(state, need)) {
                CO_TRY(co_await await_held_back(id, walk.page.at, way));
            }
            if (for_time) {
                // Operators count keys, and must be able to while the clock has no bound.
                const Result<void> passed = co_await replicas_.commit_wait().await(walk.page.at);
                if (scan.keys_min > 0) {
                    CO_TRY(passed);
                }
            }
            co_return std::move(walk.page);
        }
        CO_TRY(co_await tries.wait(tried));
    }
}

// The leader of a following branch answers a strong scan that only counts.
Result<TryResult> Reads::try_scan(GroupId id, const model::Scan& scan, Way way, ScanWalk& walk) {
    const LocalReplica replica = TRY(replicas_.here(id));
    const bool strong = way == Way::kLease;
    const Record& record = replica.machine.now();
    TRY(check_route(record.state, scan.context.keyspace, scan.policy_version));
    if (strong && (scan.keys_min > 0 || record.state.is_home())) {
        TRY(standbys_.check_permission(id, replica));
    }
    TRY(check_slot(record.state, scan.from.slot()));
    Basis basis{consistency::need_of(scan.context), way};
    TRY(admission_.admit(id, replica, scan.epoch, basis));
    TRY(admission_.admit_as_peer(record, basis, scan.context));
    if (scan.keys_min == 0 && !record.state.is_counted()) {
        return fail(Errc::kRetry, "the partition has just split, and is counting its keys");
    }
    Leading* const leading = basis.leading;
    walk.page.keys_there = static_cast<std::uint64_t>(record.counts.shown());
    walk.page.at = record.seen.newest();
    walk.page.usage = {.expiring = static_cast<std::uint64_t>(record.counts.expiring),
                       .bytes = record.counts.size(),
                       .evicted = static_cast<std::uint64_t>(record.counts.evicted)};
    if (scan.keys_min == 0 || (scan.hidden && record.counts.hidden == 0)) {
        return TryResult{Scanned{}};
    }
    if (walk.as_of == Hlc{}) {
        if (scan.is_in_advance && walk.page.keys_there > scan.keys_min) {
            walk.page.next = scan.from;
            return TryResult{Scanned{}};
        }
        walk.as_of =
            leading != nullptr ? replicas_.expiry_time(*leading) : Hlc::at(clock_.stamping_wall());
        walk.space = record.state.space();
    }
    if (walk.space != record.state.space()) {
        return fail(Errc::kRetry, "this region was resynchronised during the scan");
    }
    CHECK(!strong || leading != nullptr);
    if (strong && record.counts.expiring > 0 &&
        !replicas_.ceiling_covers(id, replica, *leading, walk.as_of)) {
        return TryResult{AwaitCeiling{walk.as_of}};
    }
    return walk.go_on(store_.engine(), record.state.slots.until);
}

}  // namespace distkv::partition
