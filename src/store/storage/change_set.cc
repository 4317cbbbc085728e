#include "storage/change_set.h"

#include <utility>

#include "base/fields.h"
#include "base/limits.h"
#include "storage/folded_rows.h"
#include "storage/version_key.h"

namespace distkv::storage {

using base::Bytes;
using base::ByteView;
using base::Result;
namespace limits = base::limits;

namespace {

enum WhichDot : std::uint8_t { kLastDot, kEarlierDot, kNewDot };
constexpr unsigned kWhichDotBits = 2;
constexpr std::size_t kSharedBytesMax = UINT8_MAX >> kWhichDotBits;

class RowWriter {
public:
    explicit RowWriter(base::Encoder& out) : out_(out) {}

    void name(const crdt::Field& field, const model::Dot& dot) {
        const ByteView element = field.element;
        const ByteView last = std::exchange(element_, element).substr(0, kSharedBytesMax);
        const std::size_t shared = std::ranges::mismatch(last, element).in1 - last.begin();
        const WhichDot which = dot == last_ ? kLastDot : dot == earlier_ ? kEarlierDot : kNewDot;
        out_.fixed(std::to_underlying(field.tag));
        out_.fixed(static_cast<std::uint8_t>(shared << kWhichDotBits | which));
        out_.bytes(element.substr(shared));
        if (which == kNewDot) {
            dot.encode(out_);
        }
        if (which != kLastDot) {
            earlier_ = std::exchange(last_, dot);
        }
    }

private:
    base::Encoder& out_;
    ByteView element_;
    model::Dot last_;
    model::Dot earlier_;
};

void slot_and_key_fields(auto& f, auto& name) {
    f.number(name.slot, model::kSlots - 1, "slot");
    f.bytes(name.key, limits::kKeyBytesMax);
}

Result<crdt::Summary> summary_in(ByteView bytes) {
    if (bytes.empty()) {
        return crdt::Summary();
    }
    crdt::Summary summary = TRY(crdt::decode_summary(bytes));
    if (summary == crdt::Summary{}) {
        return base::fail(base::Errc::kCorrupt, "an empty summary must be written as a removal");
    }
    return summary;
}

Result<crdt::Cell> checked_cell(const RowName& name, ByteView bytes) {
    Result<crdt::Cell> cell = crdt::decode_cell(bytes, name.dot);
    if (cell) {
        TRY(crdt::check_cell(name.field, *cell));
    }
    return cell;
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
    if (which > kNewDot || shared > field.element.size() || dot.hlc == time::Hlc{} ||
        !crdt::is_known(field.tag) || field.tag == crdt::Tag::kSummary ||
        (!crdt::has_element(field.tag) && shared + rest.size() > 0)) {
        return base::fail(base::Errc::kCorrupt, "a change names an invalid cell");
    }
    field.element.erase(shared).append(rest);
    field.owner = crdt::is_shared(field.tag) ? model::Origin() : dot.origin;
    return {};
}

Result<ByteView> RowReader::next_cell() {
    TRY(next_name());
    return in_.bytes(limits::kFrameBytesMax);
}

void encode_change(const KeyChange& change, base::Encoder& out) {
    base::ToBytes f(out);
    slot_and_key_fields(f, change.name);
    out.varint(change.summary ? 1 : 0);
    if (change.summary) {
        out.bytes(change.summary == crdt::Summary{} ? Bytes() : encode_summary(*change.summary));
    }
    out.nested([&] {
        for (RowWriter rows(out); const auto& [field, cell] : change.effects) {
            rows.name(field, cell.dot);
            out.nested([&] { crdt::encode_cell(cell, out); });
        }
    });
    out.nested([&] {
        for (RowWriter rows(out); const auto& [field, dot] : change.superseded) {
            rows.name(field, dot);
        }
    });
}

void encode_change_set(const ChangeSet& changes, base::Encoder& out) {
    out.raw(kChangeSetHead);
    for (const KeyChange& change : changes.keys) {
        encode_change(change, out);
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
        EncodedChange& change = into.emplace_back();
        slot_and_key_fields(f, change);
        f.maybe(change.summary, "changes the summary", base::BytesUpTo{limits::kFrameBytesMax});
        f.bytes(change.cells, limits::kFrameBytesMax);
        f.bytes(change.superseded, limits::kFrameBytesMax);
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
            change.summary = TRY(summary_in(*encoded.summary));
        }
        for (RowReader rows(encoded.cells); rows.has_more();) {
            const ByteView cell = TRY(rows.next_cell());
            change.effects.emplace_back(rows.name().field, TRY(checked_cell(rows.name(), cell)));
        }
        for (RowReader rows(encoded.superseded); rows.has_more();) {
            TRY(rows.next_name());
            change.superseded.push_back(rows.name());
        }
    }
    return set;
}

KeyChange merge_into(crdt::KeyState& state, const model::KeyName& name, crdt::Effects effects) {
    KeyChange change{.name = name, .effects = {}, .summary = {}, .superseded = {}};
    change.effects.reserve(effects.size());
    const crdt::Summary before = state.summary;
    for (crdt::Effect& effect : effects) {
        const bool changed = crdt::merge(state, effect);
        const crdt::Cell& newest = *std::as_const(state).find(effect.field);
        const bool lost = newest.dot != effect.cell.dot;
        if (lost && crdt::is_shared(effect.field.tag)) {
            // The losing cell is still a version: it is stored below the newest in the history.
            change.effects.push_back(effect);
        }
        if (changed) {
            // Store the merged cell, not the incoming one: it keeps what earlier versions knew.
            if (lost) {
                effect.cell = newest;
            } else {
                effect.cell.clears = newest.clears;
                effect.cell.absorbed = newest.absorbed;
            }
            change.effects.push_back(std::move(effect));
        }
    }
    if (state.summary != before) {
        change.summary = state.summary;
    }
    return change;
}

namespace {

// Most cells need not be decoded to be checked: a bare removal, or a value that may be any bytes.
bool is_plainly_valid(crdt::Tag tag, ByteView cell) {
    using enum crdt::Tag;
    if (cell == ByteView("\1\0", 2)) {
        return !crdt::is_amount(tag);
    }
    return (tag == kRegister || tag == kIndex || tag == kMapField || tag == kMember) &&
           crdt::plain_value(cell);
}

// Adds the rows of one key to a batch. They share a prefix, which is made once.
class KeyRows {
public:
    KeyRows(Batch* batch, model::SpaceId space, const EncodedChange& change) : batch_(batch) {
        if (batch != nullptr) {
            put_key_prefix(space, change.slot, change.key, prefix_);
        }
    }

