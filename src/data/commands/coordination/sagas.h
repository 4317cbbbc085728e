// A saga is a list of steps, each a command with another that compensates it. It has two hidden
// strings: kSaga holds a Saga, and kRunningSaga holds its steps until it has ended.
//
//     begin -> running -- the last step --> done
//                 | a step fails
//                 v
//            compensating -- the last compensation --> compensated
//
// SAGA ABANDON ends a saga in either state. Each *move* is one request, which commits a step
// together with the new position. A move names the Saga::changed that its sender has seen, and does
// nothing if the saga has changed since. So a step takes effect once, even if two nodes send it.
#pragma once

#include "commands/table.h"

namespace distkv::commands {

inline constexpr std::size_t kSagaIdBytesMax = 1024;
inline constexpr std::size_t kSagaStepsMax = 64;
inline constexpr std::size_t kSagaBytesMax = std::size_t{1} << 20;  // Each move reads all steps.
inline constexpr std::size_t kSagaTextBytesMax = 1024;              // Of a kept reply or error.

struct Saga {
    enum class State : std::uint8_t { kRunning, kCompensating, kDone, kCompensated, kAbandoned };
    State state = State::kRunning;
    std::uint64_t steps = 0;
    std::uint64_t position = 0;  // The steps before it have run, and are not compensated.
    Hlc changed;
    bool needs_room = false;  // Whether its next command may need more memory.
    Bytes digest;             // Of the steps, as the client has sent them.
    Bytes user;               // The user that has begun it. Only this user sees the replies.
    Bytes step_error;
    // Empty again once the compensation has succeeded. A damaged saga also says here what is wrong.
    Bytes compensation_error;
    std::vector<Bytes> replies;  // Of the steps that have run, in RESP2.

    bool operator==(const Saga&) const = default;
    [[nodiscard]] bool has_ended() const { return state >= State::kDone; }
};
Bytes encode(const Saga& saga);
Result<Saga> decode_saga(ByteView bytes);

// Both operations are model::Calls that speak RESP2.
struct SagaStep {
    model::Op command;
    std::optional<model::Op> compensation;
};

// Reads the value of kRunningSaga: each command, then its compensation or a Look. A copy may have
// brought any bytes, so it refuses steps that SAGA RUN would not take.
Result<std::vector<model::Op>> decode_saga_steps(ByteView bytes);

// The moves. A saga that exists is not begun again; with another digest the answer is MISMATCH.
namespace saga_move {
model::Op begin(ByteView id, ByteView digest, ByteView user, std::vector<SagaStep> steps);
model::Op look(ByteView id);
// Runs the next step or compensation. If that fails, so does the whole request, with kInvalid.
// `rights` are those that the saga's user has now, as in model::Call.
model::Op advance(ByteView id, const Saga& seen, ByteView rights = {});
// Records why advance() has failed.
model::Op fail(ByteView id, const Saga& seen, ByteView error);
model::Op abandon(ByteView id);
}  // namespace saga_move

// Returns the keys of the steps if the operation begins a saga. The steps are stored with the id,
// values and all, so these keys must belong to the keyspace of the id: another may be pinned.
std::vector<Bytes> keys_of_saga_steps(const model::Op& op);

struct SagaAnswer {
    Saga saga;
    bool has_moved = false;  // This move has changed it.
};
// Reads the answer to a move. kNotFound: there is no such saga.
Result<SagaAnswer> saga_answer_in(const model::OpReply& reply);

// Whether a request has failed because a saga's step has answered with an error. Such an error
// starts the compensation, so the caller must make sure that it comes from a state that really
// existed, not from an inconsistent read.
bool is_failed_step(const Error& error);

struct SagaReader {
    ByteView user;
    bool has_all_rights = false;
    bool wants_replies = true;
};
// Writes the map of SAGA SHOW. Replies and errors may quote any key that the saga's user can read,
// so they go only to that user. Errors also go to a reader with all rights.
void say_saga(ByteView id, const Saga& saga, SagaReader reader, wire::RespWriter& out);

}  // namespace distkv::commands
