#include "storage/packed_state.h"

//     bytes   summary, empty if it is
//     of each cell, in the order of the fields: byte tag, dot, bytes cell
namespace distkv::storage {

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
    model::Dot dot;
    ByteView cell;

    [[nodiscard]] model::Origin owner() const {
        return crdt::is_shared(tag) ? model::Origin() : dot.origin;
    }
};

PackedCell take_cell(base::Decoder& in) {
    PackedCell next{.tag = static_cast<crdt::Tag>(sure(in.fixed<std::uint8_t>()))};
    next.dot = {{sure(in.fixed<std::uint64_t>())}, {{sure(in.varint())}, sure(in.varint())}};
    next.cell = sure(in.bytes(kFrameBytesMax));
    return next;
}

void put_name(const crdt::Field& field, const model::Dot& dot, base::Encoder& out) {
    out.fixed(static_cast<std::uint8_t>(field.tag));
    dot.encode(out);
}

// The bytes around the cell of a field, or around the place where it would be.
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
        const auto order = std::pair(next.tag, next.owner()) <=> std::pair(field.tag, field.owner);
        if (order >= 0) {
            return order == 0 ? Around{before, next.dot, in.rest()}
                              : Around{before, {}, packed.substr(before.size())};
        }
    }
    return {.before = packed};
}

}  // namespace

void pack(const crdt::KeyState& state, base::Encoder& out) {
    state.summary.empty() ? out.bytes({})
                          : out.nested([&] { crdt::write_summary(state.summary, out); });
    for (const auto& [field, cell] : state.all()) {
        put_name(field, cell.dot, out);
        out.nested([&] { crdt::encode_cell(cell, out); },
                   cell.kind == crdt::Kind::kValue ? cell.value.size() : 0);
    }
}

void unpack(ByteView packed, ByteView element, crdt::KeyState& into) {
    base::Decoder in(packed);
    if (const ByteView summary = sure(in.bytes(kFrameBytesMax)); !summary.empty()) {
        CHECK(crdt::read_summary(summary, into.summary));
    }
    while (!in.rest().empty()) {
        const PackedCell next = take_cell(in);
        into.reserve(in.rest().empty() ? 1 : 2);
        crdt::Cell& cell = into.append(next.tag, element, next.owner());
        cell.dot = next.dot;
        CHECK(crdt::read_cell(next.cell, cell));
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

std::optional<model::ValueView> lone_value(ByteView packed) {
    base::Decoder in(packed);
    if (!sure(in.bytes(kFrameBytesMax)).empty() || in.rest().empty()) {
        return std::nullopt;
    }
    const PackedCell first = take_cell(in);
    const bool is_alone =
        in.rest().empty() && (first.tag == crdt::Tag::kRegister || crdt::has_element(first.tag));
    const auto value = is_alone ? crdt::plain_value(first.cell) : std::nullopt;
    return value ? std::optional(model::ValueView{*value, first.dot}) : std::nullopt;
}

}  // namespace distkv::storage
