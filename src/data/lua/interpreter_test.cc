// The sandbox and the bounds. What scripts answer is compared with Redis in resp/redis_test.cc.
#include "lua/interpreter.h"

#include <gtest/gtest.h>

#include "wire/crypto.h"

namespace distkv::lua {
namespace {

class Scripts : public testing::Test, Commands {
protected:
    // Returns the reply in RESP2, or why the script was ended.
    std::string run(const std::string& code, ByteView function = "") {
        Spent spent;
        return run({.sha = wire::sha1_hex(code), .code = code, .function = function}, spent);
    }
    std::string run(const Script& script, Spent& spent) {
        Bytes reply;
        wire::RespWriter out(reply);
        const Result<void> ran = interpreter_.run(script, *this, spent, out);
        return ran ? reply : "ended: " + ran.error().detail;
    }
    void expect_all(std::initializer_list<const char*> codes, ByteView part) {
        for (const char* code : codes) {
            const std::string reply = run(code);
            EXPECT_TRUE(reply.contains(part)) << code << "\n" << reply.substr(0, 200);
        }
    }

    int commands_ = 0;
    Duration tick_{};

private:
    Result<void> run(wire::RespArguments words, wire::RespVersion, Bytes& reply) override {
        ++commands_;
        reply = words[0] == "say" ? words[1] : ":1\r\n";
        return words[0] == "cold" ? fail(Errc::kRetry, "not in memory") : Result<void>();
    }
    [[nodiscard]] bool knows(wire::RespArguments) const override { return true; }

