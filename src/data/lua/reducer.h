// Folds events with a *reducer*: a function of a library that takes a state and an event, and
// returns the next state. It has no commands, no time and no chance, and its library keeps nothing
// from one event to the next. So the same code and the same events give the same state.
//
// A state travels as JSON whose numbers have all their digits. What that text cannot hold exactly
// is an error. An empty text is the state before the first event, which the reducer sees as nil.
#pragma once

#include "lua/interpreter.h"

namespace distkv::lua {

inline constexpr std::size_t kStateBytesMax = std::size_t{1} << 20;

// The reducer gets a table with `version`, and a string for each field.
struct Event {
    std::uint64_t version = 0;
    std::vector<ByteView> fields;  // Each name is followed by its value.
};

struct Reduced {
    std::size_t events = 0;  // So many from the front were folded.
    Bytes state;
};

// Folds at least one of the events, and stops early after about 10 ms of work. `reducer` needs only
// its sha, code and function. If it fails, kInvalid says at which version and why.
Result<Reduced> reduce(Interpreter& interpreter, const Script& reducer, ByteView state,
                       std::span<const Event> events, Spent& spent);

// The keys of a view that an event changes.
using Targets = std::vector<Bytes>;
inline constexpr std::size_t kTargetsMax = 16;

// A *route* is as pure as a reducer. It takes an event, and returns a key, a list of keys, or nil.
// This returns the targets of the first events, and stops early like reduce(). It fails only if the
// very first event does.
Result<std::vector<Targets>> route(Interpreter& interpreter, const Script& function,
                                   std::span<const Event> events);

}  // namespace distkv::lua
