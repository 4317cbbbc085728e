// Counts the work and the memory of a run, and ends it.
#include <cstdlib>

#include "lua/state.h"

namespace distkv::lua {

namespace {

constexpr int kInstructionsAtOnce = 100;
constexpr std::uint64_t kWorkBetweenChecks = kInstructionsAtOnce;
constexpr std::uint64_t kWorkOfMicrosecond = 100;
constexpr std::uint64_t kWorkOfCall = 4;
constexpr std::uint64_t kWorkOfBlock = 10;  // A block is allocated, marked and freed.
constexpr std::size_t kBytesPerWork = 32;

void note_bound(Run& run, const char* what) {
    note_stop(run, {Errc::kInvalid, std::string("ERR the script ") + what +
                                        "; it was aborted, and its writes were rolled back"});
}

// `work` and `bytes` are about to be added.
bool is_within_bounds(State& state, std::uint64_t work, std::size_t bytes) {
    Run& run = state.run;
    if (state.heap_bytes + bytes > run.heap_bytes_max) {
        note_bound(run, "needs too much memory");
    } else if (run.work + work > run.work_max) {
        note_bound(run, "does too much work");
    } else if (run.work >= run.next_check && !run.stopped) {
        run.next_check = run.work + kWorkBetweenChecks;
        if (run.deadline && state.clock() > *run.deadline) {
            note_bound(run, "takes too long");
        } else if (run.commands != nullptr) {
            const std::uint64_t untold = run.work - std::exchange(run.work_told, run.work);
            if (auto spent = run.commands->spend(untold / kWorkOfMicrosecond); !spent) {
                note_stop(run, std::move(spent).error());
            }
        }
    }
    return !run.stopped;
}

// The run ends by an allocation that fails. An ordinary error would call the handler of an xpcall,
// and no instructions are counted in a handler that a hook has caused.
void end_run(lua_State* lua) {
    lua_newuserdata(lua, 0);
}

void count(lua_State* lua, lua_Debug* event) {
    const std::uint64_t work = event->event == LUA_HOOKCOUNT ? kInstructionsAtOnce : kWorkOfCall;
    state_of(lua).run.instructions += work;
    spend(lua, work);
}

}  // namespace

void* allocate(void* state, void* block, std::size_t had, std::size_t wanted) {
    State& owner = *static_cast<State*>(state);
    if (wanted > had) {
        owner.run.work += kWorkOfBlock + (wanted / kBytesPerWork);
        if (!is_within_bounds(owner, 0, wanted - had)) {
            return nullptr;
        }
    }
    owner.heap_bytes += wanted - had;
    if (wanted == 0) {
        std::free(block);
        return nullptr;
    }
    void* const moved = std::realloc(block, wanted);
    CHECK(moved != nullptr, "out of memory");
    return moved;
}

// Coroutines inherit the hook. Calls count too, because a loop in C may call nothing but C.
void count_instructions(lua_State* lua) {
    state_of(lua).run.instructions = 0;
    lua_sethook(lua, count, LUA_MASKCOUNT | LUA_MASKCALL, kInstructionsAtOnce);
}

void note_stop(Run& run, Error why) {
    if (!run.stopped) {
        run.stopped = std::move(why);
    }
    run.next_check = 0;
}

void check_bounds(lua_State* lua) {
    check_room(lua, 0);
}

void check_room(lua_State* lua, std::size_t bytes) {
    if (!is_within_bounds(state_of(lua), bytes / 3, bytes)) {
        end_run(lua);
    }
}

}  // namespace distkv::lua