    MonoTime now_;
    Interpreter interpreter_{[this] { return now_ = now_ + tick_; }};
};

TEST_F(Scripts, ReachNothingOutside) {
    for (const char* name : {"io", "debug", "package", "require", "module", "dofile", "loadfile",
                             "print", "getfenv", "setfenv", "newproxy"}) {
        EXPECT_TRUE(run(std::string("return ") + name).contains("nonexistent global")) << name;
    }
    expect_all({"os.exit()", "os.execute('true')", "os.getenv('HOME')"}, "a nil value");
}

TEST_F(Scripts, LoadNoBinaryChunks) {
    expect_all({"\x1bLuaQ", "return select(2, loadstring(string.dump(function() end)))",
                "local d = string.dump(function() end) "
                "return select(2, load(function() local p = d d = nil return p end))"},
               "unexpected symbol");
    EXPECT_EQ(
        run("local t = {'1', 'return '} return load(function() return table.remove(t) end)()"),
        ":1\r\n");
}

TEST_F(Scripts, CannotChangeWhatOthersSee) {
    expect_all({"x = 1", "_G._G.pcall = 1", "redis.call = 1", "string.rep = 1", "cjson.encode = 1",
                "coroutine.wrap = 1", "bit.x = 1", "rawset(_G, 'x', 1)", "rawset(math, 'pi', 3)",
                "table.insert(table, 1)", "table.insert(struct, 1, 1)", "loadstring('x = 1')()",
                "coroutine.wrap(function() x = 1 end)()"},
               "Attempt to modify a readonly table");
    expect_all({"setmetatable(_G, nil)", "setmetatable(cmsgpack, {})", "getmetatable('').x = 1",
                "rawset(getmetatable(_G), 'x', 1)", "setmetatable(getmetatable(_G), nil)"},
               "Attempt to modify a readonly table");
    expect_all({"getmetatable('').__index.rep = 1", "getmetatable(_G).__index.x = 1"},
               "attempt to index field '__index' (a nil value)");
}

TEST_F(Scripts, LeaveNothingBehind) {
    for (const char* code :
         {"KEYS[#KEYS + 1] = 1 ARGV[#ARGV + 1] = 1 return {KEYS, ARGV}",
          "local r = math.random(1e9) math.randomseed(r) return r",
          "local r = cjson.encode(1/3) cjson.encode_number_precision(3) return r",
          "local r = redis.call('x') == 1 redis.setresp(3) return not r and 1",
          "local r = collectgarbage('setpause', 1000) return {r, collectgarbage('count')}"}) {
        const std::string first = run(code);
        EXPECT_FALSE(first.starts_with('-')) << first;
        EXPECT_EQ(run(code), first) << code;
    }
    EXPECT_EQ(run("return false"), "$-1\r\n");
    const std::string counter =
        "local n = 0 redis.register_function('f', function() n = n + 1 return n end)";
    EXPECT_EQ(run(counter, "f"), ":1\r\n");
    EXPECT_EQ(run(counter, "f"), ":1\r\n");
}

TEST_F(Scripts, AreFoundByTheirSha) {
    Spent spent;
    EXPECT_EQ(run({.sha = "a", .code = "return 1"}, spent), ":1\r\n");
    EXPECT_EQ(run("redis.call('cold')"), "ended: not in memory");
    EXPECT_EQ(run({.sha = "a", .code = "return 2"}, spent), ":1\r\n");
    // A large heap is thrown away, and the compiled code with it.
    for (int i = 0; i < 40; ++i) {
        EXPECT_EQ(run("return #'" + std::string(1'000'000 + i, 'x') + "'"),
                  ":" + std::to_string(1'000'000 + i) + "\r\n");
    }
    EXPECT_EQ(run({.sha = "a", .code = "return 2"}, spent), ":2\r\n");
}

TEST_F(Scripts, CannotCatchTheErrorOfTheirHost) {
    for (const std::string start :
         {"redis.pcall('cold')", "pcall(redis.call, 'cold')", "pcall(pcall, redis.call, 'cold')",
          "xpcall(function() redis.call('cold') end, function() redis.call('x') end)",
          "coroutine.resume(coroutine.create(function() redis.call('cold') end))"}) {
        commands_ = 0;
        EXPECT_EQ(run(start + " redis.call('x')"), "ended: not in memory") << start;
        EXPECT_EQ(run(start + " return 1"), "ended: not in memory") << start;
        EXPECT_EQ(commands_, 2) << start;
    }
}

TEST_F(Scripts, EndInEveryKindOfLoop) {
    expect_all(
        {"while true do end", "local function f() return f() end f()",
         "while true do pcall(function() while true do end end) end",
         "local function f() while true do end end xpcall(f, f)",
         "while true do coroutine.resume(coroutine.create(function() repeat until nil end)) end",
         "while true do redis.call('x') end", "load(math.random)"},
        "ended: ERR the script does too much work");
}

TEST_F(Scripts, PayForWhatLibrariesDo) {
    expect_all({"string.rep('', 2^31 - 1)", "string.rep('x', 2^30)", "table.insert({}, -2^31, 1)",
                "string.rep('a', 50):find(string.rep('a*', 20) .. 'b')",
                "string.rep('(', 1e5):match('%b()')", "string.rep('a', 1e5):gsub('.-b', '')",
                "local s = string.rep('x', 1e6) for i = 1, 1e4 do s:upper() end",
                "local s = string.rep('x', 1e6) for i = 1, 1e4 do redis.sha1hex(s) end",
                "local s = string.rep(' ', 1e6) for i = 1, 1e4 do loadstring(s) end",
                "local t = {} for i = 1, 1e5 do t[i] = i end for i = 1, 99 do table.sort(t) end",
                "local t = {} for i = 1, 99 do t = {t, t} end cjson.encode(t)",
                "local t = {} for i = 1, 9 do t[i] = t end cmsgpack.pack(t)",
                "local t = {} for i = 1, 99 do t = {t, t} end return t"},
               "ended: ERR the script does too much work");
}

TEST_F(Scripts, HaveBoundedMemory) {
    expect_all({"local s = 'x' while true do s = s .. s end",
                "pcall(function() local s = 'x' while true do s = s .. s end end) return 1",
                "cjson.decode('[' .. string.rep('{},', 1e6) .. '1]')"},
               "ended: ERR the script needs too much memory");
    expect_all(
        {"local s = string.rep('x', 1e6) local t = {} for i = 1, 99 do t[i] = s end return t"},
        "ended: ERR the script's reply is too long");
    EXPECT_EQ(run("return #string.rep('x', 2^24)"), ":16777216\r\n");
}

TEST_F(Scripts, DoNotOverflowTheStack) {
    expect_all({"local function f() return 1 + f() end f()",
                "local function f() string.gsub('a', '.', f) end f()",
                "local function f() coroutine.wrap(f)() end f()"},
               "stack overflow");
    expect_all({"string.find('', string.rep('a?', 1e6))"}, "pattern too complex");
    expect_all({"local t = {} t[1] = t return t"}, "reached lua stack limit");
    expect_all({"cmsgpack.unpack(string.rep('\\145', 1e6))"}, "nested too deeply");
    expect_all({"cjson.decode(string.rep('[', 1e5))"}, "too many nested");
    expect_all({"cjson.decode_max_depth(1e6)", "cjson.encode_sparse_array(false, 0)"}, "1 to 1000");
    expect_all({"unpack({}, -2^31, 2^31 - 1)"}, "too many results");
    EXPECT_EQ(run("return bit.tohex(255, -2^31)"), "$8\r\n000000FF\r\n");
    expect_all({"error({})"}, "-ERR unknown error script: ");
}

TEST_F(Scripts, OfOneRequestShareTheirBound) {
    const Script script{.sha = "a", .code = "for i = 1, 12e6 do end return 1"};
    Spent spent;
    EXPECT_EQ(run(script, spent), ":1\r\n");
    EXPECT_TRUE(run(script, spent).contains("too much work"));
}

TEST_F(Scripts, EndWhenTheirInstructionsAreSlow) {
    tick_ = 1ms;
    EXPECT_EQ(run("for i = 1, 1e4 do end return 1"), ":1\r\n");
    expect_all({"for i = 1, 1e6 do end"}, "ended: ERR the script takes too long");
}

// COMMIT runs a script again, and compares the results.
TEST_F(Scripts, ReadTheSameClockWhenTheyRunAgain) {
    const std::string code = "for i = 1, 1e5 do end assert(os.clock() > 0) return os.clock() .. ''";
    const std::string first = run(code);
    EXPECT_TRUE(first.starts_with('$')) << first;
    tick_ = 1us;
    EXPECT_EQ(run(code), first);
}

TEST_F(Scripts, ReadBooleansAndVerbatimStrings) {
    EXPECT_EQ(run(R"(return redis.call('say', '#t\r\n') and not redis.call('say', '#f\r\n'))"),
              ":1\r\n");
    EXPECT_EQ(run(R"(local v = redis.call('say', '=6\r\ntxt:hi\r\n').verbatim_string
                     return v.format .. v.string)"),
              "$5\r\ntxthi\r\n");
}

}  // namespace
}  // namespace distkv::lua
