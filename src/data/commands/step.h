// What the actions return to evaluate(), and the errors that they share. Clients get these texts
// unchanged, so they are those of Redis.
#pragma once

#include "commands/evaluate.h"
#include "crdt/cell.h"
#include "crdt/writer.h"
#include "model/op.h"

namespace distkv::commands {

using Answer = decltype(model::OpReply::answer);

struct Step {
    Answer answer;
    crdt::Effects effects{};
    bool did_nothing = false;
    bool removes = false;  // The effects delete the key.
};

inline constexpr std::string_view kWrongType =
    "WRONGTYPE Operation against a key holding the wrong kind of value";
inline constexpr std::string_view kTooLong =
    "ERR string exceeds maximum allowed size (proto-max-bulk-len)";

inline Error error(std::string_view text) {
    return {Errc::kInvalid, std::string(text)};
}

// Reading.
Answer read(const model::Get& action, const KeyView& key_view);
Answer read(const model::GetLength& action, const KeyView& key_view);
Answer read(const model::GetRange& action, const KeyView& key_view);
Answer read(const model::Look& action, const KeyView& key_view);
Answer read(const model::GetTimeLeft& action, const KeyView& key_view);

// Writing. `key_view` shows the key at the writer's time. A client's mistake goes into the step's
// answer; a returned error means that the key cannot be evaluated.
using StepResult = Result<Step>;
StepResult write(const model::Set& action, const KeyView& key_view, const crdt::Writer& writer);
StepResult write(const model::Append& action, const KeyView& key_view, const crdt::Writer& writer);
StepResult write(const model::SetRange& action, const KeyView& key_view,
                 const crdt::Writer& writer);
StepResult write(const model::Increment& action, const KeyView& key_view,
                 const crdt::Writer& writer);
StepResult write(const model::IncrementReal& action, const KeyView& key_view,
                 const crdt::Writer& writer);
StepResult write(const model::GetAndRemove& action, const KeyView& key_view,
                 const crdt::Writer& writer);
StepResult write(const model::GetAndExpire& action, const KeyView& key_view,
                 const crdt::Writer& writer);
StepResult write(const model::Remove& action, const KeyView& key_view, const crdt::Writer& writer);
StepResult write(const model::Expire& action, const KeyView& key_view, const crdt::Writer& writer);
StepResult write(const model::Reap& action, const KeyView& key_view, const crdt::Writer& writer);

// Returns the moment that a lifetime (kFor, kUntil) means, in milliseconds since 1970, or 0 if it
// is earlier. Returns nullopt on overflow, which Redis calls an invalid expire time.
std::optional<std::uint64_t> moment_of(const model::Lifetime& lifetime, std::uint64_t now_ms);

// Whether the moment is now or has passed.
inline bool has_come(std::uint64_t moment_ms, const KeyView& key_view) {
    return moment_ms <= key_view.now_ms();
}

}  // namespace distkv::commands
