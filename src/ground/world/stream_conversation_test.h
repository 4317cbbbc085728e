// Helpers for the cases of stream_conformance_test.cc.
#pragma once

#include "world/stream_conformance_test.h"

namespace distkv::world::conformance {

// Much longer than any case needs, even under a sanitizer on a busy machine.
constexpr Duration kTestTimeout = 60s;

// Polls the condition every millisecond. Returns false if it does not come true in time.
Task<bool> eventually(World& world, std::function<bool()> condition);
Task<void> wait_for_step(World& world, Meeting& meeting, int step);

std::string endpoint(const std::string& host, std::uint16_t port);

// Bytes that show where in a sequence they belong.
class Pattern {
public:
    Bytes next(std::size_t size);

    // Whether these are the next bytes of the sequence.
    bool follows(ByteView bytes);
    [[nodiscard]] std::uint64_t place() const { return place_; }

private:
    static char at(std::uint64_t place) {
        return static_cast<char>((place * 0x9E3779B97F4A7C15ULL) >> 56U);
    }
    std::uint64_t place_ = 0;
};

Task<std::unique_ptr<Stream>> connected(World& world, std::string at);
Task<std::unique_ptr<Stream>> accepted(Listener& listener);

// Reads `size` bytes, or fewer if the stream ends.
Task<Bytes> read_exactly(Stream& stream, std::size_t size);

Task<void> expect_end(Stream& stream);

// Expects the end of the stream or an error. Either may happen when the other side vanishes.
Task<void> expect_end_or_breakage(Stream& stream);

// Sends back all that arrives, until the stream ends.
Task<void> echo_back(Stream& stream);
Task<void> echo_rounds(World& world, Stream& stream, int rounds);

// These send many bytes in pieces of random sizes, and check that they arrive in order.
Task<void> send_pattern(World& world, Stream& stream, std::size_t size);
Task<void> take_pattern(World& world, Stream& stream, std::size_t size);

}  // namespace distkv::world::conformance
