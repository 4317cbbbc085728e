// Runs the scripts of clients: Lua 5.1 with the libraries that Redis offers.
// docs/decisions/0028-scripts.md has the reasons.
//
// A run leaves nothing behind but its compiled code, so a script can be run again from the start.
#pragma once

#include "time/instant.h"
#include "wire/resp/resp_request.h"
#include "wire/resp/resp_writer.h"

namespace distkv::lua {

// The flags that a script or a function declares. The name at index n stands for bit n.
inline constexpr std::array<ByteView, 5> kFlagNames = {"no-writes", "allow-oom", "allow-stale",
                                                       "no-cluster", "allow-cross-slot-keys"};
inline constexpr unsigned kNoWrites = 1;
inline constexpr unsigned kAllowOom = 2;
// Returns 0 if there is none of that name.
unsigned flag_named(ByteView name);

// Checks the name of a library or a function. kInvalid has Redis's text.
Result<void> check_name(ByteView name);

// A function that a library has registered.
struct Function {
    Bytes name;
    std::optional<Bytes> description;
    unsigned flags = 0;
};

struct Script {
    ByteView sha;       // The code's SHA-1. It is trusted: it finds the compiled code.
    ByteView code;      // A first line that begins with #! is skipped.
    ByteView function;  // If not empty, the code is a library, and this function is called.
    wire::RespArguments keys;
    wire::RespArguments arguments;
    std::uint64_t seed = 0;  // For math.random.
};

// The commands that redis.call reaches.
class Commands {
public:
    Commands() = default;
    virtual ~Commands() = default;
    Commands(const Commands&) = delete;
    Commands& operator=(const Commands&) = delete;

    // Writes one reply, which may be an error, into the empty `reply`. An error that is returned
    // ends the script, which cannot catch it.
    virtual Result<void> run(wire::RespArguments words, wire::RespVersion version,
                             Bytes& reply) = 0;
    [[nodiscard]] virtual bool knows(wire::RespArguments words) const = 0;
    // Whether the script's user may run that command, which must be known.
    [[nodiscard]] virtual bool allows(wire::RespArguments /*words*/) { return true; }

    // Hears of the script's own work, in units of about a microsecond. An error ends the script.
    virtual Result<void> spend(std::uint64_t /*work*/) { return {}; }
};

// The work and time that the scripts of one request have used. They share one bound.
struct Spent {
    std::uint64_t work = 0;
    Duration time{};
    bool is_large = false;  // The request runs in steps, and has higher bounds.
};

struct Reduction;

// An interpreter costs almost nothing until it is used.
class Interpreter {
public:
    // The clock only ends scripts whose single instructions are slow (state.h).
    using Clock = std::function<MonoTime()>;
    explicit Interpreter(Clock clock = {});
    ~Interpreter();
    Interpreter(const Interpreter&) = delete;
    Interpreter& operator=(const Interpreter&) = delete;

    // Writes the script's reply, or the error that it raised. Returns an error if `commands` did,
    // or kInvalid if a bound was exceeded: then the caller must drop the reply and all writes.
    Result<void> run(const Script& script, Commands& commands, Spent& spent, wire::RespWriter& out);

    // For reducer.h.
    Result<void> run(const Script& script, Reduction& reduction, Spent& spent);

    // Returns kInvalid if the code does not compile.
    Result<void> check(ByteView code);
    // Runs the top level of a library. Returns kInvalid if that fails.
    Result<std::vector<Function>> functions_of(ByteView code);

    struct State;

private:
    State& idle_state();

    std::unique_ptr<State> state_;
};

}  // namespace distkv::lua
