// Any bytes are read or refused, without a crash. How they are cut into pieces does not matter.
#include "migrate/rdb/reader.h"

namespace {

using namespace distkv;

struct Outcome {
    std::size_t bytes = 0;
    std::optional<base::Error> error;
    bool is_done = false;

    bool operator==(const Outcome&) const = default;
};

Outcome read_in_pieces(migrate::RdbReader reader, ByteView bytes, std::size_t piece) {
    Outcome outcome;
    for (std::size_t at = 0; at < bytes.size(); at += piece) {
        reader.feed(bytes.substr(at, piece));
        for (auto change = reader.next(); !change || *change; change = reader.next()) {
            if (!change) {
                outcome.error = change.error();
                return outcome;
            }
            outcome.bytes += (*change)->bytes();
        }
    }
    outcome.is_done = reader.is_done();
    return outcome;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    CHECK(read_in_pieces({}, bytes, size) == read_in_pieces({}, bytes, 7));
    read_in_pieces(migrate::RdbReader::of_dump("key", {}), bytes, size);
    return 0;
}
