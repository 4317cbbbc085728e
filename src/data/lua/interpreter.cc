#include "lua/interpreter.h"

#include "lua/state.h"

namespace distkv::lua {

namespace {

// ---- These run under Lua's protection. They note in run.failure what the script does wrong.

int open_state(lua_State* lua) {
    open_sandbox(lua);
    lua_newtable(lua);
    lua_rawseti(lua, LUA_REGISTRYINDEX, kCompiled);
    return 0;
}

// The handler of errors. It leaves "@user_script:3" in run.scratch.
int note_place(lua_State* lua) {
    Bytes& text = state_of(lua).run.scratch;
    text.clear();
    lua_Debug place;
    for (int level = 1; level <= 4 && lua_getstack(lua, level, &place) != 0; ++level) {
        lua_getinfo(lua, "Sl", &place);
        text = lua_pushfstring(lua, "%s:%d", place.source, place.currentline);
        lua_pop(lua, 1);
        if (ByteView(place.what) != "C") {
            break;
        }
    }
    return 1;
}

// Returns false, and notes why, if the code does not compile. Code without a sha is not cached.
bool push_compiled(lua_State* lua, Run& run, bool is_library) {
    const Script& script = *run.script;
    lua_rawgeti(lua, LUA_REGISTRYINDEX, kCompiled);
    if (push_field(lua, script.sha, LUA_TFUNCTION)) {
        return true;
    }
    ByteView code = script.code;
    code.remove_prefix(code.starts_with("#!") ? std::min(code.find('\n'), code.size()) : 0);
    if (!compile(lua, code, is_library ? "@user_function" : "@user_script")) {
        run.failure = is_library ? "ERR Error compiling function: "
                                 : "ERR Error compiling script (new function): ";
        run.failure += text_at(lua, -1);
        return false;
    }
    if (!script.sha.empty()) {
        push(lua, script.sha);
        lua_pushvalue(lua, -2);
        lua_rawset(lua, -4);
    }
    return true;
}

void push_words(lua_State* lua, wire::RespArguments words) {
    lua_createtable(lua, static_cast<int>(words.size()), 0);
    for (int i = 0; const ByteView word : words) {
        push(lua, word);
        lua_rawseti(lua, -2, ++i);
    }
}

// Replaces what the run before may have changed.
void renew_globals(lua_State* lua, State& state, bool is_library) {
    if (state.json_has_settings) {
        push_json(lua);
        set_library(lua, "cjson");
        state.json_has_settings = false;
    }
    lua_rawgeti(lua, LUA_REGISTRYINDEX, kGlobals);
    is_library ? lua_pushnil(lua) : push_words(lua, state.run.script->keys);
    lua_setfield(lua, -2, "KEYS");
    is_library ? lua_pushnil(lua) : push_words(lua, state.run.script->arguments);
    lua_setfield(lua, -2, "ARGV");
    lua_pop(lua, 1);
}

int run_script(lua_State* lua) {
    State& state = state_of(lua);
    Run& run = state.run;
    const Script& script = *run.script;
    const bool is_library = !script.function.empty();
    lua_pushcfunction(lua, note_place);
    const int handler = lua_gettop(lua);
    if (!(is_library ? push_registered(lua, state) : push_compiled(lua, run, false))) {
        run.out->error(run.failure);
        return 0;
    }
    if (is_library) {
        push(lua, script.function);
        lua_rawget(lua, -2);
        push_words(lua, script.keys);
        push_words(lua, script.arguments);
    } else {
        renew_globals(lua, state, false);
    }
    count_instructions(
        lua);  // Only a first run has loaded the library, and no clock may show that.
    const int status = lua_pcall(lua, is_library ? 2 : 0, 1, handler);
    if (status == 0) {
        write_reply(lua, run);
        return 0;
    }
    note_failure(lua, run);
    if (status == LUA_ERRRUN) {
        run.failure.append(" script: ").append(is_library ? script.function : script.sha);
        run.failure.append(", on ").append(run.scratch).append(".");
    }
    run.out->error(run.failure);
    return 0;
}

int check_script(lua_State* lua) {
    push_compiled(lua, state_of(lua).run, false);
    return 0;
}

int check_library(lua_State* lua) {
    push_registered(lua, state_of(lua));
    return 0;
}

// ---- Outside of Lua

void close_state(State& state) {
    if (state.lua != nullptr) {
        lua_close(std::exchange(state.lua, nullptr));
    }
}

// Returns the run as it has ended.
Result<Run> perform(State& state, lua_CFunction what, Run run, Spent& spent) {
    if (state.lua == nullptr) {
        state.run = {};
        state.lua = lua_newstate(allocate, &state);
        CHECK(lua_cpcall(state.lua, open_state, nullptr) == 0);
    }
    const MonoTime began = state.clock ? state.clock() : MonoTime();
    if (state.clock) {
        run.deadline = began + ((spent.is_large ? kLargeTimeMax : kTimeMax) - spent.time);
    }
    run.work = run.work_told = spent.work;
    run.work_max = spent.is_large ? kLargeWorkMax : kWorkMax;
    run.heap_bytes_max = state.heap_bytes + kRunBytesMax;
    state.run = std::move(run);
    count_instructions(state.lua);
    if (lua_cpcall(state.lua, what, nullptr) != 0) {
        note_stop(state.run, {Errc::kInvalid, "ERR the script failed outside its own code"});
    }
    lua_settop(state.lua, 0);
    run = std::exchange(state.run, {});
    spent.work = run.work;
    spent.time += state.clock ? state.clock() - began : Duration();
    // Much work may have left a large buffer in cjson, which the heap does not show.
    if (state.heap_bytes > kKeptBytesMax || run.work > kWorkMax / 2) {
        close_state(state);
    }
    if (run.stopped) {
        return std::unexpected(*std::move(run.stopped));
    }
    return run;
}

Result<Run> examine(State& state, lua_CFunction what, ByteView code) {
    const Script script{.code = code};
    Spent spent;
    Run run = TRY(perform(state, what, {.script = &script}, spent));
    if (!run.failure.empty()) {
        return fail(Errc::kInvalid, std::move(run.failure));
    }
    return run;
}

}  // namespace

void note_failure(lua_State* lua, Run& run) {
    if (!lua_istable(lua, -1)) {
        run.failure = "ERR ";
        run.failure += lua_isstring(lua, -1) != 0    ? text_at(lua, -1)
                       : !lua_isboolean(lua, -1)     ? luaL_typename(lua, -1)
                       : lua_toboolean(lua, -1) != 0 ? "true"
                                                     : "false";
    } else if (push_field(lua, "err", LUA_TSTRING) || push_field(lua, "err", LUA_TNUMBER)) {
        run.failure = text_at(lua, -1);
    } else {
        run.failure = "ERR unknown error";
    }
}

bool push_registered(lua_State* lua, State& state) {
    Run& run = state.run;
    renew_globals(lua, state, true);
    lua_newtable(lua);
    lua_rawseti(lua, LUA_REGISTRYINDEX, kRegistered);
    if (!push_compiled(lua, run, true)) {
        return false;
    }
    run.is_registering = true;
    if (lua_pcall(lua, 0, 0, 0) != 0) {
        note_failure(lua, run);
        run.failure.insert(0, "ERR Error registering functions: ");
        return false;
    }
    run.is_registering = false;
    lua_rawgeti(lua, LUA_REGISTRYINDEX, kRegistered);
    return true;
}

Interpreter::Interpreter(Clock clock) : state_(std::make_unique<State>(std::move(clock))) {}

Interpreter::~Interpreter() {
    close_state(*state_);
}

State& Interpreter::idle_state() {
    if (state_->run.script == nullptr) {
        return *state_;
    }
    if (!state_->inner) {
        state_->inner = std::make_unique<Interpreter>(state_->clock);
    }
    return state_->inner->idle_state();
}

Result<void> Interpreter::run(const Script& script, Commands& commands, Spent& spent,
                              wire::RespWriter& out) {
    TRY(perform(idle_state(), run_script, {.script = &script, .commands = &commands, .out = &out},
                spent));
    return {};
}

Result<void> Interpreter::run(const Script& script, Reduction& reduction, Spent& spent) {
    TRY(perform(idle_state(), run_reduction,
                {.script = &script, .commands = &reduction, .reduction = &reduction}, spent));
    return {};
}

Result<void> Interpreter::check(ByteView code) {
    TRY(examine(*state_, check_script, code));
    return {};
}

Result<std::vector<Function>> Interpreter::functions_of(ByteView code) {
    return TRY(examine(*state_, check_library, code)).functions;
}

}  // namespace distkv::lua
