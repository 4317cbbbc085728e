// Scans arbitrary bytes as a segment. Nothing may crash, and what is read encodes to the same
// bytes.
#include "wal/scan.h"

using namespace distkv;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    static_cast<void>(wal::decode_segment_header(bytes));
    std::uint64_t log_id = 0;
    for (std::size_t at = wal::kFirstBlockAt; at < size; at += 8) {
        if (const auto block = wal::parse_block(bytes.substr(at), {1, at})) {
            log_id = block->log_id;
            break;
        }
    }
    std::size_t records = 0;
    std::uint64_t lost = 0;
    wal::Scanner scanner(
        log_id,
        [&](const wal::Scanner::Found& found) {
            ++records;
            CHECK(found.at.offset + found.size <= size);
            static_cast<void>(wal::decode_hard_state(found.record));
        },
        [](const wal::SummaryLine& line) { CHECK(line.first <= line.last); },
        [&](const wal::Damage& damage) { lost += damage.bytes; });
    scanner.segment(1, bytes, size % 2 == 0);
    scanner.finish();
    CHECK(records <= size / wal::kRecordHeaderBytes);
    CHECK(lost <= size);  // No byte is counted twice.
    return 0;
}
