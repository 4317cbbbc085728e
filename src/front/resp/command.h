// A command: what clients are told about it, and how it is executed. There are four ways:
//
//     MakePlan, Run operations on keys, executed by the session, alone or in a transaction
//     PlanHere      the same, with something that only this node knows
//     AnswerNow     answered from what this node knows, without waiting
//     AnswerLater   a conversation with the cluster; not inside of a transaction
#pragma once

#include "commands/replies.h"
#include "commands/table.h"
#include "commands/words.h"
#include "resp/connection.h"
#include "resp/service.h"
#include "world/task.h"

namespace distkv::resp {

// One command that has passed admit(), while it is answered. The words stay in place until then.
struct Turn {
    RespService& service;
    Connection& client;
    const Command& command;
    wire::RespArguments words;
    wire::RespWriter& out;
    const Command* inner = nullptr;  // A prefix such as WITH sets this to the command behind it.
};
using PlanHere = Result<void> (*)(const Turn& turn, commands::Plan& plan);
using AnswerNow = void (*)(Turn& turn);
using AnswerLater = Task<void> (*)(Turn& turn);

using commands::Container;
using commands::MakePlan;
using commands::Plan;
namespace flag = commands::flag;

using How = std::variant<Container, MakePlan, commands::Run, PlanHere, AnswerNow, AnswerLater>;
struct Command : commands::Row<How> {
    bool has_secrets = false;  // Its arguments stay out of the slow log.
    bool is_act = false;       // Running it is recorded in the audit log.
};

// Whether it becomes operations on keys: see make_plan().
inline bool is_planned(const Command& command) {
    return std::holds_alternative<MakePlan>(command.how) ||
           std::holds_alternative<PlanHere>(command.how) ||
           std::holds_alternative<commands::Run>(command.how);
}

// Says in which latency histogram a command counts. Commands without key arguments count in none:
// the time of SCAN or KEYS depends on the number of keys, and would distort the figures.
inline service::Measured measured(const Command& command) {
    return command.keys.first == 0 && command.keys.find == nullptr ? service::Measured::kNot
           : (command.flags & flag::kWrite) != 0                   ? service::Measured::kWrite
                                                                   : service::Measured::kRead;
}

// Whether the command waits for nothing but the node's other reactors.
constexpr bool only_asks_reactors(const auto& command) {
    return command.name == "client|kill" || command.name == "client|list" ||
           command.name == "client|unblock" || command.name == "latency|histogram" ||
           command.name == "slowlog|get" || command.name == "slowlog|len";
}

inline bool blocks(const Command& command) {
    return (command.flags & flag::kBlocking) != 0;
}

// Whether an oversized reply may be replaced by an error. That is safe only if the command has
// written no key, which also holds for all that the node answers without waiting.
inline bool may_lose_reply(const Command& command) {
    return (command.flags & flag::kReadonly) != 0 || std::holds_alternative<AnswerNow>(command.how);
}

// Handlers read words, and write replies, as commands do.

using commands::has_word;
using commands::in_quotes;
using commands::integer_in;
using commands::is_among;
using commands::kNotAnInteger;
using commands::kSyntaxError;
using commands::lower_case;
using commands::matches;
using commands::refuse;
using commands::say_array;
using commands::say_map;
using commands::say_value;
using commands::say_values;
using commands::says;
using commands::upper_case;
using commands::wrong_subcommand_words;

}  // namespace distkv::resp
