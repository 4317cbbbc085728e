#include "world/stream_conformance_test.h"

#include <gtest/gtest.h>

#include "world/deadline.h"
#include "world/stream_conversation_test.h"

namespace distkv::world::conformance {
namespace {

constexpr Duration kMoment = 3ms;
constexpr std::size_t kMiB = std::size_t{1} << 20;

// ---- echo

Task<void> serve_echo(World& /*world*/, std::unique_ptr<Listener> listener, Meeting& /*meeting*/) {
    const auto stream = co_await accepted(*listener);
    EXPECT_FALSE(stream->peer().empty());
    co_await echo_back(*stream);
}

Task<void> call_echo(World& world, std::string host, Meeting& meeting) {
    const auto stream = co_await connected(world, endpoint(host, meeting.port));
    EXPECT_TRUE(stream->peer().ends_with(":" + std::to_string(meeting.port))) << stream->peer();
    EXPECT_TRUE(co_await stream->write({}));  // An empty write is harmless.
    co_await echo_rounds(world, *stream, 300);
}

// ---- large transfers

constexpr std::size_t kLarge = 32 * kMiB;

Task<void> serve_large(World& world, std::unique_ptr<Listener> listener, Meeting& /*meeting*/) {
    const auto stream = co_await accepted(*listener);
    co_await take_pattern(world, *stream, kLarge);
    EXPECT_TRUE(co_await stream->finish());
    co_await expect_end(*stream);
}

Task<void> call_large(World& world, std::string host, Meeting& meeting) {
    const auto stream = co_await connected(world, endpoint(host, meeting.port));
    co_await send_pattern(world, *stream, kLarge);
    co_await expect_end(*stream);
}

// ---- both directions at once

constexpr std::size_t kEachWay = 4 * kMiB;

Task<void> send_and_take(World& world, Stream& stream) {
    Scope scope(world.scheduler());
    scope.spawn("send", send_pattern(world, stream, kEachWay));
    scope.spawn("take", take_pattern(world, stream, kEachWay));
    co_await scope.join();
}

Task<void> serve_both_ways(World& world, std::unique_ptr<Listener> listener, Meeting& /*m*/) {
    const auto stream = co_await accepted(*listener);
    co_await send_and_take(world, *stream);
}

Task<void> call_both_ways(World& world, std::string host, Meeting& meeting) {
    const auto stream = co_await connected(world, endpoint(host, meeting.port));
    co_await send_and_take(world, *stream);
}

// ---- half-close

Task<void> serve_half_close(World& world, std::unique_ptr<Listener> listener, Meeting& meeting) {
    const auto stream = co_await accepted(*listener);
    EXPECT_EQ(co_await read_exactly(*stream, 100), "question");
    co_await wait_for_step(world, meeting, 1);  // The caller has closed its sending side.
    const Bytes answer(kMiB, 'a');
    EXPECT_TRUE(co_await stream->write(answer));
    EXPECT_TRUE(co_await stream->write("!"));
    EXPECT_TRUE(co_await stream->finish());
    co_await expect_end(*stream);
}

Task<void> call_half_close(World& world, std::string host, Meeting& meeting) {
    const auto stream = co_await connected(world, endpoint(host, meeting.port));
    EXPECT_TRUE(co_await stream->write("question"));
    EXPECT_TRUE(co_await stream->finish());
    meeting.step = 1;
    const Bytes answer = co_await read_exactly(*stream, 2 * kMiB);
    EXPECT_EQ(answer.size(), kMiB + 1);
    EXPECT_TRUE(answer.ends_with("a!"));
}

// ---- somebody vanishes

Task<void> serve_vanish(World& world, std::unique_ptr<Listener> listener, Meeting& meeting) {
    {
        const auto stream = co_await accepted(*listener);
        EXPECT_EQ(co_await read_exactly(*stream, 1), "x");
    }
    meeting.step = 1;
    co_await world.yield();
}

Task<void> call_vanish(World& world, std::string host, Meeting& meeting) {
    const auto stream = co_await connected(world, endpoint(host, meeting.port));
    EXPECT_TRUE(co_await stream->write("xyz"));
    co_await wait_for_step(world, meeting, 1);
    co_await expect_end_or_breakage(*stream);
    for (;;) {
        const auto written = co_await stream->write(Bytes(1000, 'x'));
        if (!written) {
            EXPECT_EQ(written.error().code, Errc::kUnknown);
            break;
        }
        co_await world.sleep_for(1ms);
    }
    const auto after = co_await stream->write("y");
    EXPECT_EQ(after.error().code, Errc::kUnknown);
    const auto read = co_await stream->read(10);
    EXPECT_EQ(read.error().code, Errc::kUnknown);
    EXPECT_FALSE(co_await stream->finish());
}

// ---- a reader that does not read

constexpr std::size_t kMoreThanBuffersHold = 48 * kMiB;
constexpr std::size_t kPiece = std::size_t{64} << 10;

Task<void> serve_slowly(World& world, std::unique_ptr<Listener> listener, Meeting& meeting) {
    const auto stream = co_await accepted(*listener);
    co_await wait_for_step(world, meeting, 1);
    co_await take_pattern(world, *stream, kMoreThanBuffersHold);
}

Task<void> write_pieces(Stream& stream, std::size_t& written) {
    Pattern pattern;
    while (written < kMoreThanBuffersHold) {
        EXPECT_TRUE(co_await stream.write(pattern.next(kPiece)));
        written += kPiece;
    }
    EXPECT_TRUE(co_await stream.finish());
}

Task<void> call_slow(World& world, std::string host, Meeting& meeting) {
    const auto stream = co_await connected(world, endpoint(host, meeting.port));
    std::size_t written = 0;
    Scope scope(world.scheduler());
    scope.spawn("writer", write_pieces(*stream, written));
    std::size_t before = 0;
    for (int still = 0; still < 100; still = written == before ? still + 1 : 0) {
        before = written;
        co_await world.sleep_for(1ms);
    }
    EXPECT_LT(written, kMoreThanBuffersHold) << "the writer was to wait";
    meeting.step = 1;
    co_await scope.join();
    EXPECT_EQ(written, kMoreThanBuffersHold);
    co_await expect_end_or_breakage(*stream);
}

// ---- cancelling

// Cancels the work if it takes longer than kMoment. Returns whether it did.
template <class T>
Task<bool> is_cancelled(World& world, Task<Result<T>> work) {
    const auto result =
        co_await with_deadline(world.scheduler(), world.mono_now() + kMoment, std::move(work));
    co_return !result && result.error().code == Errc::kUnknown;
}

// Skips other connections, because a cancelled connect may still reach the listener.
Task<std::unique_ptr<Stream>> accept_who_says(Listener& listener, Bytes word) {
    for (;;) {
        auto stream = co_await accepted(listener);
        const auto said = co_await stream->read(word.size());
        if (said && *said == word) {
            co_return stream;
        }
    }
}

Task<void> serve_cancels(World& world, std::unique_ptr<Listener> listener, Meeting& meeting) {
    EXPECT_TRUE(co_await is_cancelled(world, listener->accept()));
    EXPECT_TRUE(co_await is_cancelled(world, listener->accept()));
    meeting.step = 1;
    const auto first = co_await accept_who_says(*listener, "1");
    EXPECT_TRUE(co_await is_cancelled(world, first->read(10)));
    EXPECT_TRUE(co_await is_cancelled(world, first->read(10)));
    meeting.step = 2;
    EXPECT_EQ(co_await read_exactly(*first, 4), "kept");
    const auto second = co_await accept_who_says(*listener, "2");
    co_await echo_back(*second);
}

Task<void> call_cancels(World& world, std::string host, Meeting& meeting) {
    const std::string there = endpoint(host, meeting.port);
    co_await wait_for_step(world, meeting, 1);
    for (int i = 0; i < 20; ++i) {
        // Some deadlines are too short, and some just long enough.
        static_cast<void>(co_await with_deadline(world.scheduler(),
                                                 world.mono_now() + Duration(i * 20us),
                                                 world.streams().connect(there)));
    }
    {
        const auto first = co_await connected(world, there);
        EXPECT_TRUE(co_await first->write("1"));
        co_await wait_for_step(world, meeting, 2);
        EXPECT_TRUE(co_await first->write("kept"));
        EXPECT_TRUE(co_await is_cancelled(world, first->write(Bytes(64 * kMiB, 'x'))));
    }
    const auto second = co_await connected(world, there);
    EXPECT_TRUE(co_await second->write("2"));
    co_await echo_rounds(world, *second, 20);
}

// ---- many

constexpr int kMany = 200;

Task<void> echo_and_count(std::unique_ptr<Stream> stream, int& served) {
    co_await echo_back(*stream);
    ++served;
}

Task<void> serve_many(World& world, std::unique_ptr<Listener> listener, Meeting& /*meeting*/) {
    int served = 0;
    Scope scope(world.scheduler());
    for (int i = 0; i < kMany; ++i) {
        scope.spawn("echo", echo_and_count(co_await accepted(*listener), served));
    }
    co_await scope.join();
    EXPECT_EQ(served, kMany);
}

Task<void> connect_and_echo(World& world, std::string there) {
    const auto stream = co_await connected(world, std::move(there));
    co_await echo_rounds(world, *stream, 10);
}

Task<void> call_many(World& world, std::string host, Meeting& meeting) {
    Scope scope(world.scheduler());
    for (int i = 0; i < kMany; ++i) {
        scope.spawn("client", connect_and_echo(world, endpoint(host, meeting.port)));
    }
    co_await scope.join();
}

// ---- ports

Task<void> serve_ports(World& world, std::unique_ptr<Listener> listener, Meeting& meeting) {
    Streams& streams = world.streams();
    const auto stream = co_await accepted(*listener);
    const std::string host = co_await read_exactly(*stream, 100);
    const std::string taken = endpoint(host, listener->port());
    EXPECT_EQ((co_await streams.listen(taken)).error().code, Errc::kInvalid);
    {
        const auto other = co_await streams.listen(endpoint(host, 0));
        EXPECT_TRUE(other.has_value());
        EXPECT_NE((*other)->port(), 0);
        EXPECT_NE((*other)->port(), listener->port());
        meeting.empty_port = (*other)->port();
    }
    for (const char* wrong : {"", "nonsense", ":7001", "there:", "there:port", "there:70000"}) {
        EXPECT_EQ((co_await streams.listen(wrong)).error().code, Errc::kInvalid) << wrong;
        EXPECT_EQ((co_await streams.connect(wrong)).error().code, Errc::kInvalid) << wrong;
    }
    listener.reset();
    listener = std::move((co_await streams.listen(taken)).value());
    EXPECT_EQ(endpoint(host, listener->port()), taken);
    meeting.step = 1;
    EXPECT_TRUE(co_await stream->write("still here"));  // The stream outlives its listener.
    EXPECT_TRUE(co_await stream->finish());
    co_await wait_for_step(world, meeting, 2);
    listener.reset();  // A caller is still waiting to be accepted.
    meeting.step = 3;
}

Task<void> call_ports(World& world, std::string host, Meeting& meeting) {
    const std::string there = endpoint(host, meeting.port);
    const auto stream = co_await connected(world, there);
    EXPECT_TRUE(co_await stream->write(host));
    EXPECT_TRUE(co_await stream->finish());
    co_await wait_for_step(world, meeting, 1);
    EXPECT_EQ(co_await read_exactly(*stream, 100), "still here");
    const auto nobody = co_await world.streams().connect(endpoint(host, meeting.empty_port));
    EXPECT_EQ(nobody.error().code, Errc::kRetry);
    const auto waiting = co_await connected(world, there);
    meeting.step = 2;
    co_await wait_for_step(world, meeting, 3);
    co_await expect_end_or_breakage(*waiting);
    EXPECT_EQ((co_await world.streams().connect(there)).error().code, Errc::kRetry);
}

// ---- runs

Task<Result<bool>> as_result(Task<void> work) {
    co_await std::move(work);
    co_return true;
}

Task<void> within_patience(World& world, const char* name, Task<void> work) {
    const auto done = co_await with_deadline(world.scheduler(), world.mono_now() + kTestTimeout,
                                             as_result(std::move(work)));
    EXPECT_TRUE(done.has_value()) << name << " hangs";
}

}  // namespace

std::span<const StreamCase> stream_cases() {
    static constexpr std::array kCases = {
        StreamCase{"Echo", serve_echo, call_echo},
        StreamCase{"LargeTransfer", serve_large, call_large},
        StreamCase{"BothWays", serve_both_ways, call_both_ways},
        StreamCase{"HalfClose", serve_half_close, call_half_close},
        StreamCase{"PeerVanishes", serve_vanish, call_vanish},
        StreamCase{"SlowReader", serve_slowly, call_slow},
        StreamCase{"Cancels", serve_cancels, call_cancels},
        StreamCase{"Many", serve_many, call_many},
        StreamCase{"Ports", serve_ports, call_ports},
    };
    return kCases;
}

Task<void> serve(World& world, const StreamCase& which, std::string host, Meeting& meeting) {
    auto listener = co_await world.streams().listen(endpoint(host, 0));
    CHECK(listener.has_value(), listener.has_value() ? "" : listener.error().detail);
    meeting.port = (*listener)->port();
    co_await within_patience(world, which.name, which.serve(world, std::move(*listener), meeting));
    meeting.served = true;
    EXPECT_TRUE(co_await eventually(world, [&] { return meeting.called.load(); }));
}

Task<void> call(World& world, const StreamCase& which, std::string host, Meeting& meeting) {
    EXPECT_TRUE(co_await eventually(world, [&] { return meeting.port != 0; }));
    co_await within_patience(world, which.name, which.call(world, std::move(host), meeting));
    meeting.called = true;
    EXPECT_TRUE(co_await eventually(world, [&] { return meeting.served.load(); }));
}

Task<void> talk_to_oneself(World& world, const StreamCase& which, std::string host) {
    const auto before = world.scheduler().census();
    {
        Meeting meeting;
        Scope scope(world.scheduler());
        scope.spawn("serve", serve(world, which, host, meeting));
        scope.spawn("call", call(world, which, host, meeting));
        co_await scope.join();
    }
    EXPECT_EQ(world.scheduler().census(), before);
}

// ---- judges

namespace {

struct Pair {
    std::unique_ptr<Stream> caller;
    std::unique_ptr<Stream> called;
};

Task<Pair> pair_of(World& world, std::string host) {
    const auto listener = co_await world.streams().listen(endpoint(host, 0));
    CHECK(listener.has_value());
    auto caller = co_await connected(world, endpoint(host, (*listener)->port()));
    auto called = co_await accepted(**listener);
    co_return Pair{.caller = std::move(caller), .called = std::move(called)};
}

Task<void> write_and_finish(Stream& stream, Bytes bytes) {
    static_cast<void>(co_await stream.write(std::move(bytes)));
    static_cast<void>(co_await stream.finish());
}

}  // namespace

Task<bool> end_arrives(World& world, std::string host) {
    const Pair pair = co_await pair_of(world, std::move(host));
    static_cast<void>(co_await pair.caller->finish());
    const auto end =
        co_await with_deadline(world.scheduler(), world.mono_now() + 500ms, pair.called->read(1));
    co_return end.has_value() && end->empty();
}

Task<bool> order_holds(World& world, std::string host) {
    const Pair pair = co_await pair_of(world, std::move(host));
    Pattern sent;
    Scope scope(world.scheduler());
    scope.spawn("write", write_and_finish(*pair.caller, sent.next(kMiB)));
    Pattern expected;
    const Bytes bytes = co_await read_exactly(*pair.called, kMiB);
    co_await scope.join();
    co_return bytes.size() == kMiB&& expected.follows(bytes);
}

}  // namespace distkv::world::conformance