    // An empty value removes the row.
    void add_version(const RowName& row, ByteView value) {
        add(value, [&](Bytes& into) { put_version_suffix(row.field, row.dot, into += prefix_); });
    }
    void add_summary(ByteView value) {
        add(value,
            [&](Bytes& into) { (into += prefix_) += static_cast<char>(crdt::Tag::kSummary); });
    }

private:
    void add(ByteView value, const auto& write_key) {
        if (batch_ != nullptr) {
            batch_->add(value.empty() ? Batch::Kind::kRemove : Batch::Kind::kPut, write_key, value);
        }
    }

    Batch* batch_;
    Bytes prefix_;
};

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

}  // namespace

void add_to(Batch& batch, const KeyChange& change) {
    for (const auto& [field, cell] : change.effects) {
        batch.put(version_key(change.name, field, cell.dot), crdt::encode_cell(cell));
    }
    if (change.summary == crdt::Summary{}) {
        batch.remove(summary_key(change.name));
    } else if (change.summary) {
        batch.put(summary_key(change.name), crdt::encode_summary(*change.summary));
    }
}

Result<void> add_to(Batch* batch, model::SpaceId space, const EncodedChange& change) {
    KeyRows key(batch, space, change);
    for (RowReader rows(change.cells); rows.has_more();) {
        const ByteView cell = TRY(rows.next_cell());
        if (!is_plainly_valid(rows.name().field.tag, cell)) {
            static_cast<void>(TRY(checked_cell(rows.name(), cell)));
        }
        key.add_version(rows.name(), cell);
    }
    if (change.summary) {
        static_cast<void>(TRY(summary_in(*change.summary)));
        key.add_summary(*change.summary);
    }
    for (RowReader rows(change.superseded); rows.has_more();) {
        TRY(rows.next_name());
    }
    return {};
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
        KeyRows key(&batch, space, change);
        for (RowReader rows(change.superseded); rows.has_more();) {
            TRY(rows.next_name());
            key.add_version(rows.name(), {});
        }
    }
    return f.ok() ? Result<void>() : std::move(f).error();
}

Batch to_batch(const ChangeSet& changes) {
    Batch batch;
    for (const KeyChange& change : changes.keys) {
        add_to(batch, change);
    }
    return batch;
}

}  // namespace distkv::storage
