#include "crdt/cell.h"

namespace distkv::crdt {

namespace {

constexpr std::uint8_t kCellVersion = 1;
constexpr std::uint8_t kKindMask = 3;
constexpr std::uint8_t kHasClears = 4;
constexpr std::uint8_t kHasAbsorbed = 8;
constexpr std::uint8_t kHasReals = 16;
constexpr std::uint8_t kHasExpiry = 32;
constexpr std::uint8_t kKnownBits = 63;

bool has_reals(const Cell& cell) {
    bool found = std::bit_cast<std::uint64_t>(cell.amount.real) != 0;
    for (const auto& [origin, absorbed] : cell.absorbed) {
        found = found || std::bit_cast<std::uint64_t>(absorbed.amount.real) != 0;
    }
    return found;
}

// The first byte after the version. A cell has one encoding only, so a reader compares this too.
std::uint8_t bits_of(const Cell& cell) {
    unsigned bits = std::to_underlying(cell.kind);
    bits |= cell.clears.empty() ? 0 : kHasClears;
    bits |= cell.absorbed.empty() ? 0 : kHasAbsorbed;
    bits |= has_reals(cell) ? kHasReals : 0;
    bits |= cell.expires_ms == 0 ? 0 : kHasExpiry;
    return static_cast<std::uint8_t>(bits);
}

void amount_fields(auto& f, auto& amount, bool has_real) {
    f(amount.whole);
    if (has_real) {
        f.fixed(amount.real);
    }
}

}  // namespace

// The dot is not among them: it is in the name of the row.
void fields(auto& f, base::Like<Cell> auto& cell) {
    f.version(kCellVersion);
    std::uint8_t bits = f.is_reading() ? 0 : bits_of(cell);
    f.choice(bits, kKnownBits, "flags");
    const auto kind = static_cast<Kind>(bits & kKindMask);
    const bool reals = (bits & kHasReals) != 0;
    f.check(kind <= Kind::kAmount, "it is of an unknown kind");
    f.derive(cell.kind, kind);
    if ((bits & kHasClears) != 0) {
        f(cell.clears);
    }
    if (kind == Kind::kAmount) {
        f(cell.began);
        amount_fields(f, cell.amount, reals);
    }
    if ((bits & kHasAbsorbed) != 0) {
        f.table(cell.absorbed, base::kUnbounded, "absorption", [reals](auto& f, auto& absorbed) {
            f(absorbed.at);
            amount_fields(f, absorbed.amount, reals);
        });
    }
    if ((bits & kHasExpiry) != 0) {
        f(cell.expires_ms);
    }
    if (f.is_reading()) {
        f.check(bits == bits_of(cell), "it lacks a part that its flags announce");
    }
    if (kind == Kind::kValue) {
        f.rest(cell.value);
    }
}

void encode_cell(const Cell& cell, base::Encoder& out) {
    CHECK(cell.kind == Kind::kValue || cell.value.empty(), "the encoding would drop the value");
    CHECK(cell.kind == Kind::kAmount || cell.amount.whole == 0, "the encoding would drop the sum");
    base::write_fields(out, cell);
}

Bytes encode_cell(const Cell& cell) {
    base::Encoder out(cell.value.size() + sizeof kCellVersion + 1);
    encode_cell(cell, out);
    return std::move(out).take();
}

Result<Cell> decode_cell(ByteView bytes, const model::Dot& dot) {
    Cell cell{.dot = dot};
    TRY(read_cell(bytes, cell));
    return cell;
}

Result<void> read_cell(ByteView bytes, Cell& cell) {
    base::Decoder in(bytes);
    base::FromBytes f(in);
    fields(f, cell);
    f.end();
    return f.ok() ? Result<void>() : std::move(f).error("a cell");
}

std::optional<ByteView> plain_value(ByteView bytes) {
    if (bytes.size() < 2 || bytes[0] != kCellVersion ||
        (bytes[1] & ~kHasClears) != static_cast<char>(Kind::kValue)) {
        return std::nullopt;
    }
    if ((bytes[1] & kHasClears) == 0) {
        return bytes.substr(2);
    }
    base::Decoder in(bytes.substr(2));
    const Result<model::VersionVector> named = model::VersionVector::decode(in);
    if (!named || named->empty()) {
        return std::nullopt;
    }
    return in.rest();
}

void join(Absorptions& into, const Absorptions& other) {
    for (const auto& [origin, absorbed] : other) {
        Absorbed& known = into[origin];
        if (known.at < absorbed.at) {
            known = absorbed;
        }
    }
}

}  // namespace distkv::crdt
