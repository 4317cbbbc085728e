#include "partition/replica/evaluation.h"

#include "commands/request.h"
#include "crdt/liveness.h"
#include "model/hidden.h"
#include "model/slot.h"
#include "partition/replica/route.h"
#include "storage/scan.h"

namespace distkv::partition {

using crdt::KeyState;
using storage::BufferPool;
using storage::PartName;

namespace {

constexpr std::size_t kLoadedBytesMax = 16 * base::limits::kValueBytesMax;

constexpr std::uint64_t kWorkOfLookup = 4;

void prefetch_keys(const BufferPool& pool, model::SpaceId space, std::span<const model::Op> ops) {
    std::array<ByteView, BufferPool::kPrefetchedMax> keys;
    ops = ops.first(std::min(ops.size(), keys.size()));
    std::ranges::transform(ops, keys.begin(), [](const model::Op& op) { return ByteView(op.key); });
    pool.prefetch_cores(space, std::span(keys).first(ops.size()));
}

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

Result<void> Evaluation::check_room() const {
    if (loaded_bytes_ > kLoadedBytesMax) {
        return fail(Errc::kInvalid,
                    "the request reads more than " + std::to_string(kLoadedBytesMax) + " bytes");
    }
    return missing_.size() < kLoadAtOnce ? Result<void>() : fail(Errc::kRetry, "not in memory");
}

// A request that meets another partition goes to the driver, so more work here would be wasted.
Result<void> Evaluation::spend(std::uint64_t work) {
    return meets_others_ ? fail(Errc::kRetry, "in another partition") : work_.spend(work);
}

void Evaluation::count_loaded(const KeyState& cells) {
    loaded_bytes_ += sizeof(commands::OpenKey);
    for (const crdt::Effect& each : cells.all()) {
        loaded_bytes_ += each.cell.value.size();
    }
}

Result<void> Evaluation::take(storage::Load load, KeyState& into) {
    if (!load.state) {
        missing_.push_back(std::move(load.missing));
        return fail(Errc::kRetry, "not in memory");
    }
    count_loaded(into = *std::move(load.state));
    return {};
}

BufferPool::Which Evaluation::which() const {
    return writes_to_ ? BufferPool::Which::kNewest : BufferPool::Which::kApplied;
}

// Returns whether the pool has the part.
bool Evaluation::find(const PartName& name, KeyState& into) {
    const bool is_blind = MUTANT(partition_ignores_pending_elements) &&
                          name.tag != PartName::kCore && name.tag != crdt::Tag::kIndex;
    const BufferPool::Found found =
        store_.pool().find(name, is_blind ? BufferPool::Which::kApplied : which(), into);
    if (found == BufferPool::Found::kNothing) {
        return false;
    }
    rests_on_pending_ = rests_on_pending_ || found == BufferPool::Found::kPending;
    count_loaded(into);
    return true;
}

Result<void> Evaluation::core(model::KeyName& name, KeyState& into) {
    TRY(check_room());
    name.space = state_.space();
    name.slot = model::slot_of(name.key);
    if (!state_.holds(name.slot)) {
        meets_others_ = true;
        return fail(Errc::kRetry, "in another partition");
    }
    if (const PartName part = PartName::of(name); !find(part, into)) {
        TRY(take(TRY(storage::load_core(store_.engine(), name)), into));
        store_.pool().keep(part, into);
    }
    if (writes_to_) {
        counted_before_ += counted(name.key, into);
    }
    return {};
}

Result<void> Evaluation::element(const model::KeyName& name, crdt::Tag tag, ByteView element,
                                 KeyState& into) {
    TRY(check_room());
    const PartName part = PartName::of(name, tag, element);
    if (find(part, into)) {
        return {};
    }
    TRY(spend(kWorkOfLookup));
    storage::Load load = TRY(storage::load_element(store_.engine(), name, tag, element));
    if (load.state) {
        store_.pool().keep(part, *load.state);
    } else if (tag != crdt::Tag::kIndex && MUTANT(partition_ignores_missing_elements)) {
        return {};
    } else if (const auto amounts = crdt::amount_tag(tag)) {
        // An element's value and amounts are stored apart, and must be in memory together.
        missing_.push_back(storage::everything_below(storage::element_prefix(name, tag, element)));
        load.missing = storage::everything_below(storage::element_prefix(name, *amounts, element));
    }
    return take(std::move(load), into);
}

// If an element is pending, so is the core of its key, and that has been noted.
std::optional<Bytes> Evaluation::lone_value(const model::KeyName& name, crdt::Tag tag,
                                            ByteView element) {
    const auto value = store_.pool().find_lone_value(PartName::of(name, tag, element), which());
    return value ? std::optional(Bytes(value->bytes)) : std::nullopt;
}

Result<bool> Evaluation::open_keys(const model::Request& request) {
    for (const model::Watched& watched : request.watched) {
        static_cast<void>(keys_.open(watched.key));
    }
    for (std::size_t i = 0; i < request.ops.size(); ++i) {
        const model::Op& op = request.ops[i];
        if (i % BufferPool::kPrefetchedMax == 0) {
            prefetch_keys(store_.pool(), state_.space(), std::span(request.ops).subspan(i));
        }
        // A pipeline may end early. It must not spend all its work on keys that it never reaches.
        if (needs_driver() || (request.is_pipeline && work() > work_max() / 4)) {
            break;
        }
        if (!state_.prefixes.is_set() || !has_key_for_slot(op)) {
            static_cast<void>(keys_.open(op.key));
        }
    }
    if (is_complete()) {
        TRY(keys_.check_unspoiled());
    }
    return is_complete();
}

Result<bool> Evaluation::run(const model::Request& request, std::uint64_t seed,
                             const LastWrites& gone, model::Reply& reply) {
    gone_ = &gone;
    Result<void> ran = commands::evaluate(keys_, request, seed, reply);
    if (!is_complete()) {
        return false;
    }
    TRY(std::move(ran));
    work_.most = UINT64_MAX;
    // A script may use keys that it has not named.
    if (!reply.watched_changed && obeys_prefixes(state_, request)) {
        for (const auto& [name, key] : keys_.keys()) {
            TRY(check_prefix(state_, name));
        }
    }
    return true;
}

std::optional<model::Request> Evaluation::before_large(const model::Request& request,
                                                       const model::Reply& reply) const {
    if (!request.is_pipeline || !work_.is_exceeded() || reply.answers.empty()) {
        return std::nullopt;
    }
    CHECK(reply.answers.size() < request.ops.size());
    model::Request first = request;
    first.ops.resize(reply.answers.size());
    first.is_repeated = true;  // A write that ends early needs an entry.
    return first;
}

std::optional<std::uint64_t> Evaluation::uses_of(ByteView key) {
    if (uses_ == nullptr || !model::goes_by_frequency(state_.limit.eviction)) {
        return std::nullopt;
    }
    has_shown_uses_ = true;
    return uses_->count_of(key, keys_.now());
}

Hlc Evaluation::gone_since() {
    Hlc last = listed_gone_;
    for (const auto& [name, key] : keys_.keys()) {
        last = std::max(last, partition::gone_since(key.header, keys_.now()));
    }
    return last;
}

Result<model::OpReply> Evaluation::evict(ByteView key) {
    CHECK(writes_to_.has_value(), "only a write evicts");
    CHECK(state_.limit.is_set(), "nothing is evicted without a memory limit");
    CHECK(state_.limit.eviction != model::Eviction::kNone, "noeviction evicts nothing");
    CHECK(!model::is_hidden(key), "locks, counters and idempotency keys are never evicted");
    ++evicted_;
    keys_.notify('e', "evicted", key);
    return keys_.act(key, model::Remove{});
}

KeyCounts Evaluation::adds() {
    CHECK(writes_to_.has_value(), "only a write has counted its keys as they were before");
    KeyCounts sum{.evicted = evicted_};
    for (const auto& [name, key] : keys_.keys()) {
        sum += counted(name, key.core);
    }
    sum -= counted_before_;
    return sum;
}

// ---- Listing keys

// Lists and counts the keys of a partition for a request. They are those of the store, as the
// pending writes and then the request itself have changed them.

Result<void> Evaluation::begin_listing() {
    const bool has_all = state_.holds({0}) && state_.holds({model::kSlots - 1});
    if (stored_counts_ == nullptr || !state_.prefixes.ceded.empty() ||
        (!has_all && !state_.rules().has_transactions)) {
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
