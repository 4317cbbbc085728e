#include "commands/coordination/sequences.h"

#include "commands/families.h"
#include "commands/workspace.h"
#include "model/hidden.h"

namespace distkv::commands {

using namespace flag;

namespace {

constexpr ByteView kLeaseCommand = "sequence";
constexpr unsigned kLeaseFlags = kWrite | kDenyOom | kNoScript | kHidden;

Result<void> lease_numbers(Invocation& call) {
    const std::int64_t count = call.words.size() == 3 ? TRY(integer_in(call.words[2])) : 0;
    if (count < 1) {
        return refuse("ERR SEQUENCE cannot be a part of another command; send it alone");
    }
    const model::OpReply sum = TRY(call.keys.act(
        model::hidden_key(model::Hidden::kSequence, call.words[1]), model::Increment{count}));
    call.out.integer(std::get<std::int64_t>(sum.answer));
    return {};
}

Result<void> sequences_show(Invocation& call) {
    const model::OpReply stored = TRY(
        call.keys.act(model::hidden_key(model::Hidden::kSequence, call.words[2]), model::Get{}));
    const auto& leased = std::get<model::MaybeBytes>(stored.answer);
    if (!leased) {
        call.out.null();
        return {};
    }
    say_map(call.out, "name", call.words[2], "leased", TRY(integer_in(*leased)));
    return {};
}

}  // namespace

// For clients, a row of resp/command_table.cc replaces the first.
// clang-format off: a table is read by its columns.
constinit const Family kSequenceCommands = {
    {kLeaseCommand, -2, kLeaseFlags, kOneKey, "coordination", "-",
     "Leases a block of numbers.", lease_numbers},
    {"sequences", -2, 0, kNoKeys, "coordination", "-",
     "A container for commands about sequences.", Container{}},
    {"sequences|show", 3, kReadonly | kFast | kHidden, kKeyOfSubcommand, "coordination", "-",
     "Returns how many numbers of a sequence nodes have leased.", sequences_show},
};
// clang-format on

model::Op lease_of(ByteView sequence, std::uint64_t count) {
    const std::string digits = std::to_string(count);
    const ByteView words[] = {kLeaseCommand, sequence, digits};
    return call_of(words, kLeaseFlags, kOneKey, wire::RespVersion::k2);
}

bool is_lease(const model::Op& op) {
    const auto* const call = std::get_if<model::Call>(&op.action);
    return call != nullptr && !call->words.empty() && call->words[0] == kLeaseCommand;
}

}  // namespace distkv::commands
