#include "wal/segments.h"

#include "wal/index.h"

namespace distkv::wal {

namespace {

constexpr std::size_t kDigits = 16;
constexpr std::string_view kEnding = ".log";
constexpr std::string_view kSpareEnding = ".old";

}  // namespace

std::string segment_name(std::uint64_t number) {
    return fmt::format("{:0{}x}{}", number, kDigits, kEnding);
}

std::optional<std::uint64_t> segment_number(std::string_view name) {
    const auto number = base::to_number<std::uint64_t>(name.substr(0, kDigits), 16);
    return number && segment_name(*number) == name ? number : std::nullopt;
}

std::string spare_name(std::uint64_t number) {
    return segment_name(number).substr(0, kDigits).append(kSpareEnding);
}

bool is_spare(std::string_view name) {
    return name.ends_with(kSpareEnding);
}

Result<SegmentFacts> look_at_segment(std::uint64_t number, ByteView bytes) {
    SegmentFacts facts{.number = number, .header = {}, .id_in_blocks = {}};
    const auto header = decode_segment_header(bytes);
    if (!header && header.error().code == Errc::kInvalid) {
        return fail(Errc::kInvalid, segment_name(number) + ": " + header.error().detail);
    }
    if (header && header->number == number) {
        facts.header = *header;
        return facts;
    }
    for (std::size_t at = kFirstBlockAt; at + kBlockHeaderBytes <= bytes.size();
         at += kBlockAlignment) {
        if (const auto block = parse_block(bytes.substr(at), {number, at})) {
            facts.id_in_blocks = block->log_id;
            break;
        }
    }
    return facts;
}

std::uint64_t log_id_of(const std::vector<SegmentFacts>& segments) {
    for (const SegmentFacts& segment : segments) {
        if (segment.header) {
            return segment.header->log_id;
        }
    }
    for (const SegmentFacts& segment : segments) {
        if (segment.id_in_blocks) {
            return *segment.id_in_blocks;
        }
    }
    return 0;
}

void trim_by_the_next(const SegmentFacts& segment, const SegmentFacts* next, Bytes& bytes) {
    if (next != nullptr && next->header && next->number == segment.number + 1) {
        bytes.resize(next->header->bytes_before);
    } else if (next != nullptr) {
        // The next segment does not give the size. Strip the zeros that were written ahead.
        const std::size_t written = bytes.find_last_not_of('\0') + 1;
        bytes.resize((written + kBlockAlignment - 1) & ~(kBlockAlignment - 1));
    }
}

void scan_segment(Scanner& scanner, const SegmentFacts& segment, const SegmentFacts* before,
                  ByteView bytes, bool last) {
    if (before != nullptr) {
        for (std::uint64_t gone = before->number + 1; gone < segment.number; ++gone) {
            scanner.lost_segment(gone, 0);
        }
    }
    scanner.segment(segment.number, bytes, last);
}

Result<Inspection> inspect(const std::vector<SegmentBytes>& segments,
                           const std::function<void(const Scanner::Found&)>& on_record) {
    std::vector<SegmentFacts> facts;
    for (const SegmentBytes& segment : segments) {
        facts.push_back(TRY(look_at_segment(segment.number, segment.bytes)));
    }
    Inspection found{.log_id = log_id_of(facts)};
    if (!facts.empty() && facts.back().unborn()) {
        found.tail_bytes += segments.back().bytes.size();
        facts.pop_back();
    }
    Index index;
    Scanner scanner(
        found.log_id,
        [&](const Scanner::Found& each) {
            ++found.records;
            on_record(each);
            index.apply(each.record, each.at, each.size);
        },
        [&](const SummaryLine& line) { index.lose(line); },
        [&](const Damage& damage) { found.damage.push_back(damage); });
    for (std::size_t i = 0; i < facts.size(); ++i) {
        const bool last = i + 1 == facts.size();
        Bytes bytes = segments[i].bytes;
        trim_by_the_next(facts[i], last ? nullptr : &facts[i + 1], bytes);
        scan_segment(scanner, facts[i], i == 0 ? nullptr : &facts[i - 1], bytes, last);
        found.segments.push_back(
            {facts[i].number, last ? scanner.valid_bytes() : bytes.size(), !facts[i].header});
        if (last) {
            // Zeros that were written ahead are not part of the tail.
            const std::size_t written = bytes.find_last_not_of('\0') + 1;
            found.tail_bytes +=
                std::max(written, std::size_t{scanner.valid_bytes()}) - scanner.valid_bytes();
        }
    }
    scanner.finish();
    found.groups = index.groups();
    found.blocks = scanner.blocks();
    return found;
}

}  // namespace distkv::wal
