#include "partition/write/evaluation.h"

#include "commands/request.h"
#include "model/slot.h"
#include "partition/route.h"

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
    ++evicted_;
    keys_.notify('e', "evicted", key);
    return keys_.act(key, model::Remove{});
}

KeyCounts Evaluation::adds() {
    KeyCounts sum{.evicted = evicted_};
    for (const auto& [name, key] : keys_.keys()) {
        sum += counted(name, key.core);
    }
    sum -= counted_before_;
    return sum;
}

}  // namespace distkv::partition
