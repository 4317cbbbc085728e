// Decodes arbitrary bytes as a cell, a setting and a summary. Nothing may crash. What is decoded
// encodes to the same bytes, and a cell that passes the check can be merged, even twice.

#include "crdt/merge.h"

namespace {

using namespace distkv;
using crdt::Tag;

constexpr Tag kTags[] = {Tag::kHeader, Tag::kFlag,         Tag::kCount,    Tag::kRegister,
                         Tag::kMember, Tag::kStrictMember, Tag::kMapField, Tag::kMapAmount,
                         Tag::kScore,  Tag::kScoreAmount};

void try_cell(ByteView bytes) {
    const model::Dot dot{{0x5000}, {model::RegionId{1}, 1}};
    const auto cell = crdt::decode_cell(bytes, dot);
    if (!cell) {
        return;
    }
    CHECK(crdt::encode_cell(*cell) == bytes);
    for (const Tag tag : kTags) {
        const crdt::Field field{tag, {}, crdt::is_shared(tag) ? model::Origin{} : dot.origin};
        if (crdt::check_cell(field, *cell)) {
            crdt::KeyState state;
            crdt::merge(state, {field, *cell});
            crdt::merge(state, {field, *cell});
            base::Encoder out;
            crdt::digest(state, out);
            CHECK(crdt::summarize(state).live == state.summary.live);
        }
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    try_cell(bytes);
    if (const auto setting = crdt::decode_setting(bytes)) {
        CHECK(crdt::encode_setting(*setting) == bytes);
    }
    if (const auto summary = crdt::decode_summary(bytes)) {
        CHECK(crdt::encode_summary(*summary) == bytes);
    }
    return 0;
}
