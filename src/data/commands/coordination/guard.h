// Guards: an idempotency key, and fences. A guard wraps the operations of a request in one
// operation. That one checks the guard's hidden keys and runs the others in the same workspace, so
// the check, the writes and the stored answers commit together.
//
// The idempotency key is checked first. A repeat gets its answers even if a fence is stale by now
// or a watched key has changed, because FENCED or a null would say that nothing has happened.
#pragma once

#include "commands/plan.h"

namespace distkv::commands {

class Workspace;

// The row of the wrapping operation. Neither a client nor a script may name it.
inline constexpr ByteView kGuardedRow = "guarded";

struct Guard {
    struct Fence {
        Bytes lock;
        Bytes token;
    };
    std::optional<Bytes> key;
    std::vector<Fence> fences;
    Bytes command;  // Its name, for IDEMPOTENCY SHOW.
    Bytes digest;   // Tells a repeat from another request. Empty: that of the operations.

    [[nodiscard]] bool is_empty() const { return !key && fences.empty(); }

    // The words begin with "IDEMPOTENT key" or "FENCE lock token". Returns the words after those.
    Result<wire::RespArguments> take(wire::RespArguments words);
};

// Returns a digest of what the client has sent, and of `more`. It leaves out the words that a node
// adds, since a repeat may arrive at another node.
Bytes digest_of_body(std::span<const model::Op> ops, ByteView more = {});

// The operation counts as a write, whatever it wraps. So only the home's leader answers it.
// kInvalid: the operations exceed a limit.
Result<model::Op> guarded(Guard guard, std::vector<model::Op> ops);

[[nodiscard]] inline bool is_guarded(const model::Op& op) {
    const auto* const call = std::get_if<model::Call>(&op.action);
    return call != nullptr && call->is_wide && !call->words.empty() &&
           call->words.front() == kGuardedRow;
}

// `op` must come from guarded().
std::vector<model::Op> ops_within(const model::Op& op);

// Whether the operations are one guard whose idempotency key is used already. Nothing within it
// will run then.
Result<bool> has_used_key(Workspace& keys, std::span<const model::Op> ops);

// For two concurrent records of one idempotency key in an active keyspace. It logs a conflict,
// unless they only count the repeats of one run.
Result<void> log_second_run(Workspace& keys, ByteView key, ByteView record, ByteView other);

enum class Verdict : std::uint8_t {
    kRan = 0,
    kRepeated = 1,
    kMismatch = 2,  // From here on the operations have not run, and there is an error.
    kFenced = 3,
    kWithheld = 4,  // A repeat, from a user whose script might have got another answer.
    kFailed = 5,
};

// These take the answer to an operation that guarded() has made.
Verdict verdict_of(const model::OpReply& reply);
Result<std::vector<model::OpReply>> answers_within(const model::OpReply& reply);

namespace say {
void guarded_call(const Answers& answers, wire::RespWriter& out);  // Of a guard around one Call.
}

}  // namespace distkv::commands
