#include "crdt/key_state.h"

namespace distkv::crdt {

namespace {

int compare(const Effect& cell, Tag tag, ByteView element) {
    if (cell.field.tag != tag) {
        return cell.field.tag < tag ? -1 : 1;
    }
    return cell.field.element.compare(element);
}

constexpr std::uint8_t kSummaryVersion = 1;
constexpr std::uint8_t kUncounted = 1;
constexpr std::uint8_t kHasBytes = 2;
constexpr std::uint8_t kHasMerged = 4;
constexpr std::uint8_t kHasStrays = 8;
constexpr std::uint8_t kHasExpiring = 16;
}  // namespace

// If the element has no cells, the empty result is at the place where they would be.
KeyState::Group KeyState::find_group(Tag tag, ByteView element) const {
    constexpr std::size_t kFew = 4;  // Most keys are one or two cells.
    auto first = cells_.begin();
    if (cells_.size() > kFew) {
        first = std::ranges::partition_point(
            cells_, [&](const Effect& cell) { return compare(cell, tag, element) < 0; });
    }
    auto last = first;
    for (; last != cells_.end(); ++last) {
        const int order = compare(*last, tag, element);
        if (order > 0) {
            break;
        }
        first += order < 0 ? 1 : 0;
    }
    return {first, last};
}

KeyState::Group first_group(KeyState::Group cells) {
    std::size_t size = cells.empty() ? 0 : 1;
    while (size < cells.size() && cells[size].field.tag == cells[0].field.tag &&
           cells[size].field.element == cells[0].field.element) {
        ++size;
    }
    return cells.first(size);
}

void KeyState::for_each_group(Tag tag, const std::function<void(Group)>& each) const {
    for (Group left = all(tag); !left.empty();) {
        const Group group = first_group(left);
        each(group);
        left = left.subspan(group.size());
    }
}

void KeyState::put(Effect&& effect) {
    header_.reset();
    tags_ |= bit_of(effect.field.tag);
    const Group its = find_group(effect.field.tag, effect.field.element);
    auto at = cells_.begin() + (its.data() - cells_.data());
    for (const auto end = at + std::ssize(its); at != end && at->field.owner <= effect.field.owner;
         ++at) {
        if (at->field.owner == effect.field.owner) {
            at->cell = std::move(effect.cell);
            return;
        }
    }
    CHECK(at == cells_.begin() || std::prev(at)->field < effect.field, "lookups need the order");
    CHECK(at == cells_.end() || effect.field < at->field, "lookups need the order");
    cells_.insert(at, std::move(effect));
}

Cell& KeyState::append(Tag tag, ByteView element, const model::Origin& owner) {
    header_.reset();
    tags_ |= bit_of(tag);
    auto& [field, cell] = cells_.emplace_back();
    field.tag = tag;
    field.element.append(element);
    field.owner = owner;
    CHECK(cells_.size() == 1 || cells_[cells_.size() - 2].field < field);
    return cell;
}

void KeyState::erase(const Field& field) {
    for (const Effect& each : group(field.tag, field.element)) {
        if (each.field.owner == field.owner) {
            header_.reset();
            cells_.erase(cells_.begin() + (&each - cells_.data()));
            return;
        }
    }
}

Bytes encode_summary(const Summary& summary) {
    base::Encoder out;
    write_summary(summary, out);
    return std::move(out).take();
}

void write_summary(const Summary& summary, base::Encoder& out) {
    out.fixed(kSummaryVersion);
    out.fixed(static_cast<std::uint8_t>(
        (summary.uncounted ? kUncounted : 0) | (summary.bytes > 0 ? kHasBytes : 0) |
        (summary.merged.word > 0 ? kHasMerged : 0) | (summary.has_strays ? kHasStrays : 0) |
        (summary.expiring.count > 0 ? kHasExpiring : 0)));
    out.varint(kTypes - static_cast<std::size_t>(std::ranges::count(summary.live, 0U)));
    for (std::uint8_t type = 0; type < kTypes; ++type) {
        if (summary.live[type] > 0) {
            out.fixed(type);
            out.varint(summary.live[type]);
        }
    }
    summary.written.encode(out);
    if (summary.bytes > 0) {
        out.varint(summary.bytes);
    }
    if (summary.merged.word > 0) {
        out.varint(summary.merged.word);
    }
    if (const auto& [count, first_ms, last_ms] = summary.expiring; count > 0) {
        out.varint(count);
        out.varint(first_ms);
        out.varint(last_ms);
    }
}

Result<Summary> decode_summary(ByteView bytes) {
    Summary summary;
    TRY(read_summary(bytes, summary));
    return summary;
}

Result<void> read_summary(ByteView bytes, Summary& summary) {
    base::Decoder in(bytes);
    static_cast<void>(TRY(in.version(kSummaryVersion)));
    const std::uint8_t flags = TRY(in.fixed<std::uint8_t>());
    if (flags > (kUncounted | kHasBytes | kHasMerged | kHasStrays | kHasExpiring)) {
        return fail(Errc::kCorrupt, "a summary with an unknown flag");
    }
    summary.uncounted = (flags & kUncounted) != 0;
    summary.has_strays = (flags & kHasStrays) != 0;
    const std::uint64_t count = TRY(in.varint());
    int last = -1;
    for (std::uint64_t i = 0; i < count; ++i) {
        const std::uint8_t type = TRY(in.fixed<std::uint8_t>());
        const std::uint64_t live = TRY(in.varint());
        if (type <= last || type >= kTypes || live == 0) {
            return fail(Errc::kCorrupt, "a summary whose types do not ascend");
        }
        summary.live[type] = live;
        last = type;
    }
    summary.written = TRY(model::VersionVector::decode(in));
    if ((flags & kHasBytes) != 0) {
        summary.bytes = TRY(in.varint());
        if (summary.bytes == 0) {
            return fail(Errc::kCorrupt, "a summary that ends with 0 bytes");
        }
    }
    if ((flags & kHasMerged) != 0) {
        summary.merged.word = TRY(in.varint());
        if (summary.merged.word == 0) {
            return fail(Errc::kCorrupt, "a summary that was merged at 0");
        }
    }
    if ((flags & kHasExpiring) != 0) {
        summary.expiring = {TRY(in.varint()), TRY(in.varint()), TRY(in.varint())};
        if (summary.expiring.count == 0) {
            return fail(Errc::kCorrupt, "a summary in which 0 fields expire");
        }
    }
    TRY(in.finish());
    return {};
}

}  // namespace distkv::crdt
