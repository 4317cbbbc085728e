#include "lua/reducer.h"

#include <gtest/gtest.h>

#include "wire/crypto.h"

namespace distkv::lua {
namespace {

// Folds the versions from 1 on, `at_once` in each slice. Returns the state, or the error.
std::string reduced(const std::string& body, std::size_t events = 1, std::size_t at_once = 1,
                    const std::string& top = "", std::size_t* slices = nullptr) {
    const std::string code =
        top + " redis.register_function('r', function(state, event) " + body + " end)";
    const std::string sha = wire::sha1_hex(code);
    std::vector<Event> all;
    while (all.size() < events) {
        all.push_back({all.size() + 1, {"data", "0.1"}});
    }
    Interpreter interpreter;
    std::string state;
    for (std::span<const Event> rest = all; !rest.empty();) {
        Spent spent;
        const auto done = reduce(interpreter, {.sha = sha, .code = code, .function = "r"}, state,
                                 rest.first(std::min(at_once, rest.size())), spent);
        if (!done) {
            return done.error().detail;
        }
        state = done->state;
        rest = rest.subspan(done->events);
        if (slices != nullptr) {
            ++*slices;
        }
    }
    return state;
}

TEST(Reducer, AStateComesBackExactly) {
    const std::pair<const char*, const char*> rows[] = {
        {"0.1 + 0.2", "0.30000000000000004"},
        {"2^53 - 1", "9007199254740991"},
        {"5e-324", "5e-324"},
        {"tonumber('-0')", "-0"},
        {"false", "false"},
        {R"('a\0\n"\\\255')", "\"a\\u0000\\u000a\\\"\\\\\xff\""},
        {"{b = {1, {}, cjson.null}, a = true, ['1'] = ''}",
         R"({"1":"","a":true,"b":[1,{},null]})"}};
    for (const auto& [value, text] : rows) {
        EXPECT_EQ(
            reduced(std::string("if state == nil then return ") + value + " end return state", 2),
            text);
    }
}

TEST(Reducer, SlicesDoNotChangeTheState) {
    const std::string sum = "return (state or 0) + event.data * event.version";
    EXPECT_EQ(reduced(sum, 100, 7), reduced(sum, 100, 100));
    EXPECT_EQ(reduced("calls = calls + 1 return calls", 5, 5, "local calls = 0"), "1");
    EXPECT_EQ(reduced("local text = cjson.encode(1 / 3) cjson.encode_number_precision(2) "
                      "return text",
                      2, 2),
              "\"0.33333333333333\"");
}

TEST(Reducer, MuchWorkMakesShortSlices) {
    std::size_t slices = 0;
    EXPECT_EQ(reduced("for i = 1, 250000 do end return event.version", 100, 100, "", &slices),
              "100");
    EXPECT_EQ(slices, 25U);
}

TEST(Reducer, AFailureNamesItsVersionAndItsReason) {
    const std::pair<const char*, const char*> rows[] = {
        {"error('no such type')", "user_function:1: no such type"},
        {"state = 2", "it returns nothing"},
        {"pcall(redis.call, 'time') return 1", "it calls a command"},
        {"return math.random()", "draws no numbers"},
        {"while true do end", "too much work"},
        {"return 0 / 0", "not finite"},
        {"return {print = type}", "has a function"},
        {"return {1, nil, 3}", "neither all strings nor 1 to n"},
        {"return {1, a = 2}", "neither all strings nor 1 to n"},
        {"return {[true] = 1}", "neither all strings nor 1 to n"},
        {"return {event, event}", "one table twice"},
        {"return setmetatable({}, {})", "a metatable"},
        {"return os.clock()", "reads no clock"},
        {"for i = 1, 33 do state = {state} end return state", "more than 32 levels"},
        {"return string.rep('x', 2^20)", "more than 1048576 bytes"}};
    for (const auto& [body, why] : rows) {
        const std::string said =
            reduced(std::string("if event.version < 3 then return 1 end ") + body, 3, 3);
        EXPECT_TRUE(said.starts_with("REDUCER 'r' fails at version 3: ") && said.contains(why))
            << body << ": " << said.substr(0, 200);
    }
}

}  // namespace
}  // namespace distkv::lua
