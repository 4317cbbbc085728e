// Scripts at their partition, and the commands without keys that they may call.
#include "commands/scripts.h"

#include "commands/families.h"
#include "commands/gate.h"
#include "commands/permit.h"
#include "commands/workspace.h"
#include "model/slot.h"

namespace distkv::commands {

using wire::RespArguments;
using namespace flag;

namespace {

constexpr KeyWords kScriptKeys{.find = keys_counted_by_second};

// A run that has needed a part which is not in memory will be thrown away. It still continues for
// this many commands, to find what else is missing. Otherwise a loop over 1,000 keys on disk would
// be restarted 1,000 times.
constexpr int kLostCommandsMax = 5000;

// These are the texts of Redis 7.2, but for the user's name, which a partition is not told.
std::unexpected<Error> denied_in_script(const Denial& denial) {
    return refuse("ERR ACL failure in script: " +
                  (denial.reason == Denial::Reason::kCommand
                       ? "User " + denial.text()
                       : "No permissions to access a " + Bytes(denial.reason_name())));
}

class ScriptCommands final : public lua::Commands {
public:
    ScriptCommands(const Invocation& script, Caller caller)
        : keys_(script.keys),
          audiences_(script.audiences),
          rights_(script.rights),
          caller_(caller),
          permit_(Permit::of_script(script.rights)) {}

    Result<void> run(RespArguments words, wire::RespVersion version, Bytes& reply) override {
        answer(keys_, words, version, reply);
        Result<void> sound = keys_.check_unspoiled();
        if (sound || sound.error().code != Errc::kRetry || ++lost_ > kLostCommandsMax) {
            return sound;
        }
        // The doomed run needs some reply to go on. It gets the one for a missing key, which every
        // script must be prepared for.
        const crdt::KeyState nothing;
        WholeKeys none([&nothing](ByteView) { return &nothing; });
        Workspace empty(none);
        empty.begin(keys_.now(), keys_.writer().dot);
        reply.clear();
        answer(empty, words, version, reply);
        return {};
    }

    [[nodiscard]] bool knows(RespArguments words) const override {
        return row_for(words) != nullptr ||
               is_only_for_nodes(lower_case(words[0].substr(0, kNameBytesMax)));
    }

    // For redis.acl_check_cmd(). A restricted user is refused if the command's keys cannot be
    // found, because it has no row here or the wrong number of words.
    [[nodiscard]] bool allows(RespArguments words) override {
        const Command* const row = row_for(words);
        return permit_.is_unlimited() ||
               (row != nullptr && row->takes(words.size()) && !permit_.check(table(), *row, words));
    }

    Result<void> spend(std::uint64_t work) override { return keys_.spend(work); }

private:
    void answer(Workspace& keys, RespArguments words, wire::RespVersion version, Bytes& reply) {
        wire::RespWriter out(reply, version);
        Invocation call{
            .keys = keys, .words = words, .out = out, .audiences = audiences_, .rights = rights_};
        if (const Result<void> ran = run_row(call); !ran) {
            reply.clear();
            out.error(ran.error().detail);
        }
    }

    Result<void> run_row(Invocation& call) {
        const Command* const row = TRY(admit(table(), call.words, caller_));
        if (const auto denial = permit_.check(table(), *row, call.words)) {
            return denied_in_script(*denial);
        }
        if (row->name.ends_with("publish") && call.words.size() > 3) {
            return wrong_arity(row->name, caller_);  // Only a node adds a fourth word (publish.cc).
        }
        return call.keys.run(*row, call);
    }

