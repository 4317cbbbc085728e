#include "crdt/elements.h"

#include <bit>
#include <cmath>

#include "base/codec.h"

namespace distkv::crdt {

Result<void> check_value(ByteView value) {
    if (value.size() > base::limits::kValueBytesMax) {
        return fail(Errc::kInvalid, "a value of {} bytes, at most {}", value.size(),
                    base::limits::kValueBytesMax);
    }
    return {};
}

void put_element(const KeyState& state, Tag tag, ByteView element, const Writer& writer,
                 Bytes value, Effects& effects) {
    effects.push_back(set_value(state, tag, element, writer, std::move(value)));
    if (const auto amounts = amount_tag(tag)) {
        absorb_amounts(state, *amounts, element, writer, effects);
    }
}

void remove_element(const KeyState& state, Tag tag, ByteView element, const Writer& writer,
                    Effects& effects) {
    if (shows(state.group(tag, element), writer.header_for(state))) {
        effects.push_back(remove_value(state, tag, element, writer));
    }
    if (const auto amounts = amount_tag(tag)) {
        absorb_amounts(state, *amounts, element, writer, effects);
    }
}

// 8 bytes, IEEE 754. Zero has one encoding.
Bytes encode_score(double score) {
    base::Encoder out;
    out.fixed(std::bit_cast<std::uint64_t>(score + 0.0));
    return std::move(out).take();
}

// A score from another node that is malformed or NaN counts as zero.
double decode_score(ByteView bytes) {
    base::Decoder in(bytes);
    const auto word = in.fixed<std::uint64_t>();
    const double score = word ? std::bit_cast<double>(*word) : 0;
    return std::isnan(score) ? 0 : score;
}

std::optional<double> score_in(const KeyState& state, ByteView member, const Header& header) {
    const Effect* const set = winner(state.group(Tag::kScore, member), header);
    const Sum added = sum_of(state.group(Tag::kScoreAmount, member), header);
    if (set == nullptr && !added.any) {
        return std::nullopt;
    }
    const double score = (set == nullptr ? 0 : decode_score(set->cell.value)) + added.amount.real;
    return std::isnan(score) ? 0 : score;  // Redis: infinities that cancel out are zero.
}

// Amounts are summed in another order than Redis adds them. Where that rounds differently, or is
// not finite, the score is set instead. Among several writers, adding up matters more than
// rounding.
Result<Effects> add_to_score(KeyState state, ByteView member, double by, const Writer& writer) {
    // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): the state changes below.
    const Header header = writer.header_for(state);
    const double sum = score_in(state, member, header).value_or(0) + by;
    Effects setting;
    put_element(state, Tag::kScore, member, writer, encode_score(sum), setting);
    const Effect added = TRY(add_amount(state, Tag::kScoreAmount, member, writer, {.real = by}));
    state.put(added);
    if (std::isfinite(added.cell.amount.real) &&
        (!writer.may_set_sum() || score_in(state, member, header) == sum)) {
        return Effects{added};
    }
    return setting;
}

}  // namespace distkv::crdt
