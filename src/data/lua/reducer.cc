#include "lua/reducer.h"

#include "lua/state.h"

namespace distkv::lua {

namespace {

constexpr std::uint64_t kSliceWork = kWorkMax / 20;
constexpr std::size_t kTargetBytesMax = 1024;
constexpr int kStateDepthMax = 32;
constexpr std::size_t kFailureBytesMax = 512;

std::unexpected<Error> unfit_state(ByteView what) {
    return fail(Errc::kInvalid, "its state {}", what);
}

// Writes a state as JSON, with the members of an object in the order of their names. It calls
// nothing that can raise an error, if the stack has room for two values of each level.
class StateWriter {
public:
    explicit StateWriter(lua_State* lua) : lua_(lua) {}

    // Pops a value.
    Result<Bytes> value(int depth = 0) {
        Bytes text = TRY(lua_istable(lua_, -1) ? table(depth) : scalar());
        lua_pop(lua_, 1);
        return text;
    }

private:
    Result<Bytes> counted(Bytes text) {
        bytes_ += text.size() + 1;  // A comma, a colon or a bracket follows.
        if (bytes_ > kStateBytesMax) {
            return unfit_state(fmt::format("has more than {} bytes", kStateBytesMax));
        }
        return text;
    }

    Result<Bytes> string(ByteView bytes) {
        Bytes text = "\"";
        for (const char each : bytes.substr(0, kStateBytesMax)) {
            if (static_cast<unsigned char>(each) < ' ') {
                text += fmt::format("\\u{:04x}", static_cast<int>(each));
            } else {
                text.append(each == '"' || each == '\\' ? 1 : 0, '\\').push_back(each);
            }
        }
        return counted(text + '"');
    }

    Result<Bytes> scalar() {
        const int type = lua_type(lua_, -1);
        if (type == LUA_TSTRING) {
            return string(text_at(lua_, -1));
        }
        if (type == LUA_TNUMBER) {
            const double number = lua_tonumber(lua_, -1);
            return std::isfinite(number) ? counted(fmt::format("{}", number))
                                         : unfit_state("has a number that is not finite");
        }
        if (type == LUA_TBOOLEAN || type == LUA_TLIGHTUSERDATA) {  // The second is cjson.null.
            return counted(type != LUA_TBOOLEAN           ? "null"
                           : lua_toboolean(lua_, -1) != 0 ? "true"
                                                          : "false");
        }
        return unfit_state(fmt::format("has a {}; use tables, strings, numbers and booleans",
                                       luaL_typename(lua_, -1)));
    }

    Result<Bytes> table(int depth) {
        if (depth == kStateDepthMax) {
            return unfit_state(fmt::format("has more than {} levels", kStateDepthMax));
        }
        if (!tables_.insert(lua_topointer(lua_, -1)).second || lua_getmetatable(lua_, -1) != 0) {
            return unfit_state("has one table twice, or one with a metatable; use plain copies");
        }
        TRY(counted("{}"));
        std::map<double, Bytes> items;
        std::map<Bytes, Bytes> members;
        bool has_other_keys = false;
        for (lua_pushnil(lua_); lua_next(lua_, -2) != 0;) {
            Bytes text = TRY(value(depth + 1));
            if (lua_type(lua_, -1) == LUA_TSTRING) {
                members.emplace(TRY(string(text_at(lua_, -1))), std::move(text));
            } else {
                has_other_keys = has_other_keys || lua_type(lua_, -1) != LUA_TNUMBER;
                items.emplace(lua_tonumber(lua_, -1), std::move(text));
            }
        }
        Bytes all;
        for (double next = 1; const auto& [index, text] : items) {
            if (has_other_keys || !members.empty() || index != next++) {
                return unfit_state("has a table whose keys are neither all strings nor 1 to n");
            }
            all.append(all.empty() ? "" : ",").append(text);
        }
        for (const auto& [name, text] : members) {
            all.append(all.empty() ? "" : ",").append(name).append(":").append(text);
        }
        return items.empty() ? "{" + all + "}" : "[" + all + "]";
    }