    Workspace& keys_;
    std::span<const model::Audience> audiences_;
    ByteView rights_;
    Caller caller_;
    Permit permit_;
    int lost_ = 0;
};

// An error that the script raises is its reply, and its writes stay. An exceeded bound spoils the
// workspace.
template <bool kIsFunction, bool kMayWrite>
Result<void> run_script(Invocation& call) {
    const RespArguments words = call.words.first(call.words.size() - (kIsFunction ? 2 : 1));
    const RespArguments keys = keys_counted_by_second(words);
    const lua::Script script{.sha = call.words[kIsFunction ? words.size() : 1],
                             .code = call.words.back(),
                             .function = kIsFunction ? words[1] : "",
                             .keys = keys,
                             .arguments = words.subspan(3 + keys.size()),
                             .seed = call.keys.rng().next()};
    ScriptCommands commands(call, kMayWrite ? Caller::kScript : Caller::kReadOnlyScript);
    auto ran = call.keys.source().interpreter().run(script, commands, call.keys.spent_by_scripts(),
                                                    call.out);
    return ran ? Result<void>() : call.keys.spoil(std::move(ran).error());
}

Result<void> script_keyslot(Invocation& call) {
    call.out.integer(static_cast<std::int64_t>(model::slot_of(call.words[2]).value));
    return {};
}

Result<void> script_echo(Invocation& call) {
    call.out.bulk(call.words[1]);
    return {};
}

Result<void> script_ping(Invocation& call) {
    if (call.words.size() > 2) {
        return wrong_arity(call.words[0]);
    }
    call.words.size() == 2 ? call.out.bulk(call.words[1]) : call.out.simple("PONG");
    return {};
}

// A script may SELECT only the database that it runs in. The partition does not know the client's
// name for it, so the client's node sends that as a last audience without clients (see
// resp/handlers/scripts.cc).
Result<void> script_select(Invocation& call) {
    if (call.audiences.empty() || call.audiences.back().clients != 0 ||
        call.audiences.back().name != Bytes(kSelectedDatabase).append(call.words[1])) {
        return refuse(
            "ERR SELECT of another database is not allowed from script, because a script is atomic "
            "only within one; select the database before you run the script");
    }
    call.out.simple("OK");
    return {};
}

// As in Redis, it does not block. No replica has a script's writes before the script has ended.
Result<void> script_wait(Invocation& call) {
    static_cast<void>(TRY(integer_in(call.words[1])));
    static_cast<void>(TRY(wait_of_ms(call.words[2])));
    call.out.integer(0);
    return {};
}

Result<void> script_time(Invocation& call) {
    const std::uint64_t micros = call.keys.now().micros();
    say_array(call.out, std::to_string(micros / 1'000'000), std::to_string(micros % 1'000'000));
    return {};
}

}  // namespace

// For clients, rows of resp/command_table.cc replace all these.
// clang-format off: a table is read by its columns.
constinit const Family kScriptCommands = {
    {"cluster", -2, 0, kNoKeys, "cluster", "3.0.0",
     "A container for Redis Cluster commands.", Container{}},
    {"cluster|keyslot", 3, 0, kNoKeys, "cluster", "3.0.0",
     "Returns the slot of a key.", script_keyslot},
    {"echo", 2, kFast, kNoKeys, "connection", "1.0.0",
     "Returns its argument.", script_echo},
    {"eval", -4, kWrite | kNoScript | kAnyKeys, kScriptKeys, "scripting", "2.6.0",
     "Runs a script.", run_script<false, true>},
    {"eval_ro", -4, kReadonly | kNoScript | kAnyKeys, kScriptKeys, "scripting", "7.0.0",
     "Runs a read-only Lua script.", run_script<false, false>},
    {"fcall", -5, kWrite | kNoScript | kAnyKeys, kScriptKeys, "scripting", "7.0.0",
     "Calls a function.", run_script<true, true>},
    {"fcall_ro", -5, kReadonly | kNoScript | kAnyKeys, kScriptKeys, "scripting", "7.0.0",
     "Calls a read-only function.", run_script<true, false>},
    {"ping", -1, kFast, kNoKeys, "connection", "1.0.0",
     "Returns PONG, or its argument.", script_ping},
    {"select", 2, kFast, kNoKeys, "connection", "1.0.0",
     "Confirms the database that the script runs in.", script_select},
    {"time", 1, kFast, kNoKeys, "server", "2.6.0",
     "Returns the current time.", script_time},
    {"wait", 3, 0, kNoKeys, "generic", "3.0.0",
     "Returns 0, without waiting.", script_wait},
};
// clang-format on

model::Op call_of(const lua::Script& script, unsigned flags, wire::RespVersion version) {
    const bool writes = (flags & lua::kNoWrites) == 0;
    const bool is_function = !script.function.empty();
    const Bytes name = Bytes(is_function ? "fcall" : "eval") + (writes ? "" : "_ro");
    const Bytes key_count = std::to_string(script.keys.size());
    std::vector<ByteView> words;
    words.reserve(5 + script.keys.size() + script.arguments.size());
    words.assign({name, is_function ? script.function : script.sha, key_count});
    words.insert(words.end(), script.keys.begin(), script.keys.end());
    words.insert(words.end(), script.arguments.begin(), script.arguments.end());
    if (is_function) {
        words.emplace_back(script.sha);
    }
    words.emplace_back(script.code);
    return {.key = Bytes(script.keys.empty() ? ByteView() : script.keys.front()),
            .action = model::Call{.words = model::CallWords::of(words),
                                  .writes = writes,
                                  .needs_room = writes && (flags & lua::kAllowOom) == 0,
                                  .is_wide = true,
                                  .speaks_resp3 = version == wire::RespVersion::k3}};
}

bool is_script(const model::Op& op) {
    return model::is_wide(op) &&
           std::ranges::count(kScriptCommands, std::get<model::Call>(op.action).words.front(),
                              &Command::name) > 0;
}

}  // namespace distkv::commands
