#include "partition/write/plain_sets.h"

#include <algorithm>
#include <span>

#include "model/slot.h"
#include "storage/packed_state.h"
#include "storage/version_key.h"

namespace distkv::partition {

namespace {

// Small limits: each key is compared with those before it, and the buffers are never freed.
constexpr std::size_t kSetsMax = 32;
constexpr std::size_t kValueBytesMax = std::size_t{16} << 10;

bool is_plain(const model::Op& op) {
    const auto* const set = std::get_if<model::Set>(&op.action);
    return set != nullptr && set->when == model::Set::When::kAlways && !set->wants_old &&
           set->lifetime.kind == model::Lifetime::Kind::kStays &&
           set->value.size() <= kValueBytesMax;
}

}  // namespace

base::ByteView PlainSets::prefix_of(const model::KeyName& name) {
    prefix_.clear();
    storage::put_key_prefix(name.space, name.slot, name.key, prefix_);
    return prefix_;
}

bool PlainSets::take(const model::Request& request, const GroupState& state, const Overlay& overlay,
                     storage::MemoryTier& tier) {
    const std::span<const model::Op> ops = request.ops;
    if (ops.empty() || ops.size() > kSetsMax || !request.watched.empty() ||
        !std::ranges::all_of(ops, is_plain)) {
        return false;
    }
    adds_ = {};
    changes_.keys.resize(ops.size());
    for (std::size_t i = 0; i < ops.size(); ++i) {
        storage::KeyChange& change = changes_.keys[i];
        model::KeyName& name = change.name;
        name.space = state.space();
        name.slot = model::slot_of(ops[i].key);
        name.key = ops[i].key;
        const auto pending = overlay.find(prefix_of(name));
        model::VersionVector clears;
        const auto old = pending ? storage::lone_value(*pending, &clears)
                                 : tier.find_lone_value(name.space, name.slot, name.key, &clears);
        if (!old || !state.holds(name.slot) ||
            std::ranges::count(ops.first(i), name.key, &model::Op::key) > 0) {
            return false;
        }
        if (old->version.origin != state.origin) {
            clears.raise(old->version);
        }
        change.effects.resize(1, {.field = {.tag = crdt::Tag::kRegister}});
        crdt::Effect& effect = change.effects[0];
        effect.cell.kind = crdt::Kind::kValue;
        effect.cell.value = std::get<model::Set>(ops[i].action).value;
        effect.cell.clears = std::move(clears);
        change.superseded.assign(1, {effect.field, old->version});
        adds_.bytes += std::ssize(effect.cell.value) - std::ssize(old->bytes);
    }
    return true;
}

model::Reply PlainSets::stamp(model::Dot first) {
    model::Reply reply;
    reply.answers.reserve(changes_.keys.size());
    for (model::Dot dot = first; storage::KeyChange & change : changes_.keys) {
        change.effects[0].cell.dot = dot;
        reply.answers.push_back({.version = dot});
        reply.at = dot.hlc;
        ++dot.hlc.word;
    }
    return reply;
}

void PlainSets::note_pending(std::uint64_t index, Overlay& overlay) {
    for (const storage::KeyChange& change : changes_.keys) {
        overlay.put(index, prefix_of(change.name), change.effects[0]);
    }
}

}  // namespace distkv::partition
