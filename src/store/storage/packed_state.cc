#include "storage/packed_state.h"

#include <utility>

#include "base/check.h"
#include "base/limits.h"

//     bytes   summary, empty if it is
//     of each cell, in any order: byte tag, bytes element if the tag has any, dot, bytes cell
namespace distkv::storage {

using base::ByteView;
using base::Result;
using base::limits::kFrameBytesMax;

namespace {

// Decoding cannot fail: this process has written the bytes.
template <class T>
T sure(Result<T> decoded) {
    CHECK(decoded);
    return *std::move(decoded);
}

struct PackedCell {
    crdt::Tag tag{};
    ByteView element;
    model::Dot dot;
    ByteView cell;

    [[nodiscard]] model::Origin owner() const {
        return crdt::is_shared(tag) ? model::Origin() : dot.origin;
    }
};

PackedCell take_cell(base::Decoder& in) {
    PackedCell next{.tag = static_cast<crdt::Tag>(sure(in.fixed<std::uint8_t>()))};
    if (crdt::has_element(next.tag)) {
        next.element = sure(in.bytes(kFrameBytesMax));
    }
    next.dot = {{sure(in.fixed<std::uint64_t>())}, {{sure(in.varint())}, sure(in.varint())}};
    next.cell = sure(in.bytes(kFrameBytesMax));
    return next;
}

void put(const crdt::Summary& summary, base::Encoder& out) {
    out.bytes(summary == crdt::Summary{} ? base::Bytes() : crdt::encode_summary(summary));
}

void put_name(const crdt::Field& field, const model::Dot& dot, base::Encoder& out) {
    out.fixed(static_cast<std::uint8_t>(field.tag));
    if (crdt::has_element(field.tag)) {
        out.bytes(field.element);
    }
    dot.encode(out);
}

void put(const crdt::Effect& effect, base::Encoder& out) {
    put_name(effect.field, effect.cell.dot, out);
    out.nested([&] { crdt::encode_cell(effect.cell, out); });
}

// The bytes around the cell of a field. If there is no such cell, all are in `before`.
struct Around {
    ByteView before;
    std::optional<model::Dot> dot;
    ByteView behind;
};

Around find(ByteView packed, const crdt::Field& field) {
    base::Decoder in(packed);
    sure(in.bytes(kFrameBytesMax));
    while (!in.rest().empty()) {
        const ByteView before = packed.substr(0, packed.size() - in.rest().size());
        const PackedCell next = take_cell(in);
        if (next.tag == field.tag && next.element == field.element && next.owner() == field.owner) {
            return {before, next.dot, in.rest()};
        }
    }
    return {.before = packed};
}

}  // namespace

void pack(const crdt::KeyState& state, base::Encoder& out) {
    put(state.summary, out);
    for (const crdt::Effect& effect : state.all()) {
        put(effect, out);
    }
}

void pack(const crdt::Effect& only_cell, base::Encoder& out) {
    out.bytes({});
    put(only_cell, out);
}

void unpack(ByteView packed, crdt::KeyState& into) {
    base::Decoder in(packed);
    if (const ByteView summary = sure(in.bytes(kFrameBytesMax)); !summary.empty()) {
        into.summary = sure(crdt::decode_summary(summary));
    }
    while (!in.rest().empty()) {
        const PackedCell next = take_cell(in);
        into.put({.field = {next.tag, base::Bytes(next.element), next.owner()},
                  .cell = sure(crdt::decode_cell(next.cell, next.dot))});
    }
}

bool put_if_newer(ByteView packed, const RowName& row, ByteView cell, base::Encoder& out) {
    const Around there = find(packed, row.field);
    if (there.dot > row.dot) {
        return false;
    }
    out.raw(there.before);
    put_name(row.field, row.dot, out);
    out.bytes(cell);
    out.raw(there.behind);
    return true;
}

bool drop(ByteView packed, const RowName& row, base::Encoder& out) {
    const Around there = find(packed, row.field);
    if (there.dot != row.dot) {
        return false;
    }
    out.raw(there.before);
    out.raw(there.behind);
    return true;
}

void put_summary(ByteView packed, ByteView summary, base::Encoder& out) {
    base::Decoder in(packed);
    sure(in.bytes(kFrameBytesMax));
    out.bytes(summary);
    out.raw(in.rest());
}

std::optional<model::ValueView> lone_value(ByteView packed, model::VersionVector* clears) {
    base::Decoder in(packed);
    if (!sure(in.bytes(kFrameBytesMax)).empty() || in.rest().empty()) {
        return std::nullopt;
    }
    const PackedCell first = take_cell(in);
    const bool is_alone =
        in.rest().empty() && (first.tag == crdt::Tag::kRegister || crdt::has_element(first.tag));
    const auto value = is_alone ? crdt::plain_value(first.cell, clears) : std::nullopt;
    return value ? std::optional(model::ValueView{*value, first.dot}) : std::nullopt;
}

}  // namespace distkv::storage
