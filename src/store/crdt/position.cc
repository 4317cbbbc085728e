#include "crdt/position.h"

namespace distkv::crdt {

namespace {

constexpr std::int64_t kShortMin = -64;
constexpr std::int64_t kShortMax = 63;
constexpr std::uint8_t kZero = 0x80;
constexpr std::uint8_t kAboveShort = kZero + kShortMax;  // Plus the count of bytes that follow.
constexpr std::uint8_t kBelowShort = kZero + kShortMin;  // Minus that count.
constexpr std::uint8_t kNumberBytesMax = 8;

// The depth that the longest key could hold; a deeper position is corrupt.
constexpr std::size_t kStepsMax = 65536 / 13;

void put_bytes(Bytes& out, std::uint64_t value, unsigned count) {
    const auto bytes = std::bit_cast<std::array<char, sizeof value>>(std::byteswap(value));
    out.append(bytes.data() + bytes.size() - count, count);
}

unsigned bytes_of(std::uint64_t value) {
    return static_cast<unsigned>(std::bit_width(value | 1U) + 7) / 8;
}

void put_number(Bytes& out, std::int64_t number) {
    const auto bits = static_cast<std::uint64_t>(number);
    if (number >= kShortMin && number <= kShortMax) {
        out.push_back(static_cast<char>(kZero + number));
    } else if (number > 0) {
        const unsigned count = bytes_of(bits);
        out.push_back(static_cast<char>(kAboveShort + count));
        put_bytes(out, bits, count);
    } else {
        const unsigned count = bytes_of(~bits);
        out.push_back(static_cast<char>(kBelowShort - count));
        put_bytes(out, bits, count);
    }
}

Result<std::uint64_t> take_bytes(base::Decoder& in, unsigned count) {
    std::uint64_t value = 0;
    for (unsigned i = 0; i < count; ++i) {
        value = value << 8 | TRY(in.fixed<std::uint8_t>());
    }
    return value;
}

Result<std::int64_t> take_number(base::Decoder& in) {
    const std::uint8_t first = TRY(in.fixed<std::uint8_t>());
    if (first >= kBelowShort && first <= kAboveShort) {
        return static_cast<std::int64_t>(first) - kZero;
    }
    const bool positive = first > kAboveShort;
    const unsigned count = positive ? first - kAboveShort : kBelowShort - first;
    if (count > kNumberBytesMax) {
        return fail(Errc::kCorrupt,
                    "a position with a number of " + std::to_string(count) + " bytes");
    }
    std::uint64_t bits = TRY(take_bytes(in, count));
    if (!positive && count < kNumberBytesMax) {
        bits |= ~std::uint64_t{0} << (8 * count);
    }
    const auto number = static_cast<std::int64_t>(bits);
    const bool shortest = bytes_of(positive ? bits : ~bits) == count;
    if (!shortest || (positive ? number <= kShortMax : number >= kShortMin)) {
        return fail(Errc::kCorrupt, "a position with a number that is not in its shortest form");
    }
    return number;
}

Result<Step> take_step(base::Decoder& in, Gap gap) {
    Step step{.gap = gap, .rank = TRY(take_number(in))};
    step.run.hlc.word = std::byteswap(TRY(in.fixed<std::uint64_t>()));
    const std::int64_t region = TRY(take_number(in));
    const std::int64_t incarnation = TRY(take_number(in));
    if (region < 0 || region > std::int64_t{model::kRegionIdMax} || incarnation < 0 ||
        incarnation > std::int64_t{model::kIncarnationMax}) {
        return fail(Errc::kCorrupt, "a position has an invalid origin");
    }
    step.run.origin = {model::RegionId{static_cast<std::uint64_t>(region)},
                       static_cast<std::uint64_t>(incarnation)};
    step.index = TRY(take_number(in));
    return step;
}

}  // namespace

Bytes encode_position(const Position& position) {
    CHECK(!position.steps.empty());
    Bytes out;
    for (const Step& step : position.steps) {
        CHECK(out.empty() == (step.gap == Gap::kTop), "kTop between steps would end the position");
        if (!out.empty()) {
            out.push_back(static_cast<char>(step.gap));
        }
        put_number(out, step.rank);
        put_bytes(out, step.run.hlc.word, 8);
        put_number(out, static_cast<std::int64_t>(step.run.origin.region.value));
        put_number(out, static_cast<std::int64_t>(step.run.origin.incarnation));
        put_number(out, step.index);
    }
    out.push_back(static_cast<char>(Gap::kTop));
    return out;
}

Result<Position> decode_position(ByteView bytes) {
    base::Decoder in(bytes);
    Position position;
    Gap gap = Gap::kTop;
    do {
        if (position.steps.size() == kStepsMax) {
            return fail(Errc::kCorrupt, "a position that is too deep");
        }
        position.steps.push_back(TRY(take_step(in, gap)));
        const std::uint8_t next = TRY(in.fixed<std::uint8_t>());
        if (next < static_cast<std::uint8_t>(Gap::kLeft) ||
            next > static_cast<std::uint8_t>(Gap::kRight)) {
            return fail(Errc::kCorrupt, "a position with an unknown gap: " + std::to_string(next));
        }
        gap = static_cast<Gap>(next);
    } while (gap != Gap::kTop);
    TRY(in.finish());
    return position;
}

namespace {

Position in_gap(const Position& of, Gap gap, const model::Dot& writer) {
    Position inner = of;
    inner.steps.push_back({.gap = gap, .run = writer});
    return inner;
}

Position at_top(std::int64_t rank, const model::Dot& writer) {
    return {{{.rank = rank, .run = writer}}};
}

// Begins a run behind (direction 1) or before (-1) the step that `of` has at that depth. A command
// moves a rank by one, so ranks do not overflow.
Position next_in_rank(Position of, std::size_t depth, int direction, const model::Dot& writer) {
    CHECK(depth < of.steps.size());
    of.steps.resize(depth + 1);
    Step& last = of.steps.back();
    last = {.gap = last.gap, .rank = last.rank + direction, .run = writer};
    return of;
}

}  // namespace

Position position_between(const Position* left, const Position* right, const model::Dot& writer) {
    if (left == nullptr || right == nullptr) {
        return left != nullptr    ? next_in_rank(*left, 0, 1, writer)
               : right != nullptr ? next_in_rank(*right, 0, -1, writer)
                                  : at_top(0, writer);
    }
    const Bytes low = encode_position(*left);
    const Bytes high = encode_position(*right);
    const auto fits = [&](const Position& position) {
        const Bytes bytes = encode_position(position);
        return low < bytes && bytes < high;
    };
    // Above the step in which the two differ there is no room between them.
    const std::size_t shared =
        std::ranges::mismatch(left->steps, right->steps).in1 - left->steps.begin();
    for (const std::size_t depth : {shared, shared + 1}) {
        for (const auto& [near, direction] : {std::pair(left, 1), std::pair(right, -1)}) {
            if (depth >= near->steps.size()) {
                continue;
            }
            if (Position next = next_in_rank(*near, depth, direction, writer); fits(next)) {
                return next;
            }
        }
    }
    const Position inner = in_gap(*left, Gap::kRight, writer);
    // `inner` is too high only if `right` hangs in the right gap of `left`. Then so does all that
    // hangs on `right`, and its left gap lies between the two.
    CHECK(high <= low || fits(inner) || fits(in_gap(*right, Gap::kLeft, writer)));
    return fits(inner) ? inner : in_gap(*right, Gap::kLeft, writer);
}

}  // namespace distkv::crdt
