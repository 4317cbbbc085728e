#include "storage/change_set.h"

#include <xxhash.h>

#include <cstring>

#include <boost/sort/pdqsort/pdqsort.hpp>

#include "crdt/position.h"
#include "storage/version_key.h"

namespace distkv::storage {

namespace limits = base::limits;

namespace {

enum WhichDot : std::uint8_t { kLastDot, kEarlierDot, kNewDot };
constexpr unsigned kWhichDotBits = 2;
constexpr std::size_t kRestOfRowBytes = 64;  // Usually enough for all but key, element and value.

void slot_and_key_fields(auto& f, auto& name) {
    f.number(name.slot, model::kSlots - 1, "slot");
    f.bytes(name.key, limits::kKeyBytesMax);
}

Result<void> read_checked(ByteView bytes, crdt::Summary& summary) {
    if (bytes.empty()) {
        return {};
    }
    TRY(crdt::read_summary(bytes, summary));
    if (summary.empty()) {
        return fail(Errc::kCorrupt, "an empty summary must be written as a removal");
    }
    return {};
}

Result<void> read_checked(const RowName& name, ByteView bytes, crdt::Cell& cell) {
    cell.dot = name.dot;
    TRY(crdt::read_cell(bytes, cell));
    return crdt::check_cell(name.field, cell);
}

// Returns how many bytes both begin with.
std::size_t common_bytes(ByteView one, ByteView other) {
    constexpr std::size_t kWord = sizeof(std::uint64_t);
    const std::size_t most = std::min(one.size(), other.size());
    std::size_t same = 0;
    while (same + kWord <= most && std::memcmp(&one[same], &other[same], kWord) == 0) {
        same += kWord;
    }
    while (same < most && one[same] == other[same]) {
        ++same;
    }
    return same;
}

void change_fields(auto& f, auto& change) {
    slot_and_key_fields(f, change);
    f.maybe(change.summary, "changes the summary", base::BytesUpTo{limits::kFrameBytesMax});
    f.bytes(change.cells, limits::kFrameBytesMax);
    f.bytes(change.superseded, limits::kFrameBytesMax);
}

}  // namespace

Result<void> RowReader::next_name() {
    auto& [field, dot] = name_;
    field.tag = static_cast<crdt::Tag>(TRY(in_.fixed<std::uint8_t>()));
    const unsigned bits = TRY(in_.fixed<std::uint8_t>());
    const std::size_t shared = bits >> kWhichDotBits;
    const unsigned which = bits & ((1U << kWhichDotBits) - 1);
    const ByteView rest = TRY(in_.bytes(limits::kElementBytesMax - shared));
    if (which != kLastDot) {
        std::swap(dot, earlier_);
    }
    if (which == kNewDot) {
        dot = TRY(model::Dot::decode(in_));
    }
    if (which > kNewDot || shared > field.element.size() || dot.hlc == Hlc{} ||
        !crdt::is_known(field.tag) || field.tag == crdt::Tag::kSummary ||
        (!crdt::has_element(field.tag) && shared + rest.size() > 0)) {
        return fail(Errc::kCorrupt, "a change names an invalid cell");
    }
    field.element.erase(shared).append(rest);
    field.owner = crdt::is_shared(field.tag) ? model::Origin() : dot.origin;
    return {};
}

Result<ByteView> RowReader::next_cell() {
    TRY(next_name());
    return in_.bytes(limits::kFrameBytesMax);
}

void ChangeEncoder::List::add_name(crdt::Tag tag, ByteView element, const model::Dot& dot) {
    static_assert(sizeof shareable == UINT8_MAX >> kWhichDotBits);
    const std::size_t shared = common_bytes({shareable.data(), shareable_bytes}, element);
    shareable_bytes = element.copy(shareable.data(), shareable.size());
    const WhichDot which = dot == last ? kLastDot : dot == earlier ? kEarlierDot : kNewDot;
    out.fixed(std::to_underlying(tag));
    out.fixed(static_cast<std::uint8_t>(shared << kWhichDotBits | which));
    out.bytes(element.substr(shared));
    if (which == kNewDot) {
        dot.encode(out);
    }
    if (which != kLastDot) {
        earlier = std::exchange(last, dot);
    }
    ++count;
}

void ChangeEncoder::add(const crdt::Effect& effect) {
    const auto& [field, cell] = effect;
    const std::size_t value_bytes = cell.kind == crdt::Kind::kValue ? cell.value.size() : 0;
    cells_.out.reserve(kRestOfRowBytes + field.element.size() + value_bytes);
    cells_.add_name(field.tag, field.element, cell.dot);
    cells_.out.nested([&] { crdt::encode_cell(cell, cells_.out); }, value_bytes);
}

void ChangeEncoder::add(std::span<const crdt::Effect> effects,
                        std::span<const RowName> superseded) {
    for (const crdt::Effect& effect : effects) {
        add(effect);
    }
    for (const auto& [field, dot] : superseded) {
        supersede(field.tag, field.element, dot);
    }
}

void ChangeEncoder::end(const model::KeyName& name, const crdt::Summary* summary,
                        base::Encoder& set) {
    if (summary != nullptr && !summary->empty()) {
        crdt::write_summary(*summary, summary_);
    }
    encode_change({.slot = name.slot,
                   .key = name.key,
                   .summary = summary != nullptr ? std::optional(summary_.view()) : std::nullopt,
                   .cells = cells_.out.view(),
                   .superseded = superseded_.out.view()},
                  set);
    clear();
}

void ChangeEncoder::clear() {
    for (List* const list : {&cells_, &superseded_}) {
        list->out.clear();
        list->count = list->shareable_bytes = 0;
        list->last = list->earlier = {};
    }
    summary_.clear();
}

void encode_change(const EncodedChange& change, base::Encoder& out) {
    out.reserve(kRestOfRowBytes + change.key.size() + change.cells.size() +
                change.superseded.size());
    base::ToBytes f(out);
    change_fields(f, change);
}

void encode_change_set(const ChangeSet& changes, base::Encoder& out) {
    out.raw(kChangeSetHead);
    for (ChangeEncoder rows; const KeyChange& change : changes.keys) {
        rows.add(change.effects, change.superseded);
        rows.end(change.name, change.summary ? &*change.summary : nullptr, out);
    }
}

Bytes encode_change_set(const ChangeSet& changes) {
    base::Encoder out;
    encode_change_set(changes, out);
    return std::move(out).take();
}

Result<void> split_change_set(ByteView bytes, std::vector<EncodedChange>& into) {
    base::Decoder in(bytes);
    base::FromBytes f(in);
    f.check(f.marker(kChangeSetHead[0], true), "it is of an unknown version");
    while (!in.rest().empty()) {
        change_fields(f, into.emplace_back());
    }
    return f.ok() ? Result<void>() : std::move(f).error("a change set");
}

Result<ChangeSet> decode_change_set(ByteView bytes, model::SpaceId space) {
    std::vector<EncodedChange> all;
    TRY(split_change_set(bytes, all));
    ChangeSet set;
    for (const EncodedChange& encoded : all) {
        KeyChange& change = set.keys.emplace_back();
        change.name = {space, encoded.slot, Bytes(encoded.key)};
        if (encoded.summary) {
            TRY(read_checked(*encoded.summary, change.summary.emplace()));
        }
        for (RowReader rows(encoded.cells); rows.has_more();) {
            const ByteView cell = TRY(rows.next_cell());
            change.effects.push_back({.field = rows.name().field});
            TRY(read_checked(rows.name(), cell, change.effects.back().cell));
        }
        for (RowReader rows(encoded.superseded); rows.has_more();) {
            TRY(rows.next_name());
            change.superseded.push_back(rows.name());
        }
    }
    return set;
}

namespace {

// Most cells need not be decoded to be checked: a bare removal, or a value that may be any bytes.
bool is_plainly_valid(const crdt::Field& field, ByteView cell) {
    using enum crdt::Tag;
    const crdt::Tag tag = field.tag;
    if (cell == ByteView("\1\0", 2)) {
        return !crdt::is_amount(tag);
    }
    return (tag == kRegister || tag == kIndex || tag == kMapField || tag == kMember ||
            tag == kScore || tag == kStreamPart ||
            (tag == kListItem && crdt::decode_position(field.element))) &&
           crdt::plain_value(cell);
}

// Adds a version of a cell, or without a name the summary. An empty value removes the row.
void add_row(Batch* batch, model::SpaceId space, const EncodedChange& change, const RowName* name,
             ByteView value) {
    const auto write_key = [&](base::Encoder& into) {
        put_key_prefix(space, change.slot, change.key, into);
        name != nullptr ? put_version_suffix(name->field, name->dot, into)
                        : into.fixed(std::to_underlying(crdt::Tag::kSummary));
    };
    if (batch != nullptr) {
        batch->add(value.empty() ? Batch::Kind::kRemove : Batch::Kind::kPut, write_key, value);
    }
}

// Counts the rows of a list, up to `most`. One that is malformed counts as short.
std::size_t count_rows(ByteView list, auto next, std::size_t most) {
    std::size_t count = 0;
    for (RowReader rows(list); count < most && rows.has_more() && (rows.*next)();) {
        ++count;
    }
    return count;
}

Result<void> add_set(model::SpaceId space, ByteView set, Batch& batch) {
    std::vector<EncodedChange> changes;
    TRY(split_change_set(set, changes));
    for (const EncodedChange& change : changes) {
        TRY(add_to(&batch, space, change));
    }
    return {};
}

Result<void> add_checked(Batch* batch, model::SpaceId space, const EncodedChange& change,
                         const auto& after_row) {
    for (RowReader rows(change.cells); rows.has_more();) {
        const ByteView cell = TRY(rows.next_cell());
        if (!is_plainly_valid(rows.name().field, cell)) {
            crdt::Cell unused;
            TRY(read_checked(rows.name(), cell, unused));
        }
        add_row(batch, space, change, &rows.name(), cell);
        TRY(after_row());
    }
    if (change.summary) {
        crdt::Summary unused;
        TRY(read_checked(*change.summary, unused));
        add_row(batch, space, change, nullptr, *change.summary);
    }
    for (RowReader rows(change.superseded); rows.has_more();) {
        TRY(rows.next_name());
        TRY(after_row());
    }
    return {};
}

}  // namespace

Result<void> add_to(Batch* batch, model::SpaceId space, const EncodedChange& change) {
    return add_checked(batch, space, change, [] { return Result<void>(); });
}

Result<void> check_in_steps(const EncodedChange& change,
                            const std::function<Result<void>()>& after_row) {
    return add_checked(nullptr, {}, change, after_row);
}

bool add_folded(Batch& batch, model::SpaceId space, ByteView set,
                std::span<const EncodedChange> its_changes) {
    std::size_t left = batch.rows_at_once();
    if (set.size() < left) {
        return false;
    }
    for (const EncodedChange& change : its_changes) {
        left -= count_rows(change.cells, &RowReader::next_cell, left);
    }
    if (left == 0) {
        batch.add_folded(std::make_shared<FoldedRows>(space, its_changes, Bytes(set),
                                                      std::bind_front(add_set, space)));
    }
    return left == 0;
}

void encode_superseded(const EncodedChange& change, base::Encoder& out) {
    if (base::ToBytes f(out); !change.superseded.empty()) {
        slot_and_key_fields(f, change);
        out.bytes(change.superseded);
    }
}

Result<void> remove_superseded(ByteView names, model::SpaceId space, Batch& batch) {
    base::Decoder in(names);
    base::FromBytes f(in);
    while (!in.rest().empty()) {
        EncodedChange change;
        slot_and_key_fields(f, change);
        f.bytes(change.superseded, limits::kFrameBytesMax);
        if (const std::size_t most = batch.rows_at_once();
            change.superseded.size() >= most &&
            count_rows(change.superseded, &RowReader::next_name, most) == most) {
            base::Encoder own;
            encode_superseded(change, own);
            batch.add_folded(
                std::make_shared<FoldedRows>(space, std::span(&change, 1), std::move(own).take(),
                                             [space](ByteView bytes, Batch& into) {
                                                 return remove_superseded(bytes, space, into);
                                             }));
            continue;
        }
        for (RowReader rows(change.superseded); rows.has_more();) {
            TRY(rows.next_name());
            add_row(&batch, space, change, &rows.name(), {});
        }
    }
    return f.ok() ? Result<void>() : std::move(f).error();
}

// ---- Folded rows

FoldedRows::FoldedRows(model::SpaceId space, std::span<const EncodedChange> changes, Bytes bytes,
                       Unfold unfold)
    : bytes_(std::move(bytes)), unfold_(std::move(unfold)) {
    keys_.reserve(changes.size());
    Bytes last;
    for (const EncodedChange& change : changes) {
        const Bytes prefix = key_prefix({space, change.slot, Bytes(change.key)});
        span_.from = keys_.empty() ? prefix : std::min(span_.from, prefix);
        last = std::max(last, prefix);
        keys_.push_back(XXH3_64bits(prefix.data(), prefix.size()));
    }
    span_.until = behind(std::move(last));
    boost::sort::pdqsort_branchless(keys_.begin(), keys_.end());
}

bool FoldedRows::touches(ByteView from, ByteView until) const {
    const ByteView key = from.substr(0, key_extent(from).value_or(0));
    if (!key.empty() && ends_with_prefix(key, until)) {
        return !MUTANT(engine_reads_past_folded_rows) &&
               std::ranges::binary_search(keys_, XXH3_64bits(key.data(), key.size()));
    }
    return from < span_.until && (until.empty() || span_.from < until);
}

}  // namespace distkv::storage
