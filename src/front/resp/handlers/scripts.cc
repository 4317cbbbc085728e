// EVAL, EVALSHA, FCALL and SCRIPT. This node finds the code, and sends it to the partition.
#include "commands/scripts.h"

#include "resp/answer.h"
#include "resp/handlers/handlers.h"
#include "resp/words.h"

namespace distkv::resp::answer {

namespace {

constexpr ByteView kNoSuchScript = "NOSCRIPT No matching script. Please use EVAL.";
constexpr std::size_t kShaBytes = 40;

// Returns a script that has only its keys and arguments.
Result<lua::Script> keys_and_arguments(wire::RespArguments words) {
    const std::int64_t count = TRY(integer_in(words[2]));
    const wire::RespArguments rest = words.subspan(3);
    if (count < 0) {
        return refuse("ERR Number of keys can't be negative");
    }
    if (std::cmp_greater(count, rest.size())) {
        return refuse("ERR Number of keys can't be greater than number of args");
    }
    return lua::Script{.keys = rest.first(count), .arguments = rest.subspan(count)};
}

bool mentions_channels(ByteView text) {
    constexpr ByteView kWords[] = {"publish", "PUBLISH", "Publish", "pubsub", "PUBSUB", "PubSub"};
    return std::ranges::any_of(kWords, [text](ByteView word) { return text.contains(word); });
}

// Other scripts do not pay for the subscribers of this node.
std::vector<model::Audience> audiences_for(const Turn& turn, const lua::Script& script) {
    const Channels& channels = turn.service.channels();
    if (!keyspace_of(turn) || !channels.has_subscribers(*turn.client.keyspace) ||
        !(mentions_channels(script.code) ||
          std::ranges::any_of(script.arguments, mentions_channels))) {
        return {};
    }
    return channels.audiences(*turn.client.keyspace, turn.words.subspan(3));
}

// Code that declares no flags may be run by the _RO commands, and fails if it writes.
Result<void> plan_script(const Turn& turn, const lua::Script& script,
                         std::optional<unsigned> declared, Plan& plan) {
    const bool only_reads = (turn.command.flags & flag::kReadonly) != 0;
    const unsigned flags = declared.value_or(only_reads ? lua::kNoWrites : 0);
    if (only_reads && (flags & lua::kNoWrites) == 0) {
        return refuse("ERR Can not execute a script with write flag using *_ro command.");
    }
    plan.ops.push_back(commands::call_of(script, flags, turn.client.version));
    auto& call = std::get<model::Call>(plan.ops.back().action);
    call.audiences = audiences_for(turn, script);
    // This tells the script's SELECT where it is. An audience without clients changes no count, so
    // release 1.0 takes it too, as it would not take a new field.
    call.audiences.push_back({.name = Bytes(commands::kSelectedDatabase) + turn.client.database});
    call.rights = turn.client.permit.for_scripts();
    plan.say = commands::say::encoded;
    return {};
}

Result<void> plan_known(const Turn& turn, lua::Script script, const KnownScript* known,
                        Plan& plan) {
    if (known == nullptr) {
        return refuse(kNoSuchScript);
    }
    script.sha = known->sha;
    script.code = known->code;
    return plan_script(turn, script, known->flags, plan);
}

const KnownScript* find_script(const Turn& turn, ByteView sha) {
    return sha.size() == kShaBytes ? turn.service.scripts().find(lower_case(sha)) : nullptr;
}

Result<const KnownScript*> load_script(const Turn& turn, ByteView code) {
    ScriptCache& scripts = turn.service.scripts();
    const std::uint64_t loads = scripts.loads();
    const KnownScript* const known = TRY(scripts.load(code, turn.service.interpreter()));
    // Another reactor may have forgotten a script that this one still knows.
    if (scripts.loads() != loads || is_subcommand(turn.command)) {
        turn.service.tell_all(
            turn.client, [script = *known](RespService& there) { there.scripts().add(script); });
    }
    return known;
}

}  // namespace

Result<void> eval(const Turn& turn, Plan& plan) {
    const lua::Script script = TRY(keys_and_arguments(turn.words));
    return plan_known(turn, script, TRY(load_script(turn, turn.words[1])), plan);
}

Result<void> evalsha(const Turn& turn, Plan& plan) {
    if (turn.words[1].size() != kShaBytes) {
        return refuse(kNoSuchScript);
    }
    const lua::Script script = TRY(keys_and_arguments(turn.words));
    return plan_known(turn, script, find_script(turn, turn.words[1]), plan);
}

Result<void> fcall(const Turn& turn, Plan& plan) {
    const auto found = turn.service.libraries().find_function(turn.words[1]);
    if (!found) {
        return refuse("ERR Function not found");
    }
    if (!integer_in(turn.words[2])) {
        return refuse("ERR Bad number of keys provided");
    }
    lua::Script script = TRY(keys_and_arguments(turn.words));
    script.sha = found->library->sha;
    script.code = found->library->code;
    script.function = found->function->name;
    return plan_script(turn, script, found->function->flags, plan);
}

void script_load(Turn& turn) {
    const auto known = load_script(turn, turn.words[2]);
    known ? turn.out.bulk((*known)->sha) : turn.out.error(known.error().detail);
}

void script_exists(Turn& turn) {
    turn.out.array(turn.words.size() - 2);
    for (const ByteView sha : turn.words.subspan(2)) {
        turn.out.integer(find_script(turn, sha) != nullptr ? 1 : 0);
    }
}

void script_flush(Turn& turn) {
    const ByteView how = turn.words.size() == 2 ? "SYNC" : turn.words[2];
    if (turn.words.size() > 3 || !(says(how, "SYNC") || says(how, "ASYNC"))) {
        turn.out.error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
        return;
    }
    turn.service.tell_all(turn.client, [](RespService& there) { there.scripts() = {}; });
    turn.out.simple("OK");
}

// There is never a script to kill: a node answers no client while one runs.
void script_kill(Turn& turn) {
    turn.out.error("NOTBUSY No scripts in execution right now.");
}

}  // namespace distkv::resp::answer
