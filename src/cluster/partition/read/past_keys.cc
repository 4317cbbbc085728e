#include "partition/read/past_keys.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "crdt/liveness.h"

namespace distkv::partition {

using base::Result;
using crdt::KeyState;

namespace {

constexpr std::size_t kWholeCellsMax = 1024;  // Recently removed ones count too.

}  // namespace

PastKeys::PastKeys(Store& store, const StoreMachine& machine, const LastWrites& removed,
                   time::Hlc as_of)
    : store_(store),
      machine_(machine),
      removed_(removed),
      as_of_(as_of),
      present_(store, machine.now().state, nullptr),
      whole_([this](base::ByteView key) -> Result<const KeyState*> {
          return &*changed_.find(key)->second;
      }),
      cells_left_(base::limits::kPastElementsMax) {
    for (const auto& [origin, stamp] : machine.now().seen.entries()) {
        seen_.raise({as_of, origin});
    }
}

Attempt PastKeys::needs() {
    return present_.is_complete() ? Attempt{NeedsRows{std::move(missing_)}} : present_.needs();
}

Result<KeyState> PastKeys::take(storage::Load load) {
    if (!load.state) {
        missing_.push_back(std::move(load.missing));
        return base::fail(base::Errc::kRetry, "not in memory");
    }
    return *std::move(load.state);
}

Result<KeyState> PastKeys::core(model::KeyName& name) {
    KeyState now = TRY(present_.workspace().source().core(name));
    const crdt::Header header = crdt::header_of(now);
    const bool is_gone = crdt::type_at(now, header, {}) == crdt::Type::kNone;
    const time::Hlc written =
        std::max(crdt::last_written(now), is_gone ? removed_.last_written(name.key) : time::Hlc{});
    // Hidden keys also have expiries in their values.
    const time::Hlc changed = model::is_hidden(name.key) ? as_of_ : gone_since(header, as_of_);
    same_since_ = std::min(as_of_, std::max({same_since_, written, changed}));
    if (written <= as_of_) {
        return now;
    }
    TRY(machine_.check_past(as_of_));
    return changed_core(name);
}

Result<KeyState> PastKeys::changed_core(model::KeyName& name) {
    const std::size_t cells_max = std::min(cells_left_, kWholeCellsMax);
    KeyState cells =
        TRY(take(TRY(storage::load_key_as_of(store_.engine(), name, seen_, cells_max))));
    cells_left_ -= std::min(cells_left_, cells.all().size());
    if (cells.whole) {
        changed_[name.key] = std::move(cells);
        return whole_.core(name);
    }
    changed_[name.key].reset();
    TRY(commands::count_by_index(*this, name, cells));
    return cells;
}

Result<KeyState> PastKeys::element(const model::KeyName& name, crdt::Tag tag,
                                   base::ByteView element) {
    const auto changed = changed_.find(name.key);
    if (changed == changed_.end()) {
        return present_.workspace().source().element(name, tag, element);
    }
    if (changed->second) {
        return whole_.element(name, tag, element);
    }
    return take(TRY(storage::load_element_as_of(store_.engine(), name, tag, element, seen_)));
}

}  // namespace distkv::partition
