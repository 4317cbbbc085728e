#include "commands/copies/pieces.h"

#include "commands/active/counters.h"
#include "commands/active/merge.h"
#include "commands/collections/index.h"
#include "commands/coordination/sagas.h"
#include "commands/copies/fill.h"
#include "commands/evaluate.h"
#include "commands/families.h"
#include "commands/keys/whole_value.h"
#include "commands/streams/stream.h"
#include "crdt/elements.h"
#include "crdt/position.h"
#include "crdt/types/hyperloglog.h"
#include "crdt/types/siblings.h"
#include "crdt/types/string.h"
#include "model/hidden.h"
#include "model/slot.h"

namespace distkv::commands {

using crdt::Type;
using model::Change;

void fields(auto& f, base::Like<Piece> auto& piece) {
    f.maybe(piece.change, "has a change");
    f.bytes(piece.next, 2 * base::limits::kElementBytesMax);
    f(piece.lacks_value);
}

namespace {

constexpr ByteView kReadPieceRow = "readpiece";
constexpr ByteView kWritePieceRow = "writepiece";
constexpr std::uint64_t kPieceBytes = std::uint64_t{256} << 10;  // Unless one element is larger.
constexpr std::uint64_t kBesideElementBytes = 64;
// Only one piece keeps the order of a small hash's fields.
static_assert(kSmallBytesMax + (kSmallElementsMax * kBesideElementBytes) < kPieceBytes);

bool has_elements(Type type) {
    return type != Type::kNone && crdt::has_element(crdt::tag_of(type));
}

bool has_more_than_a_value(const Change& change) {
    return change.type < crdt::kTypes && !has_elements(static_cast<Type>(change.type)) &&
           !change.elements.empty();
}

// The next piece is identified by its sort key, not by its rank. Ranks shift when earlier elements
// are removed, and the copy would then skip some.
Result<void> read_elements(Workspace& keys, OpenKey& key, ByteView from, std::uint64_t most,
                           Piece& piece) {
    const auto type = static_cast<Type>(piece.change->type);
    Collection collection(keys, key, type);
    const std::uint64_t usual = (key.core.summary.bytes / collection.size()) + kBesideElementBytes;
    const std::uint64_t first = from.empty() ? 0 : TRY(collection.rank(from));
    std::uint64_t bytes = 0;
    std::vector<Change::Element>& elements = piece.change->elements;
    for (Item& item : TRY(collection.items(first, std::min(most, 1 + (kPieceBytes / usual))))) {
        bytes += item.element.size() + item.value.size();
        if (bytes > kPieceBytes && !elements.empty()) {
            break;
        }
        elements.push_back(
            {std::move(item.element),
             type == Type::kSortedSet ? crdt::encode_score(item.score) : std::move(item.value),
             item.expires_ms});
    }
    if (const std::uint64_t next = first + elements.size(); next < collection.size()) {
        piece.next = TRY(Index(keys, key, type).leaf_at(next)).sort_key;
    }
    return {};
}

Result<void> read_value(Workspace& keys, OpenKey& key, Piece& piece) {
    const auto type = static_cast<Type>(piece.change->type);
    if (type == Type::kBoundedCounter) {
        return copy_counter(keys, key, *piece.change);
    }
    piece.change->value = type == Type::kFlag ? "1" : TRY(whole_value_of(keys, key.name.key)).bytes;
    return {};
}

// All siblings go into one piece, because a client could replace them between two reads.
Result<void> read_with_siblings(Workspace& keys, OpenKey& key, Piece& piece) {
    const auto all = TRY(crdt::living_siblings(key.core.group(crdt::Tag::kSiblings), key.header));
    Result<void> shown = read_value(keys, key, piece);
    if (all.size() == 1) {
        return shown;
    }
    std::size_t bytes = piece.change->value.value_or("").size();
    for (const crdt::SiblingValue& sibling : all) {
        bytes += sibling.value.size();
    }
    const bool fit = bytes <= kPieceStringBytesMax;
    if (!shown && !fit) {
        return refuse(too_large_siblings());
    }
    piece.change->type = std::to_underlying(shown ? Type::kString : Type::kSiblings);
    for (const crdt::SiblingValue& sibling : all) {
        piece.change->elements.push_back(
            {{}, fit ? model::MaybeBytes(sibling.value) : std::nullopt});
    }
    return {};
}

Result<void> run_read_piece(Invocation& call) {
    OpenKey& key = *TRY(call.keys.open(call.words[1]));
    Piece piece = TRY(piece_of(call.keys, key, call.words[2], UINT64_MAX));
    if (piece.change && piece.change->value && piece.change->value->size() > kPieceStringBytesMax) {
        piece.lacks_value = true;
        piece.change->value = Bytes();
    }
    call.out.encoded(base::to_bytes(piece));
    return {};
}

// ---- Writing. The change is untrusted.

// Whether a hidden key of that kind may hold the change. Nodes resume sagas without any client
// asking, so their contents are validated here. Other values are validated when a command reads
// them.
bool fits_hidden_key(model::Hidden kind, const Change& change) {
    using enum model::Hidden;
    const auto type = static_cast<Type>(change.type);
    switch (kind) {
        case kSaga:
            return type == Type::kString && (!change.value || decode_saga(*change.value));
        case kRunningSaga:
            return type == Type::kString && (!change.value || decode_saga_steps(*change.value));
        case kIdempotency:
        case kLock:
        case kStock:
        case kSequence:
        case kCursor:
            return type == Type::kString || type == Type::kSiblings;
        case kReservations:
            return type == Type::kMap;
        case kDeadlines:
            return type == Type::kSortedSet;
        case kFailures:
            return type == Type::kStream;
        case kCounter:
            return type == Type::kBoundedCounter;
        case kConflicts:
        case kBacklog:
        case kLateMerges:
            break;
    }
    return false;
}

Result<void> write_element(Collection& collection, Type type, const Change::Element& element) {
    if (element.value &&
        (type == Type::kList ? !crdt::decode_position(element.name)
         : type == Type::kSortedSet
             ? element.value->size() != 8 || std::isnan(crdt::decode_score(*element.value))
             : type != Type::kMap && type != Type::kStream && !element.value->empty())) {
        return refuse("ERR an element does not fit the type of its key");
    }
    if (element.expires_ms != 0 && type != Type::kMap) {
        return refuse("ERR only the field of a hash can have a lifetime");
    }
    static_cast<void>(TRY(element.value
                              ? collection.put(element.name, *element.value, element.expires_ms)
                              : collection.remove(element.name)));
    return {};
}

// Writes siblings as one SET whose cell holds all values, each with a dot of its own.
Result<void> write_siblings(Workspace& keys, OpenKey& key, const Change& change) {
    static_cast<void>(TRY(keys.act(change.key, model::Remove{})));
    crdt::SiblingValues all;
    for (const Change::Element& element : change.elements) {
        all.push_back({keys.next_writer().dot, *element.value});
        TRY(keys.count_written(key, kBesideElementBytes));
    }
    Bytes values = crdt::encode_siblings(all);
    if (values.size() > base::limits::kValueBytesMax) {
        return refuse("ERR the siblings of a key must fit into one value together");
    }
    crdt::Writer writer = keys.writer();
    writer.keeps_siblings = true;
    crdt::Effects effects = TRY(crdt::string_set(key.core, {}, {}, writer)).effects;
    const auto cell = std::ranges::find(effects, crdt::Tag::kSiblings,
                                        [](const crdt::Effect& one) { return one.field.tag; });
    CHECK(cell != effects.end());
    cell->cell.value = std::move(values);
    return keys.merge(key, std::move(effects));
}

Result<void> write_value(Workspace& keys, const Change& change) {
    const auto type = static_cast<Type>(change.type);
    OpenKey& key = *TRY(keys.open(change.key));
    if ((type == Type::kString || type == Type::kSiblings) && !change.elements.empty() &&
        !lacks_siblings(change) && !model::is_hidden(change.key)) {
        return write_siblings(keys, key, change);
    }
    if (type == Type::kString ||
        (type == Type::kHyperLogLog && crdt::Sketch::decode(*change.value))) {
        return replace_value(keys, change.key, {type, *change.value, {}});
    }
    if (type == Type::kFlag) {
        return keys.merge(key, TRY(crdt::flag_enable(key.core, keys.next_writer())).effects);
    }
    if (type != Type::kBoundedCounter ||
        model::hidden_kind(change.key) != model::Hidden::kCounter) {
        return refuse("ERR this key cannot hold that value; check its type");
    }
    return fill_counter(keys, key, change);
}

// The key may already be newer than the change, if the snapshot's scan read it later. The change is
// applied anyway, and the changes that follow it bring the key up to date again.
Result<void> run_write_piece(Invocation& call) {
    Result<Change> decoded = base::from_bytes<Change>(call.words[2], {}, base::ByType{});
    if (!decoded) {
        return refuse("ERR this is no change: " + decoded.error().detail);
    }
    Change& change = *decoded;
    change.key = call.words[1];
    const auto type = static_cast<Type>(change.type);
    if (change.type >= crdt::kTypes || !model::travels(change.key) ||
        change.value.value_or("").size() > base::limits::kValueBytesMax) {
        return refuse("ERR no key can have this name, type or size");
    }
    if (const auto kind = model::hidden_kind(change.key);
        kind && type != Type::kNone && !fits_hidden_key(*kind, change)) {
        return refuse(
            "ERR this key is reserved, and no node writes such a value to it; use an unchanged "
            "copy");
    }
    Workspace& keys = call.keys;
    const Type found = look_at(TRY(keys.open(change.key))->core, keys.now()).type;
    if (found == Type::kBoundedCounter && type == found) {
        return {};  // The counter survived a FLUSHDB, and knows of sales that the copy lacks.
    }
    if (found != Type::kNone && (found != type || (change.is_whole && has_elements(type)))) {
        static_cast<void>(TRY(keys.act(change.key, model::Remove{})));
    }
    if (has_elements(type)) {
        for (const Change::Element& element : change.elements) {
            Collection collection = TRY(Collection::open(keys, change.key, type));
            TRY(write_element(collection, type, element));
        }
    } else if (change.value) {
        TRY(write_value(keys, change));
    }
    if (TRY(keys.open(change.key))->header.expires_ms != change.expires_ms) {
        const model::Lifetime until{model::Lifetime::Kind::kUntil,
                                    static_cast<std::int64_t>(change.expires_ms.value_or(0))};
        static_cast<void>(TRY(
            keys.act(change.key, model::Expire{change.expires_ms ? until : model::Lifetime()})));
    }
    const ByteView event = has_more_than_a_value(change) ? kRestoreStateEvent : "restore";
    keys.notify('g', type == Type::kNone ? "del" : event, change.key);
    if (found == Type::kStream && type == Type::kNone) {
        keys.notify('g', kStreamResetEvent, change.key);
    }
    return {};
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kCopyCommands = {
    {kReadPieceRow, 3, flag::kReadonly | flag::kNoScript | flag::kHidden | flag::kInternal,
     kOneKey, "copy", "-", "Reads a piece of a key.", run_read_piece},
    {kWritePieceRow, 3, flag::kWrite | flag::kNoScript | flag::kHidden | flag::kInternal,
     kOneKey, "copy", "-", "Applies a change to a key.", run_write_piece},
};
// clang-format on

Result<Piece> piece_of(Workspace& keys, OpenKey& key, ByteView from, std::uint64_t elements_max) {
    const KeyView view = look_at(key.core, keys.now());
    Piece piece;
    if (view.exists()) {
        piece.change = {.type = std::to_underlying(view.type),
                        .is_whole = from.empty() || !has_elements(view.type),
                        .expires_ms = view.header.expires_ms};
        TRY(has_elements(view.type) ? read_elements(keys, key, from, elements_max, piece)
            : view.has_siblings     ? read_with_siblings(keys, key, piece)
                                    : read_value(keys, key, piece));
    }
    return piece;
}

model::Op read_piece(ByteView key, ByteView from) {
    return {Bytes(model::is_hidden(key) ? model::name_in(key) : key),
            model::Call{.words = {kReadPieceRow, key, from}}};
}

Result<Piece> piece_in(const model::OpReply& reply, ByteView key) {
    const ByteView bytes = TRY(bytes_in(reply));
    Piece piece = TRY(base::from_bytes<Piece>(bytes));
    if (piece.change) {
        piece.change->key = key;
        piece.change->slot = model::slot_of(key);
    }
    return piece;
}

std::string too_large_siblings() {
    return fmt::format(
        "SIBLINGS its values have more than {} bytes together; replace them by SIBLINGS SET",
        kPieceStringBytesMax);
}

bool lacks_siblings(const Change& change) {
    return has_more_than_a_value(change) &&
           std::ranges::any_of(change.elements, [](const auto& element) { return !element.value; });
}

std::vector<Bytes> write_piece(const Change& change) {
    CHECK(!change.is_flush());
    if (!change.value && has_more_than_a_value(change)) {
        // A node of release 1.0 would silently skip a step without a value. With this dummy value
        // it refuses the step instead.
        Change with_value = change;
        with_value.value = "0";
        return write_piece(with_value);
    }
    base::Encoder out;
    change.encode(out);
    return {Bytes(kWritePieceRow), change.key, std::move(out).take()};
}

model::Op remove_whole(ByteView key) {
    return {Bytes(model::is_hidden(key) ? model::name_in(key) : key),
            model::Call{
                .words = model::CallWords::of(write_piece({.key = Bytes(key), .is_whole = true})),
                .writes = true}};
}

// A partition's name is the least number that lies in it, as in service::named_partitions().
model::Op remove_fill_cursor(model::SlotRange slots) {
    const Bytes tag = tag_in(slots);
    return remove_whole(model::hidden_key(model::Hidden::kCursor, tag.substr(1, tag.size() - 2)));
}

Result<void> rehearse(const Change& change, model::Mode mode) {
    const crdt::KeyState missing;
    WholeKeys source([&missing](ByteView) { return &missing; });
    Workspace keys(source);
    const model::Dot first{Hlc{1}, {model::RegionId{1}, 1}};
    EscrowState escrow;
    if (rules_of(mode).merges) {
        keys.set_active({.slots = {}, .origin = first.origin, .escrow = &escrow});
    }
    keys.begin(first.hlc, first);
    const Fill fill{.run = 1, .until = 1, .steps = {{1, write_piece(change)}}};
    const model::OpReply reply = TRY(keys.run(TRY(fill_partition("any", fill))));
    static_cast<void>(TRY(bytes_in(reply)));
    static_cast<void>(TRY(keys.finish()));
    return {};
}

std::vector<ShownElement> shown_elements(const model::Change& change) {
    const auto type = static_cast<Type>(change.type);
    std::vector<ShownElement> all;
    for (const auto& [name, value, expires_ms] : change.elements) {
        ShownElement shown{.name = type == Type::kList ? base::hex(name) : name,
                           .is_removed = !value,
                           .expires_ms = expires_ms};
        if (type == Type::kStream) {
            const Result<EntryId> id = id_at_end_of(name);
            if (!name.starts_with('x') || !id) {
                continue;
            }
            shown.name = id->text();
            if (const auto words = fields_and_values_in(value ? *value : ByteView())) {
                shown.values = {words->begin(), words->end()};
            }
        } else if (value && type == Type::kSortedSet) {
            shown.values = {fmt::format("{}", crdt::decode_score(*value))};
        } else if (value &&
                   (type == Type::kMap || type == Type::kList || type == Type::kSiblings)) {
            shown.values = {*value};
        }
        all.push_back(std::move(shown));
    }
    return all;
}

model::MaybeBytes shown_text(const model::Change& change) {
    if (change.value && static_cast<Type>(change.type) == Type::kHyperLogLog) {
        if (const auto sketch = crdt::Sketch::decode(*change.value)) {
            return sketch->to_redis_string();
        }
    }
    return change.value;
}

}  // namespace distkv::commands
