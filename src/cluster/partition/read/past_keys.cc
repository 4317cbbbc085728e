#include "partition/read/past_keys.h"

#include "crdt/liveness.h"

namespace distkv::partition {

using crdt::KeyState;

namespace {

constexpr std::size_t kWholeCellsMax = 1024;  // Recently removed ones count too.

}  // namespace

PastKeys::PastKeys(Store& store, const StoreMachine& machine, const LastWrites& removed, Hlc as_of)
    : store_(store),
      machine_(machine),
      removed_(removed),
      as_of_(as_of),
      present_(store, machine.now().state),
      whole_(
          [this](ByteView key) -> Result<const KeyState*> { return &*changed_.find(key)->second; }),
      cells_left_(base::limits::kPastElementsMax) {
    for (const auto& [origin, stamp] : machine.now().seen.entries()) {
        seen_.raise({as_of, origin});
    }
}

TryResult PastKeys::needs() {
    return present_.is_complete() ? TryResult{NeedsRows{std::move(missing_)}} : present_.needs();
}

Result<void> PastKeys::take(storage::Load load, KeyState& into) {
    if (!load.state) {
        if (missing_.size() < kLoadAtOnce) {
            missing_.push_back(std::move(load.missing));
        }
        return fail(Errc::kRetry, "not in memory");
    }
    into = *std::move(load.state);
    return {};
}

Result<void> PastKeys::core(model::KeyName& name, KeyState& into) {
    KeyState now;
    TRY(present_.workspace().source().core(name, now));
    const crdt::Header header = crdt::header_of(now);
    const bool is_gone = crdt::type_at(now, header, {}) == crdt::Type::kNone;
    const Hlc written =
        std::max(crdt::last_written(now), is_gone ? removed_.last_written(name.key) : Hlc{});
    // Hidden keys also have expiries in their values.
    const Hlc changed = model::is_hidden(name.key) ? as_of_ : gone_since(header, as_of_);
    same_since_ = std::min(as_of_, std::max({same_since_, written, changed}));
    if (written <= as_of_) {
        into = std::move(now);
        return {};
    }
    TRY(machine_.check_past(as_of_));
    return changed_core(name, into);
}

Result<void> PastKeys::changed_core(model::KeyName& name, KeyState& into) {
    const std::size_t cells_max = std::min(cells_left_, kWholeCellsMax);
    KeyState cells;
    TRY(take(TRY(storage::load_key_as_of(store_.engine(), name, seen_, cells_max)), cells));
    cells_left_ -= std::min(cells_left_, cells.all().size());
    if (cells.whole) {
        changed_[name.key] = std::move(cells);
        return whole_.core(name, into);
    }
    changed_[name.key].reset();
    into = std::move(cells);
    return commands::count_by_index(*this, name, into);
}

Result<void> PastKeys::element(const model::KeyName& name, crdt::Tag tag, ByteView element,
                               KeyState& into) {
    const auto changed = changed_.find(name.key);
    if (changed == changed_.end()) {
        return present_.workspace().source().element(name, tag, element, into);
    }
    if (changed->second) {
        return whole_.element(name, tag, element, into);
    }
    return take(TRY(storage::load_element_as_of(store_.engine(), name, tag, element, seen_)), into);
}

}  // namespace distkv::partition
