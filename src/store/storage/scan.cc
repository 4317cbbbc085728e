#include "storage/scan.h"

#include "crdt/liveness.h"
#include "storage/key_load.h"

namespace distkv::storage {

namespace {

// Reads the core of the key that the walk is at. Returns the walk's place afterwards.
Result<WalkResult> read_core(VersionWalk& walk, WalkResult place, ByteView key,
                             crdt::KeyState& state) {
    while (place != WalkResult::kEnd && place != WalkResult::kWouldBlock &&
           walk.raw_key().starts_with(key)) {
        const VersionKey at = TRY(walk.key());
        if (place == WalkResult::kAtSummary) {
            state.summary = TRY(crdt::decode_summary(walk.raw_value()));
        } else if (crdt::has_element(at.field.tag)) {
            return place;
        } else {
            state.put(TRY(decode_effect(at, walk.raw_value())));
        }
        place = TRY(walk.next());
    }
    return place;
}

}  // namespace

Result<Page<ScannedKey>> scan_keys(Engine& engine, const Range& range, Hlc now,
                                   const PageLimit& limit, const Snapshot* at,
                                   const std::function<bool(const model::KeyName&)>& skips) {
    Page<ScannedKey> page;
    auto walk = TRY(VersionWalk::over(engine, range, at, nullptr));
    WalkResult place = TRY(walk.seek(range.from));
    Bytes key(range.from);
    for (std::size_t looked = 0; place != WalkResult::kEnd && place != WalkResult::kWouldBlock;
         ++looked) {
        const Bytes prefix(walk.raw_key().substr(0, TRY(extents_of(walk.raw_key())).key));
        key = prefix;
        if (looked == limit.looked_at || page.items.size() == limit.items) {
            page.next = std::move(key);
            return page;
        }
        const VersionKey name = TRY(walk.key());
        crdt::KeyState state;
        state.whole = false;
        if (!skips || !skips(name.name)) {
            place = TRY(read_core(walk, place, prefix, state));
        }
        if (place == WalkResult::kWouldBlock) {
            break;  // The next page reads this key again.
        }
        const crdt::Type type = crdt::type_at(state, {});
        if (type != crdt::Type::kNone || crdt::has_debris(state)) {
            const crdt::Header header = crdt::header_of(state);
            const bool expired = type == crdt::Type::kNone || header.expired(now);
            page.items.push_back({name.name, type, expired, header.expires_ms,
                                  crdt::has_debris(state), crdt::last_written(state),
                                  name.name.key.size() + crdt::value_bytes(state, header),
                                  header.fields});
        }
        key = behind(prefix);
        if (place != WalkResult::kEnd && walk.raw_key().starts_with(prefix)) {
            place = TRY(walk.next_key());
        }
    }
    if (place == WalkResult::kWouldBlock) {
        page.next = std::move(key);
        page.missing = walk.missing();
    }
    return page;
}

Result<Page<crdt::Effect>> history(Engine& engine, const model::KeyName& name, ByteView from,
                                   const PageLimit& limit, const Snapshot* at) {
    Page<crdt::Effect> page;
    Range range = everything_below(key_prefix(name));
    if (!from.empty()) {
        CHECK(from >= range.from && from < range.until);
        range.from = Bytes(from);
    }
    const auto cursor = TRY(engine.cursor(range, at));
    Bytes wanted = range.from;
    Cursor::SeekResult place = TRY(cursor->seek(wanted));
    while (place == Cursor::SeekResult::kAtKey) {
        wanted = Bytes(cursor->key());
        if (page.items.size() == limit.items) {
            page.next = std::move(wanted);
            return page;
        }
        VersionKey key = TRY(decode_version_key(wanted));
        if (!key.is_summary()) {
            page.items.push_back(TRY(decode_effect(std::move(key), cursor->value())));
        }
        wanted += '\0';
        place = TRY(cursor->next());
    }
    if (place == Cursor::SeekResult::kWouldBlock) {
        page.missing = {wanted, range.until};
        page.next = std::move(wanted);
    }
    return page;
}

}  // namespace distkv::storage