    lua_State* lua_;
    std::size_t bytes_ = 0;
    std::set<const void*> tables_;
};

// It raises no error of Lua, so it may have locals with destructors.
void take_state(lua_State* lua, Run& run, Reduction& reduction) {
    Result<Bytes> text = StateWriter(lua).value();
    if (text) {
        reduction.reached = *std::move(text);
    } else {
        run.failure = std::move(text).error().detail;
    }
}

// The decoder is a new one: the library may have changed the settings of its own.
bool push_state(lua_State* lua, Run& run, ByteView text) {
    if (text.empty()) {
        lua_pushnil(lua);
        return true;
    }
    push_json(lua);
    lua_getfield(lua, -1, "decode");
    push(lua, text);
    if (lua_pcall(lua, 1, 1, 0) != 0) {
        run.failure = "its saved state is corrupt";
    }
    return run.failure.empty();
}

void push_event(lua_State* lua, const Event& event) {
    lua_createtable(lua, 0, static_cast<int>(event.fields.size() / 2) + 1);
    for (std::size_t i = 0; i + 1 < event.fields.size(); i += 2) {
        push(lua, event.fields[i]);
        push(lua, event.fields[i + 1]);
        lua_rawset(lua, -3);
    }
    lua_pushnumber(lua, static_cast<double>(event.version));
    lua_setfield(lua, -2, "version");
}

// Puts the reducer at that index, unless the one that is there can remember nothing.
bool renew_reducer(lua_State* lua, State& state, int index) {
    if (lua_isnil(lua, index) || state.json_has_settings ||
        lua_getupvalue(lua, index, 1) != nullptr) {
        state.run.functions.clear();
        if (!push_registered(lua, state)) {
            return false;
        }
        push(lua, state.run.script->function);
        lua_rawget(lua, -2);
        lua_replace(lua, index);
    }
    return true;
}

// Calls the function at that index with the next event, and with the state just below the function
// if it has one. Leaves the result on top.
bool call_with_next_event(lua_State* lua, State& state, int function) {
    Reduction& reduction = *state.run.reduction;
    const Event& event = reduction.events[reduction.begun++];
    if (!renew_reducer(lua, state, function)) {
        return false;
    }
    lua_settop(lua, function);
    lua_pushvalue(lua, function);
    if (reduction.routed == nullptr) {
        lua_pushvalue(lua, function - 1);
    }
    push_event(lua, event);
    if (lua_pcall(lua, lua_gettop(lua) - function - 1, 1, 0) != 0) {
        note_failure(lua, state.run);
    }
    return state.run.failure.empty();
}

// Like take_state(), it raises no error of Lua.
void take_targets(lua_State* lua, Run& run) {
    Targets targets;
    const auto take = [&] {
        const bool fits = lua_type(lua, -1) == LUA_TSTRING && targets.size() < kTargetsMax &&
                          lua_objlen(lua, -1) <= kTargetBytesMax;
        if (!fits) {
            run.failure = fmt::format("return nil, or up to {} keys: strings of at most {} bytes",
                                      kTargetsMax, kTargetBytesMax);
        } else {
            targets.emplace_back(text_at(lua, -1));
        }
        return fits;
    };
    if (lua_istable(lua, -1)) {
        for (lua_pushnil(lua); lua_next(lua, -2) != 0 && take();) {
            lua_pop(lua, 1);
        }
    } else if (!lua_isnil(lua, -1)) {
        take();
    }
    if (run.failure.empty()) {
        std::ranges::sort(targets);
        targets.erase(std::ranges::unique(targets).begin(), targets.end());
        run.reduction->routed->push_back(std::move(targets));
    }
}

Result<void> run_or_explain(Interpreter& interpreter, const Script& function, Reduction& reduction,
                            Spent& spent) {
    CHECK(!reduction.events.empty());
    const Result<void> ran = interpreter.run(function, reduction, spent);
    if (ran && reduction.failure.empty()) {
        return {};
    }
    ByteView why = ran ? reduction.failure : ran.error().detail;
    why.remove_prefix(why.starts_with("ERR ") ? 4 : 0);
    const Event& last = reduction.events[std::max<std::size_t>(reduction.begun, 1) - 1];
    return fail(Errc::kInvalid, "REDUCER '{}' fails at version {}: {}", function.function,
                last.version, why.substr(0, kFailureBytesMax));
}

}  // namespace

Result<void> Reduction::run(wire::RespArguments /*words*/, wire::RespVersion /*version*/,
                            Bytes& /*reply*/) {
    return fail(Errc::kInvalid, "it calls a command; put what it needs into the event instead");
}

int run_reduction(lua_State* lua) {
    State& state = state_of(lua);
    Run& run = state.run;
    Reduction& reduction = *run.reduction;
    const std::uint64_t work_max = run.work + kSliceWork;
    if (push_state(lua, run, reduction.state)) {
        const int folded = lua_gettop(lua);
        lua_pushnil(lua);
        while (call_with_next_event(lua, state, folded + 1)) {
            if (reduction.routed != nullptr) {
                take_targets(lua, run);
            } else if (lua_isnil(lua, -1) || lua_islightuserdata(lua, -1)) {
                run.failure = "it returns nothing; return the next state";
            } else {
                lua_replace(lua, folded);
            }
            if (!run.failure.empty() || reduction.begun == reduction.events.size() ||
                run.work >= work_max) {
                break;
            }
        }
        lua_settop(lua, folded);
    }
    if (run.failure.empty() && reduction.routed == nullptr) {
        luaL_checkstack(lua, 2 * (kStateDepthMax + 1), "nested too deeply");
        take_state(lua, run, reduction);
    }
    reduction.failure = run.failure;
    return 0;
}

Result<Reduced> reduce(Interpreter& interpreter, const Script& reducer, ByteView state,
                       std::span<const Event> events, Spent& spent) {
    Reduction reduction;
    reduction.state = state;
    reduction.events = events;
    TRY(run_or_explain(interpreter, reducer, reduction, spent));
    return Reduced{.events = reduction.begun, .state = std::move(reduction.reached)};
}

Result<std::vector<Targets>> route(Interpreter& interpreter, const Script& function,
                                   std::span<const Event> events) {
    std::vector<Targets> routed;
    Reduction reduction;
    reduction.events = events;
    reduction.routed = &routed;
    Spent spent;
    const Result<void> ran = run_or_explain(interpreter, function, reduction, spent);
    TRY(routed.empty() ? ran : Result<void>());
    return routed;
}

}  // namespace distkv::lua
