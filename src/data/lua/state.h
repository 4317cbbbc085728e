// What the files of this module share. Private to the module.
//
// Lua raises errors by longjmp, also when it allocates. So a function that calls Lua must have no
// local with a destructor. Whatever needs one lives in Run.
#pragma once

#include <lua5.1/lua.hpp>

#include "base/rng.h"
#include "lua/interpreter.h"
#include "lua/reducer.h"

namespace distkv::lua {

// ---- Bounds

// One unit of work is an instruction, or about 10 ns of a library. The node does nothing else
// meanwhile.
inline constexpr std::uint64_t kWorkMax = 20'000'000;
// Some instructions take far longer than they count, and Lua does not tell: a comparison of two
// long strings, a lookup among keys that collide. A simulated clock stands still during a script,
// so this bound never changes what a seed does.
inline constexpr Duration kTimeMax = std::chrono::seconds(1);
// The same two for a large request. Its time includes what it waits for.
inline constexpr std::uint64_t kLargeWorkMax = 100'000'000;
inline constexpr Duration kLargeTimeMax = std::chrono::seconds(20);

// What a run may add to the heap, garbage included: a few of the largest values.
inline constexpr std::size_t kRunBytesMax = std::size_t{128} << 20;
// A larger heap is thrown away after a run. This also bounds the cache of compiled scripts.
inline constexpr std::size_t kKeptBytesMax = std::size_t{32} << 20;
// Bounds nested tables and a pattern's choices. Each level takes a frame of the C stack.
inline constexpr int kDepthMax = 1000;

struct Run {
    const Script* script = nullptr;
    Commands* commands = nullptr;
    wire::RespWriter* out = nullptr;
    Reduction* reduction = nullptr;

    std::uint64_t work = 0;
    std::uint64_t work_max = kWorkMax;
    std::uint64_t work_told = 0;     // To `commands`.
    std::uint64_t next_check = 0;    // The bounds are checked when `work` reaches it.
    std::uint64_t instructions = 0;  // The part of `work` that is the same in each run.
    std::size_t heap_bytes_max = SIZE_MAX;
    std::optional<MonoTime> deadline;
    std::optional<Error> stopped;

    wire::RespVersion version = wire::RespVersion::k2;  // redis.setresp()
    std::optional<base::Rng> rng;
    bool is_registering = false;  // The top level of a library runs.
    std::vector<Function> functions;
    std::vector<ByteView> words;
    Bytes scratch;  // For functions that run no code of the script while they use it.
    Bytes failure;  // The error that was raised, as text for the client.
};

struct Interpreter::State {
    Clock clock;
    lua_State* lua = nullptr;
    std::size_t heap_bytes = 0;
    bool json_has_settings = false;
    Run run;
    std::unique_ptr<Interpreter> inner = {};  // For a script that a command of `run` needs.
};
using State = Interpreter::State;

// Indexes into Lua's registry.
enum RegistryIndex : std::uint8_t { kGlobals = 1, kCompiled, kRegistered };

inline State& state_of(lua_State* lua) {
    void* state = nullptr;
    lua_getallocf(lua, &state);
    return *static_cast<State*>(state);
}

// ---- bounds.cc

void* allocate(void* state, void* block, std::size_t had, std::size_t wanted);
void count_instructions(lua_State* lua);
// Notes why the run must end. From now on every allocation and every call fails.
void note_stop(Run& run, Error why);
// Ends the run if it must end.
void check_bounds(lua_State* lua);
// Ends the run unless it can afford to allocate so much in small blocks.
void check_room(lua_State* lua, std::size_t bytes);

inline void spend(lua_State* lua, Run& run, std::uint64_t work) {
    run.work += work;
    if (run.work >= run.next_check) {
        check_bounds(lua);
    }
}
inline void spend(lua_State* lua, std::uint64_t work) {
    spend(lua, state_of(lua).run, work);
}

// ---- Values

// Returns the text of a string or a number; empty for other values.
inline ByteView text_at(lua_State* lua, int index) {
    std::size_t size = 0;
    const char* const text = lua_tolstring(lua, index, &size);
    return {text, size};
}
inline ByteView text_argument(lua_State* lua, int index) {
    luaL_checkstring(lua, index);
    return text_at(lua, index);
}
inline void push(lua_State* lua, ByteView text) {
    lua_pushlstring(lua, text.empty() ? "" : text.data(), text.size());
}
// Cuts off the fraction. What does not fit becomes the lowest number, as in Redis on x86.
inline std::int64_t whole(double number) {
    return number >= -0x1p63 && number < 0x1p63 ? static_cast<std::int64_t>(number) : INT64_MIN;
}
// Pushes a field of the table on top and returns true, if the field has that type.
inline bool push_field(lua_State* lua, ByteView name, int type) {
    push(lua, name);
    lua_rawget(lua, -2);
    if (lua_type(lua, -1) == type) {
        return true;
    }
    lua_pop(lua, 1);
    return false;
}

// ---- interpreter.cc

// Puts the error on top into run.failure.
void note_failure(lua_State* lua, Run& run);
// Runs the top level of a library, and pushes the table of its functions. This happens for each
// call, because the library's locals must not keep anything from one call to the next.
bool push_registered(lua_State* lua, State& state);

// ---- reducer.cc

// A fold, or the routing of events. It refuses all commands.
struct Reduction final : Commands {
    ByteView state;
    std::span<const Event> events;
    std::size_t begun = 0;  // Counts the events that the reducer has got.
    Bytes reached;
    std::vector<Targets>* routed = nullptr;  // If set, the function is a route.
    Bytes failure;

    Result<void> run(wire::RespArguments words, wire::RespVersion version, Bytes& reply) override;
    [[nodiscard]] bool knows(wire::RespArguments /*words*/) const override { return false; }
};
int run_reduction(lua_State* lua);

// ---- sandbox.cc

void open_sandbox(lua_State* lua);
// Pops a table, and makes it a global that scripts can only read.
void set_library(lua_State* lua, const char* name);
// Replaces a C function of the table on top by `guard`, which calls it with call_guarded().
void guard(lua_State* lua, const char* name, lua_CFunction guard);
int call_guarded(lua_State* lua);
// Pushes the compiled code and returns true, or pushes what is wrong. Takes no binary chunks.
bool compile(lua_State* lua, ByteView code, const char* name);

// ---- Libraries. The `push_` functions push a new table, the others change the one on top.

void add_patterns(lua_State* lua);
void add_register_function(lua_State* lua);
int push_redis(lua_State* lua);
int push_json(lua_State* lua);
int push_msgpack(lua_State* lua);
int push_struct(lua_State* lua);

// ---- redis.cc, replies.cc

// Raises {err = text}.
int raise_error(lua_State* lua, ByteView text);
// Replaces the value on top by {name = value}.
void put_in_table(lua_State* lua, const char* name);
// Takes a reply from the front of what a command has written.
void push_reply(lua_State* lua, ByteView& encoded);
// Pops a value, and writes it as the script's reply.
void write_reply(lua_State* lua, Run& run, int depth = 0);

}  // namespace distkv::lua
