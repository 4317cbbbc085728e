#include "world/stream_conversation_test.h"

#include <gtest/gtest.h>

namespace distkv::world::conformance {

Task<bool> eventually(World& world, std::function<bool()> condition) {
    const MonoTime end = world.mono_now() + kTestTimeout;
    while (!condition()) {
        if (world.mono_now() > end) {
            co_return false;
        }
        co_await world.sleep_for(1ms);
    }
    co_return true;
}

Task<void> wait_for_step(World& world, Meeting& meeting, int step) {
    EXPECT_TRUE(co_await eventually(world, [&] { return meeting.step >= step; })) << step;
}

std::string endpoint(const std::string& host, std::uint16_t port) {
    return host + ":" + std::to_string(port);
}

Bytes Pattern::next(std::size_t size) {
    Bytes bytes(size, '\0');
    for (char& byte : bytes) {
        byte = at(place_++);
    }
    return bytes;
}

bool Pattern::follows(ByteView bytes) {
    return std::ranges::all_of(bytes, [this](char byte) { return byte == at(place_++); });
}

Task<std::unique_ptr<Stream>> connected(World& world, std::string at) {
    auto stream = co_await world.streams().connect(std::move(at));
    CHECK(stream.has_value(), stream.has_value() ? "" : stream.error().detail);
    co_return std::move(*stream);
}

Task<std::unique_ptr<Stream>> accepted(Listener& listener) {
    auto stream = co_await listener.accept();
    CHECK(stream.has_value(), stream.has_value() ? "" : stream.error().detail);
    co_return std::move(*stream);
}

Task<Bytes> read_exactly(Stream& stream, std::size_t size) {
    Bytes bytes;
    while (bytes.size() < size) {
        const auto more = co_await stream.read(size - bytes.size());
        EXPECT_TRUE(more.has_value());
        if (!more || more->empty()) {
            break;
        }
        EXPECT_LE(more->size(), size - bytes.size());
        bytes += *more;
    }
    co_return bytes;
}

Task<void> expect_end(Stream& stream) {
    const auto end = co_await stream.read(10);
    EXPECT_TRUE(end.has_value()) << end.error().detail;
    EXPECT_EQ(end.value_or("?"), "");
}

Task<void> expect_end_or_breakage(Stream& stream) {
    for (;;) {
        const auto more = co_await stream.read(100'000);
        if (!more) {
            EXPECT_EQ(more.error().code, Errc::kUnknown);
            co_return;
        }
        if (more->empty()) {
            co_return;
        }
    }
}

Task<void> echo_back(Stream& stream) {
    for (;;) {
        auto bytes = co_await stream.read(100'000);
        EXPECT_TRUE(bytes.has_value());
        if (!bytes || bytes->empty()) {
            break;
        }
        EXPECT_TRUE(co_await stream.write(std::move(*bytes)));
    }
    EXPECT_TRUE(co_await stream.finish());
}

Task<void> echo_rounds(World& world, Stream& stream, int rounds) {
    for (int round = 0; round < rounds; ++round) {
        Bytes message(1 + world.rng().below(5000), static_cast<char>('a' + round % 26));
        EXPECT_TRUE(co_await stream.write(message));
        EXPECT_TRUE(co_await read_exactly(stream, message.size()) == message);
    }
    EXPECT_TRUE(co_await stream.finish());
    co_await expect_end(stream);
    co_await expect_end(stream);  // And again.
}

Task<void> send_pattern(World& world, Stream& stream, std::size_t size) {
    Pattern pattern;
    while (pattern.place() < size) {
        const std::size_t piece = 1 + world.rng().below(300'000);
        EXPECT_TRUE(co_await stream.write(pattern.next(std::min(piece, size - pattern.place()))));
    }
    EXPECT_TRUE(co_await stream.finish());
}

Task<void> take_pattern(World& world, Stream& stream, std::size_t size) {
    Pattern pattern;
    bool in_order = true;
    for (;;) {
        const auto bytes = co_await stream.read(1 + world.rng().below(200'000));
        EXPECT_TRUE(bytes.has_value());
        if (!bytes || bytes->empty()) {
            break;
        }
        in_order = pattern.follows(*bytes) && in_order;
    }
    EXPECT_TRUE(in_order);
    EXPECT_EQ(pattern.place(), size);
}

}  // namespace distkv::world::conformance
