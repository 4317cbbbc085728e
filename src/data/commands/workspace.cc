#include "commands/workspace.h"

#include "commands/collections/collection.h"
#include "commands/collections/index.h"
#include "commands/collections/lifetimes.h"
#include "commands/collections/sweep.h"
#include "commands/streams/events.h"
#include "commands/words.h"
#include "model/hidden.h"
#include "storage/trim.h"

namespace distkv::commands {

using crdt::Tag;

namespace {

constexpr std::size_t kBesideCellBytes = 64;
// The estimate of written bytes is far too high for many cells of one key, so a large request gets
// a generous bound here. The true size of its entry is checked later.
constexpr std::size_t kLargeWrittenBytesMax = 4 * base::limits::kFrameBytesMax;
// A key with more changed parts takes several changes, which are trimmed one by one.
constexpr std::size_t kCellsOfChangeMax = 512;

constexpr std::uint64_t kWorkOfKey = 4;
constexpr std::uint64_t kWorkOfPart = 3;
constexpr std::uint64_t kWorkOfWrite = 4;

PartOrder<ByteView> order_of(Tag tag, ByteView element) {
    std::uint64_t head = std::uint64_t{std::to_underlying(tag)} << 56U;
    for (unsigned shift = 56; const char byte : element.substr(0, sizeof head - 1)) {
        head |= std::uint64_t{static_cast<std::uint8_t>(byte)} << (shift -= 8);
    }
    return {head, tag, element};
}

// Tries the last part and its successor before it searches. Commands tend to ask for one element
// several times, or for a range in order.
OpenParts::iterator lower_bound_in_parts(const PartOrder<ByteView>& sought, OpenKey& key) {
    if (key.last_part) {
        OpenParts::iterator near = *key.last_part;
        const auto order = near->first <=> sought;
        if (order == 0 || (order < 0 && (++near == key.parts.end() || near->first >= sought))) {
            return near;
        }
    }
    return key.parts.lower_bound(sought);
}

bool is_of_active_region(const storage::RowName& row) {
    return row.field.owner.is_active();
}

}  // namespace

std::unexpected<Error> too_many_changes() {
    return fail(Errc::kInvalid, "the request's changes do not fit in one log entry; split it");
}

bool OpenKey::is_gone() const {
    return crdt::type_at(core, header, {}) == crdt::Type::kNone;
}

std::uint64_t OpenKey::reap_at_ms() const {
    if (crdt::has_debris(core)) {
        return 0;
    }
    return header.is_inherited && is_gone() ? UINT64_MAX : header.first_expiry_ms();
}

Workspace::Workspace(Source& source, Spare* spare)
    : source_(source),
      spare_(spare),
      buffers_(spare != nullptr && *spare ? std::move(*spare) : std::make_unique<Buffers>()) {}

// The buffers are cleared, because a failed request may have left half a change in them.
Workspace::~Workspace() {
    if (spare_ != nullptr) {
        change_.clear();
        buffers_->effects.clear();
        *spare_ = std::move(buffers_);
    }
}

void Workspace::begin(Hlc now, model::Dot first, model::VersionVector seen) {
    now_ = now;
    first_ = first.hlc;
    dot_ = first;
    seen_ = std::move(seen);
    seen_.forget(model::kLocalOrigin);
}

crdt::Writer Workspace::next_writer() {
    if (has_changes() && seen_.covers(dot_)) {
        ++dot_.hlc.word;
    }
    return writer();
}

base::Rng& Workspace::rng() {
    return rng_ ? *rng_ : rng_.emplace(seed_.value_or(now_.word + first_.word));
}

// ---- Limits

std::unexpected<Error> Workspace::spoil(Error why) {
    return std::unexpected(spoiled_ ? *spoiled_ : spoiled_.emplace(std::move(why)));
}

Result<void> Workspace::check_unspoiled() const {
    return spoiled_ ? std::unexpected(*spoiled_) : Result<void>();
}

Result<void> Workspace::count_walked(std::uint64_t elements) {
    const std::uint64_t most =
        is_large() ? base::limits::kLargeElementsWalkedMax : base::limits::kElementsWalkedMax;
    elements = std::min(elements, most + 1);
    TRY(spend((elements + 1) / 2));
    walked_ += elements;
    if (walked_ > most) {
        return spoil({Errc::kInvalid, "the request visits more than " + std::to_string(most) +
                                          " elements; ask for a range, or scan"});
    }
    return check_unspoiled();
}

Result<void> Workspace::count_read(std::size_t bytes) {
    read_bytes_ += bytes;
    if (read_bytes_ > base::limits::kBytesReadMax) {
        return spoil({Errc::kInvalid, "the request reads more than " +
                                          std::to_string(base::limits::kBytesReadMax) +
                                          " bytes of values; split it"});
    }
    return {};
}

// Bounds what a request writes, since a few bytes of commands can create a large value in each of
// thousands of keys.
Result<void> Workspace::count_written(std::size_t bytes) {
    if (first_ == Hlc{}) {
        return spoil({Errc::kInvalid, "a read-only request tried to write"});
    }
    bytes_ += bytes;
    if (bytes_ > (is_large() ? kLargeWrittenBytesMax : base::limits::kFrameBytesMax)) {
        return spoil(too_many_changes().error());
    }
    ++steps_;
    return {};
}

Result<void> Workspace::count_written(OpenKey& key, std::size_t bytes) {
    TRY(count_written(bytes));
    if (!key.changed && notified_.contains('n')) {
        key.was_missing = crdt::type_at(key.core, key.header, now_) == crdt::Type::kNone;
    }
    key.changed = true;
    seen_.raise(dot_);
    return {};
}

// ---- Loading

Result<OpenKey*> Workspace::open(ByteView name) {
    if (!sees_hidden_ && model::is_hidden(name)) {
        return model::reserved_key();
    }
    if (last_opened_ != nullptr && last_opened_->name.key == name) {
        return last_opened_;
    }
    auto place = keys_.lower_bound(name);
    if (place != keys_.end() && place->first == name) {
        return last_opened_ = &place->second;
    }
    if (name.size() > base::limits::kKeyBytesMax) {
        return refuse("ERR a key has at most " + std::to_string(base::limits::kKeyBytesMax) +
                      " bytes");
    }
    TRY(spend(kWorkOfKey));
    place = keys_.emplace_hint(place, std::piecewise_construct, std::tuple(name), std::tuple());
    OpenKey& key = place->second;
    key.name.key = name;
    if (Result<void> loaded = source_.core(key.name, key.core); !loaded) {
        keys_.erase(place);
        return spoil(std::move(loaded).error());
    }
    key.header = crdt::header_of(key.core);
    key.stored = key.core.summary;
    key.opened_expires_ms = key.header.expires_ms.value_or(UINT64_MAX);
    key.had_elements = !key.stored.written.empty();
    key.is_active = rules().merges && model::travels(name);
    return last_opened_ = &key;
}

Result<crdt::Type> Workspace::type_of(ByteView name) {
    const OpenKey& key = *TRY(open(name));
    const crdt::Type type = crdt::type_at(key.core, key.header, now_);
    return type == crdt::Type::kSiblings ? crdt::Type::kString : type;
}

Result<Part*> Workspace::part(OpenKey& key, Tag tag, ByteView element, bool is_new) {
    const PartOrder<ByteView> sought = order_of(tag, element);
    auto place = lower_bound_in_parts(sought, key);
    if (place != key.parts.end() && (place->first <=> sought) == 0) {
        key.last_part = place;
        return &place->second;
    }
    place = key.parts.emplace_hint(place, std::piecewise_construct,
                                   std::tuple(sought.head, tag, Bytes(element)), std::tuple());
    Part& part = place->second;
    if (!crdt::has_element(tag)) {
        for (const crdt::Effect& cell : key.core.group(tag)) {
            part.cells.put(cell);
        }
    } else if (is_new || !key.had_elements) {
        part.may_lack_strays = key.stored.has_strays && tag != Tag::kIndex;
    } else {
        Result<void> spent = source_.spend(kWorkOfPart);
        Result<void> loaded =
            spent ? source_.element(key.name, tag, element, part.cells) : std::move(spent);
        if (!loaded) {
            key.parts.erase(place);
            return spoil(std::move(loaded).error());
        }
    }
    key.last_part = place;
    return &part;
}

// A key with debris is refused too: the elements of a deleted or expired collection are in no index
// that could be walked here.
Result<bool> Workspace::load_whole(ByteView name, std::uint64_t elements_max,
                                   std::uint64_t bytes_max) {
    const OpenKey& key = *TRY(open(name));
    const crdt::Type type = crdt::type_at(key.core, key.header, now_);
    if (type == crdt::Type::kNone || !crdt::has_element(crdt::tag_of(type)) ||
        crdt::has_debris(key.core) || key.core.summary.of(type) > elements_max ||
        key.core.summary.bytes > bytes_max) {
        return false;
    }
    Collection collection = TRY(Collection::open(*this, name, type));
    for (const Item& item : TRY(collection.elements(0, collection.size()))) {
        collection.want(item.element);
    }
    TRY(check_unspoiled());
    return true;
}

Result<bool> Workspace::has_lost_fields_since(OpenKey& key, Hlc then) {
    if (!key.header.has_expired_fields(now_)) {
        return false;
    }
    const std::uint64_t by_now = TRY(Lifetimes(*this, key).count_expired());
    const Hlc now = std::exchange(now_, then);
    Result<std::uint64_t> by_then = Lifetimes(*this, key).count_expired();
    now_ = now;
    return by_now > TRY(std::move(by_then));
}

// ---- Writing

// A cell that is written twice leaves the workspace only once, so the bytes of its earlier version
// are taken off the count.
Result<void> Workspace::write(OpenKey& key, Part& part, crdt::Effect&& effect) {
    TRY(spend(kWorkOfWrite));
    const auto bytes_of = [&](const crdt::Cell& cell) {
        return kBesideCellBytes + key.name.key.size() + effect.field.element.size() +
               cell.value.size();
    };
    crdt::Cell* const before = part.cells.edit(effect.field);
    if (before != nullptr && part.changed && before->dot.hlc >= first_) {
        bytes_ -= bytes_of(*before);
    } else if (before != nullptr) {
        part.replaced.emplace_back(effect.field.tag, before->dot);
    }
    TRY(count_written(key, bytes_of(effect.cell)));
    if (!crdt::has_element(effect.field.tag)) {
        key.core.put(effect);
    }
    part.changed = true;
    before != nullptr ? void(*before = std::move(effect.cell)) : part.cells.put(std::move(effect));
    return {};
}

// Outside active keyspaces there is a single writer, and all replicas apply its entries in one
// order. So every write that it has seen is settled, and dead cells can be dropped at once. They
// stay in the store for reads of the past until they are trimmed.
Result<void> Workspace::merge(OpenKey& key, crdt::Effects effects) {
    if (effects.empty()) {
        return {};
    }
    TRY(spend(kWorkOfWrite));
    // Every deletion, replacement or expiry of a key passes here, so this is where event streams
    // are protected from them. Only internal commands, such as those of a restore, are exempt.
    if (key.core.summary.of(crdt::Type::kStream) > 0 && !sees_hidden_ &&
        TRY(is_event_stream(*this, key.name.key))) {
        return spoil(keeps_its_events());
    }
    for (const crdt::Effect& effect : effects) {
        if (crdt::needs_whole_key(key.core, effect)) {
            return spoil({Errc::kCorrupt, "a key has elements that its partition has never seen"});
        }
        TRY(count_written(key, effect.cell.value.size()));
    }
    const auto before =
        key.core.summary.nothing_lives() ? std::nullopt : std::optional(key.core.summary);
    if (key.header.expires_ms.value_or(UINT64_MAX) <= now_ms() && !key.is_gone()) {
        ++written_.expired;
        notify('x', "expired", key.name.key);
    } else if (key.header.fields.all_ms <= now_ms()) {
        notify('h', "hexpired", key.name.key);
        notify('g', "del", key.name.key);
    }
    merge_core(key, std::move(effects));
    end_change(key);
    key.written = dot_.hlc;
    if (lag_ms_ > 0 && key.is_gone()) {
        key.opened_expires_ms = UINT64_MAX;
    }
    return before ? sweep_deleted(key, *before) : Result<void>();
}

// Adds to the change that is being made. Returns whether anything is superseded.
bool Workspace::merge_core(OpenKey& key, crdt::Effects&& effects) {
    const model::VersionVector nothing;
    std::vector<storage::RowName> dead =
        storage::merge_and_trim(key.core, effects, key.is_active ? nothing : std::as_const(seen_));
    change_.add(effects, dead);
    const bool supersedes = !dead.empty();
    if (!key.is_active && std::ranges::any_of(dead, is_of_active_region)) {
        std::erase_if(dead, [&](const storage::RowName& row) {
            return std::ranges::count(effects, row.field, &crdt::Effect::field) > 0;
        });
        overwrite_dead(dead);
    }
    return supersedes;
}

// Empties the dead cells of a key that has been active.
//
// A dead row stays in the store until it is trimmed, and may by then have outlived the cell that
// hid it. That is harmless for a removal, but the cells of different regions hide each other's
// values. So each gets a last, empty version. Reads of the past still see the version before.
void Workspace::overwrite_dead(std::span<const storage::RowName> dead) {
    for (const auto& [field, dot] : dead) {
        if (dot.hlc < first_) {
            const model::Dot last{dot_.hlc, dot.origin};
            change_.add(crdt::empty_cell(field, last));
            change_.supersede(field.tag, field.element, last);
        }
    }
}

Result<void> Workspace::sweep_deleted(OpenKey& key, const crdt::Summary& before) {
    for (std::size_t i = 0; i < crdt::kTypes; ++i) {
        const auto type = static_cast<crdt::Type>(i);
        if (before.of(type) > 0 && key.core.summary.of(type) == 0 &&
            crdt::has_element(crdt::tag_of(type))) {
            const crdt::Type trees[] = {type, Lifetimes::kTree};
            const bool has_both = type == crdt::Type::kMap && before.expiring.count > 0;
            TRY(sweep(*this, key, std::span(trees).first(has_both ? 2 : 1), swept_bytes_));
        }
    }
    return {};
}

Result<void> Workspace::store(OpenKey& key, const storage::KeyChange& change) {
    std::size_t bytes = key.name.key.size();
    for (const auto& [field, cell] : change.effects) {
        bytes += kBesideCellBytes + 2 * field.element.size() + cell.value.size();
    }
    TRY(count_written(key, bytes));
    change_.add(change.effects, change.superseded);
    end_change(key);
    return {};
}

void Workspace::end_change(OpenKey& key) {
    const bool has_summary = key.core.summary != key.stored;
    if (has_summary) {
        written_.summaries.push_back(std::move(key.stored));
        key.stored = key.core.summary;
    }
    key.header = crdt::header_of(key.core);
    if (change_count_++ == 0) {
        changes_.reserve(2 * kBesideCellBytes + key.name.key.size() + change_.bytes());
        changes_.raw(storage::kChangeSetHead);
    }
    change_.end(key.name, has_summary ? &key.stored : nullptr, changes_);
}

// Adds a changed part to the change. A removal is stored and marked superseded at once: it hides
// the old value until both are trimmed.
void Workspace::finish(OpenKey& key, ByteView element, Part& part) {
    for (const auto& [tag, dot] : part.replaced) {
        change_.supersede(tag, element, dot);
    }
    const std::size_t cells_before = change_.cells();
    std::vector<storage::RowName> dead;
    for (const crdt::Effect& cell : part.cells.all()) {
        if (cell.cell.dot.hlc >= first_) {
            change_.add(cell);
        }
        const bool is_settled = !key.is_active || cell.cell.dot.origin == model::kLocalOrigin;
        if (is_settled && !crdt::shows(part.cells.all(cell.field.tag), crdt::kNoHeader)) {
            dead.push_back({cell.field, cell.cell.dot});
        }
    }
    if (std::ranges::any_of(dead, is_of_active_region)) {
        overwrite_dead(dead);
    }
    // A change without cells may be left out of the log. The store then keeps the dead cells until
    // a trim.
    part.may_lack_strays |= !dead.empty() && change_.cells() == cells_before;
    for (const storage::RowName& row : dead) {
        part.cells.erase(row.field);
        key.core.erase(row.field);
        change_.supersede(row.field.tag, element, row.dot);
    }
}

// Adds all changed parts of the key. The caller must end the last change.
Result<void> Workspace::finish_parts(OpenKey& key) {
    TRY(Index::write_nodes(*this, key));
    for (auto& [field, part] : key.parts) {
        if (!part.changed) {
            continue;
        }
        TRY(spend(1));
        if (is_large() && change_.cells() >= kCellsOfChangeMax) {
            end_change(key);
        }
        finish(key, field.element, part);
    }
    return {};
}

// Refuses to build on a key that may have expired in true time, while this node's clock lags
// (set_lag()). An element added to it would vanish when the clock catches up, and a new lifetime
// would revive the key in all regions.
Result<void> Workspace::check_surely_lives(const OpenKey& key) {
    const auto is_in_doubt = [this](std::uint64_t first_ms, std::uint64_t last_ms) {
        return last_ms > now_ms() && first_ms <= now_ms() + lag_ms_;
    };
    const crdt::ExpiringFields& fields = key.stored.expiring;
    if (model::is_hidden(key.name.key) ||
        (!is_in_doubt(key.opened_expires_ms, key.opened_expires_ms) &&
         !is_in_doubt(fields.first_ms, fields.last_ms))) {
        return {};
    }
    return spoil(
        {Errc::kInvalid,
         "TRYAGAIN the key or a field may have expired, and this node cannot check its clock until "
         "it hears another; wait, or replace the key by SET or DEL"});
}

Result<Written> Workspace::finish() {
    TRY(check_unspoiled());
    for (auto& [name, key] : keys_) {
        TRY(spend(1));
        if (lag_ms_ > 0 && key.changed) {
            TRY(check_surely_lives(key));
        }
        crdt::Summary& summary = key.core.summary;
        if (!key.changed || summary.written.empty()) {
            continue;
        }
        // An emptied key loses its deadline. In an active keyspace only a client's write may decide
        // that, not a merge or a sweep, since a third region may have added an element
        // concurrently.
        const bool decides = !key.is_active || (dot_.origin.is_active() && key.written >= first_);
        if (decides && key.header.any_setting_lives && !key.header.is_inherited && key.is_gone()) {
            TRY(merge(key, crdt::end_life(key.core, next_writer())));
        }
        TRY(finish_parts(key));
        summary.has_strays = summary.has_strays || key.is_active;
        if (!summary.has_strays && summary.nothing_lives() && !crdt::has_debris(key.core)) {
            summary.written = {};  // No element is left, so the header has nothing to hide.
            merge_core(key, {});
        }
        change_.cells() > 0 || summary != key.stored ? end_change(key) : change_.clear();
    }
    written_.changes =
        change_count_ > 0 ? std::move(changes_).take() : Bytes(storage::kChangeSetHead);
    if (labelling_) {
        written_.labels = TRY(labels());
    }
    return std::move(written_);
}

}  // namespace distkv::commands
