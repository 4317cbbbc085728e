#include "storage/packed_state.h"

#include <utility>

#include "base/check.h"
#include "base/codec.h"
#include "base/limits.h"

namespace distkv::storage {

using base::Bytes;
using base::ByteView;
using base::Result;
using base::limits::kFrameBytesMax;

namespace {

//     bytes   summary, empty if it is
//     of each cell: byte tag, bytes element if the tag has any, dot, bytes cell (crdt/cell.h)
Result<void> add_to(crdt::KeyState& state, ByteView packed) {
    base::Decoder in(packed);
    if (const ByteView summary = TRY(in.bytes(kFrameBytesMax)); !summary.empty()) {
        state.summary = TRY(crdt::decode_summary(summary));
    }
    while (!in.rest().empty()) {
        crdt::Effect effect;
        effect.field.tag = static_cast<crdt::Tag>(TRY(in.fixed<std::uint8_t>()));
        if (crdt::has_element(effect.field.tag)) {
            effect.field.element = TRY(in.bytes(kFrameBytesMax));
        }
        const model::Dot dot = TRY(model::Dot::decode(in));
        effect.field.owner = crdt::is_shared(effect.field.tag) ? model::Origin() : dot.origin;
        effect.cell = TRY(crdt::decode_cell(TRY(in.bytes(kFrameBytesMax)), dot));
        state.put(std::move(effect));
    }
    return {};
}

}  // namespace

void pack(const crdt::KeyState& state, Bytes& into) {
    base::Encoder out;
    out.bytes(state.summary == crdt::Summary{} ? Bytes() : crdt::encode_summary(state.summary));
    for (const crdt::Effect& effect : state.all()) {
        out.fixed(static_cast<std::uint8_t>(effect.field.tag));
        if (crdt::has_element(effect.field.tag)) {
            out.bytes(effect.field.element);
        }
        effect.cell.dot.encode(out);
        out.bytes(crdt::encode_cell(effect.cell));
    }
    into += out.view();
}

void unpack(ByteView packed, crdt::KeyState& into) {
    CHECK(add_to(into, packed));
}

std::optional<crdt::Cell> lone_value(ByteView packed) {
    base::Decoder in(packed);
    const Result<ByteView> summary = in.bytes(kFrameBytesMax);
    const Result<std::uint8_t> tag = in.fixed<std::uint8_t>();
    if (!summary || !summary->empty() || !tag) {
        return std::nullopt;
    }
    if (crdt::has_element(static_cast<crdt::Tag>(*tag))) {
        CHECK(in.bytes(kFrameBytesMax));
    } else if (*tag != static_cast<std::uint8_t>(crdt::Tag::kRegister)) {
        return std::nullopt;
    }
    const Result<model::Dot> dot = model::Dot::decode(in);
    const Result<ByteView> bytes = in.bytes(kFrameBytesMax);
    CHECK(dot && bytes);
    if (!in.rest().empty()) {
        return std::nullopt;
    }
    Result<crdt::Cell> cell = crdt::decode_cell(*bytes, *dot);
    CHECK(cell);
    const bool is_alone =
        cell->kind == crdt::Kind::kValue && cell->clears.empty() && cell->absorbed.empty();
    return is_alone ? std::optional(*std::move(cell)) : std::nullopt;
}

}  // namespace distkv::storage
