// Pages through what is in the store: keys of slots, and the history of a key. Every
// page has a bound, and says where the next one begins.
#pragma once

#include "crdt/header.h"
#include "model/key_name.h"
#include "storage/engine.h"
#include "storage/version_key.h"

namespace distkv::storage {

// One page of results. It ends early at a row that is not in memory: bring `missing` in, and resume
// from `next`.
template <class Item>
struct Page {
    std::vector<Item> items;
    std::optional<Bytes> next;  // nullopt if this is the last page.
    Range missing;              // Empty if nothing was missing.
};

struct ScannedKey {
    model::KeyName name;
    crdt::Type type = crdt::Type::kNone;
    bool expired = false;                     // It does not show any more, and waits to be deleted.
    std::optional<std::uint64_t> expires_ms;  // Since 1970.
    bool has_debris = false;                  // If it has nothing else, it counts as expired.
    Hlc written = {};
    std::uint64_t bytes = 0;  // The size of its name and value.
    crdt::FieldExpiry fields = {};
};

struct PageLimit {
    std::size_t items = 1000;
    std::size_t looked_at = 10'000;  // Keys that show nothing cost a look, too.
};

// Returns the keys visible at `now`, and those that have expired. `range` lies inside one space.
// A key for which `skips` returns true is left out, and its value is not decoded.
Result<Page<ScannedKey>> scan_keys(Engine& engine, const Range& range, Hlc now,
                                   const PageLimit& limit, const Snapshot* at,
                                   const std::function<bool(const model::KeyName&)>& skips = {});

// Every version of every cell of the key that is still there, cell by cell, newest first.
Result<Page<crdt::Effect>> history(Engine& engine, const model::KeyName& name, ByteView from,
                                   const PageLimit& limit, const Snapshot* at);

}  // namespace distkv::storage
