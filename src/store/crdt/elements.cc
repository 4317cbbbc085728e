#include "crdt/elements.h"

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

// ---- Increments

std::optional<std::int64_t> parse_integer(ByteView text) {
    const ByteView digits = text.substr(text.starts_with('-') ? 1 : 0);
    const bool padded = digits.starts_with('0') && text != "0";
    return padded ? std::nullopt : base::to_number<std::int64_t>(text);
}

namespace {

std::optional<double> parse_fraction(ByteView text) {
    const std::optional<double> value = base::to_number<double>(text);
    return value && std::isfinite(*value) ? value : std::nullopt;
}

// Rounds to 15 digits, so that 0.1 + 0.2 shows as 0.3. Like Redis, it prints no exponent.
Bytes print_fraction(double sum) {
    std::array<char, 512> text{};
    char* const end = text.data() + text.size();
    const char* const rounded =
        std::to_chars(text.data(), end, sum + 0.0, std::chars_format::general, 15).ptr;
    sum = parse_fraction({text.data(), rounded}).value_or(sum);
    return {text.data(), std::to_chars(text.data(), end, sum, std::chars_format::fixed).ptr};
}

Tag amounts_of(Tag tag) {
    const auto amounts = amount_tag(tag);
    CHECK(amounts.has_value(), "a tag to which nothing can be added");
    return *amounts;
}

}  // namespace

std::optional<Bytes> counted_text(const KeyState& state, Tag tag, ByteView element,
                                  const Header& header) {
    const Effect* const set = winner(state.group(tag, element), header);
    const auto base = set == nullptr ? 0 : parse_integer(set->cell.value);
    const Sum sum = sum_of(state.group(amounts_of(tag), element), header, base.value_or(0));
    if (sum.any && base && sum.amount.real == 0) {
        return std::to_string(sum.amount.whole);
    }
    if (sum.any) {
        if (const auto rest = base ? 0.0 : parse_fraction(set->cell.value)) {
            return print_fraction(*rest + static_cast<double>(sum.amount.whole) + sum.amount.real);
        }
    }
    return set == nullptr ? std::nullopt : std::optional(set->cell.value);
}

Result<Outcome<std::int64_t>> add_to_counted(const KeyState& state, Tag tag, ByteView element,
                                             std::int64_t by, const Writer& writer) {
    const auto before =
        parse_integer(counted_text(state, tag, element, writer.header_for(state)).value_or("0"));
    if (!before) {
        return fail(Errc::kInvalid, "value is not an integer or out of range");
    }
    std::int64_t sum = *before;
    if (__builtin_add_overflow(sum, by, &sum)) {
        return fail(Errc::kInvalid, "increment or decrement would overflow");
    }
    Outcome<std::int64_t> outcome{.reply = sum};
    auto added_here = add_amount(state, amounts_of(tag), element, writer, {.whole = by});
    if (added_here || !writer.may_set_sum()) {
        outcome.effects.push_back(TRY(std::move(added_here)));
    } else {
        // The sum fits, but this origin's own total overflows: set the value instead.
        put_element(state, tag, element, writer, std::to_string(sum), outcome.effects);
        if (const Effect* const set = winner(state.group(tag, element), writer.header_for(state))) {
            outcome.effects.front().cell.expires_ms = set->cell.expires_ms;
        }
    }
    return outcome;
}

Result<Outcome<Bytes>> add_fraction(KeyState state, Tag tag, ByteView element, double by,
                                    const Writer& writer) {
    // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): the state changes below.
    const Header header = writer.header_for(state);
    if (!parse_fraction(counted_text(state, tag, element, header).value_or("0"))) {
        return fail(Errc::kInvalid, "ERR value is not a valid float");
    }
    const Effect added = TRY(add_amount(state, amounts_of(tag), element, writer, {.real = by}));
    state.put(added);
    Bytes sum = counted_text(state, tag, element, header).value_or("");
    if (!parse_fraction(sum)) {
        return fail(Errc::kInvalid, "ERR increment would produce NaN or Infinity");
    }
    return Outcome<Bytes>{std::move(sum), {added}};
}

}  // namespace distkv::crdt
