// A plan is a command that consists only of operations on keys, and of a way to turn their answers
// into a reply. It gives the same reply alone, or after others in a transaction.
#pragma once

#include "model/request.h"
#include "wire/resp/resp_request.h"
#include "wire/resp/resp_writer.h"

namespace distkv::commands {

// The answers of a plan's operations.
struct Answers {
    std::span<const model::OpReply> of;
    Hlc at;  // When it happened.
};
// Writes exactly one reply.
using SayAnswers = void (*)(const Answers& answers, wire::RespWriter& out);

struct Plan {
    std::vector<model::Op> ops;
    SayAnswers say = nullptr;
    // Each operation may be in a partition of its own, and take effect on its own.
    bool is_split = false;

    // Empties the plan for the next command, and keeps its memory.
    void clear() {
        ops.clear();
        say = nullptr;
        is_split = false;
    }
    [[nodiscard]] bool writes() const;
};

// kInvalid tells the client what is wrong with the words.
using MakePlan = Result<void> (*)(wire::RespArguments words, Plan& plan);

// These turn answers into a reply. An operation that was refused gives its error.
namespace say {
void value(const Answers& answers, wire::RespWriter& out);        // bulk or null
void number(const Answers& answers, wire::RespWriter& out);       // integer
void ok(const Answers& answers, wire::RespWriter& out);           // OK, of one or all
void ok_if_done(const Answers& answers, wire::RespWriter& out);   // OK or null
void one_if_done(const Answers& answers, wire::RespWriter& out);  // 1 or 0
void sum(const Answers& answers, wire::RespWriter& out);          // of numbers
void existing(const Answers& answers, wire::RespWriter& out);     // how many there are
void values(const Answers& answers, wire::RespWriter& out);       // array; null: no string
void encoded(const Answers& answers, wire::RespWriter& out);      // of a Call
void value_and_number(const Answers& answers, wire::RespWriter& out);
void type(const Answers& answers, wire::RespWriter& out);
// These report the expiry: -1 when there is none, -2 when there is no key.
void seconds_left(const Answers& answers, wire::RespWriter& out);
void second_of_end(const Answers& answers, wire::RespWriter& out);
void milli_of_end(const Answers& answers, wire::RespWriter& out);
}  // namespace say

// What the makers of plans share.
namespace plan {

using Words = wire::RespArguments;

// Plans the action on the command's key.
inline Result<void> one(Words words, model::Action action, SayAnswers how, Plan& plan) {
    plan.ops.push_back({Bytes(words[1]), std::move(action)});
    plan.say = how;
    return {};
}

// Plans the action on each of the command's keys.
inline Result<void> each(Words words, const model::Action& action, SayAnswers how, Plan& plan) {
    for (const ByteView key : words.subspan(1)) {
        plan.ops.push_back({Bytes(key), action});
    }
    plan.say = how;
    plan.is_split = true;
    return {};
}

// The whole of a command whose only arguments are its key, or its keys.
template <class Action, SayAnswers kHow>
Result<void> on_key(Words words, Plan& plan) {
    return one(words, Action{}, kHow, plan);
}
template <class Action, SayAnswers kHow>
Result<void> on_keys(Words words, Plan& plan) {
    return each(words, Action{}, kHow, plan);
}

}  // namespace plan

// What TYPE calls a crdt::Type; those that Redis does not have keep their own names.
ByteView type_name(std::uint8_t type);

}  // namespace distkv::commands
