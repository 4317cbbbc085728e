#include "partition/write/evaluation.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/limits.h"
#include "base/mutant.h"
#include "commands/coordination/guard.h"
#include "model/slot.h"
#include "partition/route.h"
#include "storage/packed_state.h"

namespace distkv::partition {

using base::Errc;
using base::Result;
using crdt::KeyState;

namespace {

constexpr std::size_t kLoadedBytesMax = 16 * base::limits::kValueBytesMax;

constexpr std::uint64_t kWorkOfLookup = 4;

KeyState unpacked(base::ByteView packed) {
    KeyState cells;
    cells.whole = false;
    storage::unpack(packed, cells);
    return cells;
}

}  // namespace

Result<void> Evaluation::check_room() const {
    if (loaded_bytes_ > kLoadedBytesMax) {
        return base::fail(Errc::kInvalid, "the request reads more than " +
                                              std::to_string(kLoadedBytesMax) + " bytes");
    }
    return missing_.size() < kLoadAtOnce ? Result<void>()
                                         : base::fail(Errc::kRetry, "not in memory");
}

Result<KeyState> Evaluation::take(storage::Load load) {
    if (!load.state) {
        missing_.push_back(std::move(load.missing));
        return base::fail(Errc::kRetry, "not in memory");
    }
    loaded_bytes_ += sizeof(commands::OpenKey);
    for (const crdt::Effect& each : load.state->all()) {
        loaded_bytes_ += each.cell.value.size();
    }
    return *std::move(load.state);
}

Result<KeyState> Evaluation::core(model::KeyName& name) {
    TRY(check_room());
    name.space = state_.space();
    name.slot = model::slot_of(name.key);
    if (!state_.holds(name.slot)) {
        meets_others_ = true;
        return base::fail(Errc::kRetry, "in another partition");
    }
    if (overlay_ == nullptr) {
        return take(TRY(store_.load(name)));
    }
    const auto pending = overlay_->find(storage::key_prefix(name));
    rests_on_overlay_ = rests_on_overlay_ || pending;
    Result<KeyState> state = pending ? unpacked(*pending) : take(TRY(store_.load(name)));
    if (state) {
        counted_before_ += counted(name.key, *state);
    }
    return state;
}

// If an element is in the overlay, so is the core of its key.
Result<KeyState> Evaluation::element(const model::KeyName& name, crdt::Tag tag,
                                     base::ByteView element) {
    TRY(check_room());
    const base::Bytes prefix = storage::element_prefix(name, tag, element);
    CHECK(!rests_on_overlay_ || overlay_ != nullptr);
    const bool is_index = tag == crdt::Tag::kIndex;
    if (rests_on_overlay_ && (is_index || !MUTANT(partition_ignores_pending_elements))) {
        if (const auto pending = overlay_->find(prefix)) {
            return unpacked(*pending);
        }
    }
    storage::Load load{.state = store_.tier().find_element(prefix)};
    if (!load.state) {
        TRY(spend(kWorkOfLookup));
        load = TRY(storage::load_element(store_.engine(), name, tag, element));
        if (load.state) {
            store_.tier().keep_element(prefix, *load.state);
        } else if (!is_index && MUTANT(partition_ignores_missing_elements)) {
            return KeyState();
        } else if (const auto amounts = crdt::amount_tag(tag)) {
            // An element's value and amounts are stored apart, and must be in memory together.
            missing_.push_back(storage::everything_below(prefix));
            load.missing =
                storage::everything_below(storage::element_prefix(name, *amounts, element));
        }
    }
    return take(std::move(load));
}

std::optional<base::Bytes> Evaluation::lone_value(const model::KeyName& name, crdt::Tag tag,
                                                  base::ByteView element) {
    const base::Bytes prefix = storage::element_prefix(name, tag, element);
    const auto pending = rests_on_overlay_ ? overlay_->find(prefix) : std::nullopt;
    if (!pending) {
        return store_.tier().find_lone_element(prefix);
    }
    const auto value = storage::lone_value(*pending);
    return value ? std::optional(base::Bytes(value->bytes)) : std::nullopt;
}

Result<bool> Evaluation::open_keys(const model::Request& request) {
    for (const model::Watched& watched : request.watched) {
        static_cast<void>(keys_.open(watched.key));
    }
    for (const model::Op& op : request.ops) {
        if (needs_driver()) {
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

// Continues after an operation that misses rows, so that all rows are brought in together.
Result<bool> Evaluation::run(const model::Request& request, const LastWrites& gone,
                             model::Reply& reply) {
    for (const model::Watched& watched : request.watched) {
        if (!is_as_it_was(watched, TRY(keys_.open(watched.key))->core, keys_.now(), gone)) {
            Result<bool> is_repeat = commands::has_used_key(keys_, request.ops);
            if (!is_complete()) {
                return false;
            }
            if (TRY(std::move(is_repeat))) {
                break;
            }
            work_ = {};
            reply.watched_changed = true;
            return true;
        }
    }
    std::size_t bytes = 0;
    for (const model::Op& op : request.ops) {
        Result<model::OpReply> answer = keys_.run(op);
        if (needs_driver()) {
            return false;
        }
        if (is_complete()) {
            TRY(add_answer(TRY(std::move(answer)), bytes, reply));
        }
    }
    work_ = {};
    if (obeys_prefixes(state_, request)) {  // A script may use keys that it has not named.
        for (const auto& [name, key] : keys_.keys()) {
            TRY(check_prefix(state_, name));
        }
    }
    return is_complete();
}

std::optional<std::uint64_t> Evaluation::uses_of(base::ByteView key) {
    if (uses_ == nullptr || !model::goes_by_frequency(state_.limit.eviction)) {
        return std::nullopt;
    }
    has_shown_uses_ = true;
    return uses_->count_of(key, keys_.now());
}

time::Hlc Evaluation::gone_since() {
    time::Hlc last = listed_gone_;
    for (const auto& [name, key] : keys_.keys()) {
        last = std::max(last, partition::gone_since(key.header, keys_.now()));
    }
    return last;
}

Result<model::OpReply> Evaluation::evict(base::ByteView key) {
    CHECK(overlay_ != nullptr, "only a write evicts");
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
