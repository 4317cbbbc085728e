#include "model/request.h"

#include <gtest/gtest.h>

#include "model/golden_test.h"

namespace distkv::model {
namespace {

namespace limits = base::limits;

// The head that all requests here have.
Request request_of(std::vector<Op> ops) {
    return {.context = {.keyspace = {7}, .level = Level::kEventual, .client = {"shop", {2}}},
            .policy_version = 300,
            .id = {1, 2, 3},
            .needs_from = 4,
            .watched = {},
            .ops = std::move(ops)};
}
Bytes head() {
    return {"\x01\x07\xac\x02\x01\x00\x04shop\x02\x00\x01\x02\x03\x04", 17};
}

struct Golden {
    Action action;
    Bytes bytes;  // From the action's number on.
};

std::vector<Golden> golden_actions() {
    const Lifetime until{Lifetime::Kind::kUntil, 1};
    return {
        {Get{}, text("\x00", 1)},
        {GetLength{}, text("\x01", 1)},
        {GetRange{.from = 1, .to = -1}, text("\x02\x02\x01", 3)},
        {Look{}, text("\x03", 1)},
        {Set{.value = "v"}, text("\x04\x01v\x00\x00\x00", 6)},
        {Set{.value = "v",
             .when = Set::When::kEquals,
             .equals = "old",
             .lifetime = {Lifetime::Kind::kFor, 64},
             .wants_old = true},
         text("\x04\x01v\x03\x03old\x02\x80\x01\x01", 12)},
        {Append{.tail = "t"}, text("\x05\x01t", 3)},
        {SetRange{.offset = 128, .part = "p"}, text("\x06\x80\x01\x01p", 5)},
        {Increment{.by = -2}, text("\x07\x03", 2)},
        {IncrementReal{.by = "0.5"}, text("\x08\x03\x30.5", 5)},
        {GetAndRemove{}, text("\x09", 1)},
        {GetAndExpire{.lifetime = {Lifetime::Kind::kKeeps, 0}}, text("\x0a\x01", 2)},
        {Remove{}, text("\x0b", 1)},
        {Expire{.lifetime = until, .when = Expire::When::kHasOneAndLess},
         text("\x0c\x03\x02\x05", 4)},
        {Reap{}, text("\x0d", 1)},
        {GetTimeLeft{}, text("\x0e", 1)},
        {Call{.words = {"x", "yz"}, .writes = true, .is_wide = true},
         text("\x0f\1\0\1\0\2\1x\2yz", 11)},
        {Call{.has_waited = true, .audiences = {{Audience::Kind::kPattern, "p", 3}}},
         text("\x0f\0\0\0\6\0\1\1\1p\3", 11)},
        {Call{.writes = true, .needs_room = true}, text("\x0f\1\1\0\0\0", 6)},
    };
}

TEST(Request, GoldenBytesOfItsHead) {
    Request past{.context = {.keyspace = {1}, .as_of = Hlc{16}}};
    const Bytes then("\x01\x01\x00\x00\x01\x10\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0", 23);
    EXPECT_EQ(encode(past), then);
    EXPECT_EQ(decode_request(then).value(), past);
    past.is_repeated = true;
    EXPECT_EQ(encode(past), then.substr(0, 15) + "\x08" + then.substr(16));
    EXPECT_EQ(decode_request(encode(past)).value(), past);
    past.is_pipeline = true;
    EXPECT_EQ(encode(past).at(4), '\x41');
    EXPECT_EQ(decode_request(encode(past)).value(), past);
    past.previous_message = {{3}, {4}};
    EXPECT_EQ(encode(past).substr(4, 18), text("\xc1\x10\0\0\0\0\0\0\0\3\4\0\0\0\0\0\0\0", 18));
    EXPECT_EQ(decode_request(encode(past)).value(), past);
    Request request = request_of({});
    request.watched = {{"w", kDot}, {"", {}}};
    const Bytes golden = head() + "\x02\x01w" + dot_bytes() + Bytes(11, '\0') + Bytes(2, '\0');
    EXPECT_EQ(encode(request), golden);
    EXPECT_EQ(decode_request(golden).value(), request);
}

TEST(Request, GoldenBytesOfLevels) {
    Explanation explanation;
    const Context bounded{.keyspace = {1},
                          .level = Level::kBounded,
                          .age_max_ms = 9,
                          .write_level = WriteLevel::kStrong};
    const Context session{.keyspace = {1},
                          .level = Level::kSession,
                          .seen = {5},
                          .snapshot = {6},
                          .moment = {7},
                          .explanation = &explanation};
    for (const auto& [context, front] :
         {std::pair(bounded, text("\1\1\0\2\x09\0\0\0\0\0\4", 11)),
          std::pair(
              session,
              text("\1\1\0\3\16\5\0\0\0\0\0\0\0\6\0\0\0\0\0\0\0\7\0\0\0\0\0\0\0\0\0\1", 32))}) {
        const Request request{.context = context};
        EXPECT_EQ(encode(request), front + Bytes(7, '\0'));
        EXPECT_EQ(decode_request(encode(request), &explanation).value(), request);
    }
}

TEST(Request, GoldenBytesOfEveryAction) {
    for (const auto& [action, bytes] : golden_actions()) {
        const Request request = request_of({{"key", action}});
        Bytes golden = head() + Bytes(1, '\0');
        golden.append("\x01\x03key").append(bytes).append(1, '\0');
        EXPECT_EQ(encode(request), golden) << name_of(action);
        EXPECT_EQ(decode_request(golden).value(), request) << name_of(action);
    }
}

TEST(Request, EveryTruncationIsRefused) {
    Request request = request_of({});
    request.watched = {{"w", kDot}};
    for (const auto& [action, bytes] : golden_actions()) {
        request.ops.push_back({"key", action});
    }
    const Bytes bytes = encode(request);
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        EXPECT_FALSE(decode_request(ByteView(bytes).substr(0, size))) << size;
    }
}

TEST(Request, GoldenBytesOfOneThatClears) {
    Request request = request_of({});
    request.clears = SlotId{300};
    EXPECT_EQ(encode(request), head() + text("\x00\x00\x01\xac\x02", 5));
    EXPECT_EQ(decode_request(encode(request)).value(), request);
    EXPECT_TRUE(request.writes());
    request.ops.push_back({"k", Get{}});
    EXPECT_EQ(check(request).error().code, Errc::kInvalid);
    EXPECT_FALSE(decode_request(encode(request)));
}

TEST(Request, GoldenBytesOfAReplay) {
    Request request = request_of({{"k", Remove{}}});
    const Bytes plain = encode(request);
    request.replay = {.seed = 2, .as_of = {3}, .digest = 4};
    EXPECT_EQ(encode(request), plain + text("\1\2\3\0\0\0\0\0\0\0\4", 11));
    EXPECT_EQ(decode_request(encode(request)).value(), request);
}

TEST(Request, WritesWhenOneOfItsOperationsDoes) {
    EXPECT_FALSE(request_of({}).writes());
    EXPECT_FALSE(request_of({{"a", Get{}}, {"b", Look{}}}).writes());
    EXPECT_TRUE(request_of({{"a", Get{}}, {"b", Remove{}}}).writes());
}

TEST(Request, AnErrorNamesWhatIsWrong) {
    const Bytes front = head() + Bytes(1, '\0');
    const std::vector<std::pair<Bytes, std::string_view>> table{
        {"\x03", "a request: version 3 of an encoding"},
        {text("\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00", 10), "a request: invalid keyspace id 0"},
        {text("\x01\x80\x80\x80\x80\x10\x00\x00\x00\x00\x00\x00\x00\x00", 14),
         "a request: invalid keyspace id 4294967296"},
        {text("\x01\x01\x00\x08", 4), "a request: level: 8 is above 7"},
        {head() + "\x81\x80\x02", "a request: watched count: 32769 is above 32768"},
        {head() + "\x01\x03wat", "a request: watched 0: version: the input ends early"},
        {front + "\x81\x80\x02", "a request: operation count: 32769 is above 32768"},
        {front + text("\x02\x01k\x00\x01k\x10", 7),
         "a request: operation 1: action: 16 is above 15"},
        {front + "\x01\x81\x80\x04", "a request: operation 0: key: a byte string of 65537 bytes"},
        {front + "\x01\x01k\x04\x81\x80\x80\x08",
         "a request: operation 0: set: value: a byte string of 16777217 bytes"},
        {front + text("\x01\x01k\x04\x01v\x04", 7),
         "a request: operation 0: set: when: 4 is above 3"},
        {front + text("\x01\x01k\x04\x01v\x00\x04", 8),
         "a request: operation 0: set: kind of lifetime: 4 is above 3"},
        {front + text("\x01\x01k\x04\x01v\x00\x00\x02", 9),
         "a request: operation 0: set: wants old: 2 is above 1"},
        {front + text("\x01\x01k\x0c\x00\x06", 6),
         "a request: operation 0: expire: when: 6 is above 5"},
        {front + text("\x00\x00more", 6), "a request: 4 bytes after the end of an encoding"},
    };
    for (const auto& [bytes, error] : table) {
        const auto decoded = decode_request(bytes);
        ASSERT_FALSE(decoded) << error;
        EXPECT_EQ(decoded.error().code, Errc::kCorrupt);
        EXPECT_TRUE(decoded.error().detail.starts_with(error)) << decoded.error().detail;
    }
}

TEST(Request, TooLongInputIsRefusedUnread) {
    const Bytes bytes(limits::kRequestBytesMax + 1, '\x01');
    EXPECT_EQ(decode_request(bytes).error().detail,
              "a request: 17760257 bytes; at most 17760256 are allowed");
    EXPECT_EQ(decode_reply(bytes).error().detail,
              "a reply: 17760257 bytes; at most 17760256 are allowed");
}

TEST(Request, WhatIsCheckedIsTaken) {
    const Bytes longest_key(limits::kKeyBytesMax, 'k');
    const Bytes longest_value(limits::kValueBytesMax, 'v');
    const Request request = request_of({{longest_key, Set{.value = longest_value}}, {"", Get{}}});
    ASSERT_TRUE(check(request).has_value());
    EXPECT_EQ(decode_request(encode(request)).value(), request);
}

TEST(Request, WhatIsTooLargeIsNotSent) {
    const Bytes key(limits::kKeyBytesMax + 1, 'k');
    const Bytes value(limits::kValueBytesMax + 1, 'v');
    const Bytes half(limits::kValueBytesMax / 2 + 600'000, 'h');
    const Set compares{.value = half, .when = Set::When::kEquals, .equals = half};
    Request watches = request_of({});
    watches.watched = {{key, {}}};
    Request many = request_of({});
    many.watched.resize(limits::kCommandElementsMax + 1);
    Request nowhere = request_of({});
    nowhere.context.keyspace = {0};
    const std::vector<std::pair<Request, std::string_view>> table{
        {request_of({{key, Get{}}}), "a key of 65537 bytes; at most 65536 are allowed"},
        {watches, "a watched key of 65537 bytes; at most 65536 are allowed"},
        {request_of({{"k", Set{.value = value}}}),
         "a value of 16777217 bytes; at most 16777216 are allowed"},
        {request_of({{"k", Set{.when = Set::When::kEquals, .equals = value}}}),
         "a value of 16777217 bytes; at most 16777216 are allowed"},
        {request_of({{"k", Append{.tail = value}}}), "a value of 16777217 bytes"},
        {request_of({{"k", SetRange{.part = value}}}), "a value of 16777217 bytes"},
        {request_of({{"k", IncrementReal{.by = value}}}), "a value of 16777217 bytes"},
        {request_of({{"k", compares}}), "a request of 17977409 bytes; at most 17760256 are"},
        {many, "32769 watched keys in one request; at most 32768 are allowed"},
        {request_of(std::vector<Op>(limits::kCommandElementsMax + 1)),
         "32769 operations in one request; at most 32768 are allowed"},
        {nowhere, "invalid keyspace id 0"},
    };
    for (const auto& [request, error] : table) {
        const auto checked = check(request);
        ASSERT_FALSE(checked) << error;
        EXPECT_EQ(checked.error().code, Errc::kInvalid);
        EXPECT_TRUE(checked.error().detail.starts_with(error)) << checked.error().detail;
    }
}

}  // namespace
}  // namespace distkv::model
