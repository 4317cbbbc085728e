// The commands that this node answers itself. Those on keys come from commands/table.h.
// One row a command, in the order of names: name, arity, flags, keys, group, since, summary, how.
#include "resp/command_table.h"

#include <algorithm>

#include "commands/not_built.h"
#include "resp/handlers/handlers.h"
#include "resp/words.h"

namespace distkv::resp {

using base::ByteView;
using namespace flag;

namespace {

using commands::kManyKeys;
using commands::kNoKeys;

constexpr commands::KeyWords kScriptKeys{.find = commands::keys_counted_by_second};

using Row = commands::Row<How>;

// clang-format off: a table is read by its columns.
constexpr Row kCommands[] = {
    {"asking", 1, kFast, kNoKeys, "cluster", "3.0.0",
     "Accepted: no node ever answers ASK.", answer::say_ok},
    {"asof", -3, kReadonly | kNoMulti, kNoKeys, "generic", "-",
     "Answers a command that reads as of a moment that has passed.", answer::asof},
    {"auth", -2, kFast, kNoKeys, "connection", "1.0.0",
     "Takes any password of the user default: there are no users yet.", answer::auth},
    {"client", -2, 0, kNoKeys, "connection", "2.4.0",
     "Talks about the connection.", Container{}},
    {"client|caching", 3, 0, kNoKeys, "connection", "6.0.0",
     "Says whether the next reads are tracked.", answer::client_caching},
    {"client|getname", 2, 0, kNoKeys, "connection", "2.6.9",
     "Answers the connection's name.", answer::client_getname},
    {"client|getredir", 2, 0, kNoKeys, "connection", "6.0.0",
     "Answers which client gets the invalidations.", answer::client_getredir},
    {"client|help", 2, 0, kNoKeys, "connection", "5.0.0",
     "Lists the subcommands.", answer::help},
    {"client|id", 2, 0, kNoKeys, "connection", "5.0.0",
     "Answers the connection's number.", answer::client_id},
    {"client|info", 2, 0, kNoKeys, "connection", "6.2.0",
     "Tells about the connection.", answer::client_info},
    {"client|kill", -3, kAdmin, kNoKeys, "connection", "2.4.0",
     "Closes connections of this node.", answer::client_kill},
    {"client|list", -2, kAdmin, kNoKeys, "connection", "2.4.0",
     "Tells about the connections of this node.", answer::client_list},
    {"client|maint_notifications", -3, 0, kNoKeys, "connection", "-",
     "Asks for a push before this node goes.", answer::client_maint_notifications},
    {"client|no-evict", 3, kAdmin, kNoKeys, "connection", "7.0.0",
     "Accepted: connections are not evicted.", answer::client_on_or_off},
    {"client|no-touch", 3, 0, kNoKeys, "connection", "7.2.0",
     "Accepted: reads leave no traces.", answer::client_on_or_off},
    {"client|setinfo", 4, 0, kNoKeys, "connection", "7.2.0",
     "Takes the name or version of the client's library.", answer::client_setinfo},
    {"client|setname", 3, 0, kNoKeys, "connection", "2.6.9",
     "Names the connection.", answer::client_setname},
    {"client|tracking", -3, kNoMulti, kNoKeys, "connection", "6.0.0",
     "Asks for a push when a key changes that was read.", answer::client_tracking},
    {"client|trackinginfo", 2, 0, kNoKeys, "connection", "6.2.0",
     "Tells how reads are tracked.", answer::client_trackinginfo},
    {"client|unblock", -3, kAdmin, kNoKeys, "connection", "5.0.0",
     "Ends the wait of a blocked client of this node.", answer::client_unblock},
    {"cluster", -2, 0, kNoKeys, "cluster", "3.0.0",
     "Talks about the cluster.", Container{}},
    {"cluster|help", 2, 0, kNoKeys, "cluster", "5.0.0",
     "Lists the subcommands.", answer::help},
    {"cluster|info", 2, 0, kNoKeys, "cluster", "3.0.0",
     "Tells how the cluster is.", answer::cluster_info},
    {"cluster|keyslot", 3, 0, kNoKeys, "cluster", "3.0.0",
     "Answers the slot of a key.", answer::cluster_keyslot},
    {"cluster|myid", 2, 0, kNoKeys, "cluster", "3.0.0",
     "Answers the id of this node.", answer::cluster_myid},
    {"cluster|nodes", 2, 0, kNoKeys, "cluster", "3.0.0",
     "Tells about the nodes, as lines of text.", answer::cluster_nodes},
    {"cluster|shards", 2, 0, kNoKeys, "cluster", "7.0.0",
     "Tells who serves which slots.", answer::cluster_shards},
    {"cluster|slots", 2, 0, kNoKeys, "cluster", "3.0.0",
     "Tells who serves which slots, for older clients.", answer::cluster_slots},
    {"command", -1, 0, kNoKeys, "server", "2.8.13",
     "Tells about all commands.", answer::command},
    {"command|count", 2, 0, kNoKeys, "server", "2.8.13",
     "Counts the commands.", answer::command_count},
    {"command|docs", -2, 0, kNoKeys, "server", "7.0.0",
     "Tells what commands are for.", answer::command_docs},
    {"command|getkeys", -3, 0, kNoKeys, "server", "2.8.13",
     "Answers which words of a command are keys.", answer::command_getkeys},
    {"command|help", 2, 0, kNoKeys, "server", "5.0.0",
     "Lists the subcommands.", answer::help},
    {"command|info", -2, 0, kNoKeys, "server", "2.8.13",
     "Tells about some commands.", answer::command_info},
    {"command|list", -2, 0, kNoKeys, "server", "7.0.0",
     "Names the commands.", answer::command_list},
    {"config", -2, 0, kNoKeys, "server", "2.0.0",
     "Talks about settings.", Container{}},
    {"config|get", -3, kAdmin, kNoKeys, "server", "2.0.0",
     "Answers those settings of Redis that clients ask for.", answer::config_get},
    {"config|help", 2, 0, kNoKeys, "server", "5.0.0",
     "Lists the subcommands.", answer::help},
    {"config|resetstat", 2, kAdmin, kNoKeys, "server", "2.0.0",
     "Resets this node's figures in INFO.", answer::config_resetstat},
    {"config|set", -4, kAdmin | kNoMulti, kNoKeys, "server", "2.0.0",
     "Sets the memory limit, notifications or the slow log.", answer::config_set},
    {"consistency", -1, kFast, kNoKeys, "connection", "-",
     "Says what reads must have seen from now on.", answer::consistency},
    {"dbsize", 1, kReadonly | kFast | kNoMulti, kNoKeys, "server", "1.0.0",
     "Counts the keys of the keyspace.", answer::dbsize},
    {"discard", 1, kFast | kEndsOrSteers, kNoKeys, "transactions", "2.0.0",
     "Drops a transaction.", answer::discard},
    {"echo", 2, kFast, kNoKeys, "connection", "1.0.0",
     "Answers what it is given.", answer::echo},
    {"eval", -3, kWrite | kNoScript, kScriptKeys, "scripting", "2.6.0",
     "Runs a Lua script in the partition of its keys.", answer::eval},
    {"eval_ro", -3, kReadonly | kNoScript, kScriptKeys, "scripting", "7.0.0",
     "Runs a Lua script that only reads.", answer::eval},
    {"evalsha", -3, kWrite | kNoScript, kScriptKeys, "scripting", "2.6.0",
     "Runs a script that this node knows, by its SHA-1.", answer::evalsha},
    {"evalsha_ro", -3, kReadonly | kNoScript, kScriptKeys, "scripting", "7.0.0",
     "Runs a script that only reads, by its SHA-1.", answer::evalsha},
    {"exec", 1, kEndsOrSteers, kNoKeys, "transactions", "1.2.0",
     "Executes a transaction; all its keys are in one partition.", answer::exec},
    {"explain", -2, kNoMulti, kNoKeys, "generic", "-",
     "Does what follows, and tells how instead of the answer.", answer::explain},
    {"fcall", -3, kWrite | kNoScript, kScriptKeys, "scripting", "7.0.0",
     "Calls a function in the partition of its keys.", answer::fcall},
    {"fcall_ro", -3, kReadonly | kNoScript, kScriptKeys, "scripting", "7.0.0",
     "Calls a function that only reads.", answer::fcall},
    {"flushall", -1, kWrite | kNoMulti, kNoKeys, "server", "1.0.0",
     "Removes all keys of the databases 0 to 15.", answer::flushall},
    {"flushdb", -1, kWrite | kNoMulti, kNoKeys, "server", "1.0.0",
     "Removes all keys of the keyspace.", answer::flushdb},
    {"function", -2, 0, kNoKeys, "scripting", "7.0.0",
     "Talks about the libraries of functions that all nodes share.", Container{}},
    {"function|delete", 3, kWrite | kNoMulti, kNoKeys, "scripting", "7.0.0",
     "Removes a library.", answer::function_delete},
    {"function|dump", 2, 0, kNoKeys, "scripting", "7.0.0",
     "Answers all libraries in a form for FUNCTION RESTORE.", answer::function_dump},
    {"function|flush", -2, kWrite | kNoMulti, kNoKeys, "scripting", "7.0.0",
     "Removes all libraries.", answer::function_flush},
    {"function|help", 2, 0, kNoKeys, "scripting", "7.0.0",
     "Lists the subcommands.", answer::help},
    {"function|kill", 2, 0, kNoKeys, "scripting", "7.0.0",
     "Answers NOTBUSY: a function ends at its bounds.", answer::script_kill},
    {"function|list", -2, 0, kNoKeys, "scripting", "7.0.0",
     "Tells about the libraries and their functions.", answer::function_list},
    {"function|load", -3, kWrite | kNoMulti, kNoKeys, "scripting", "7.0.0",
     "Adds or replaces a library.", answer::function_load},
    {"function|restore", -3, kWrite | kNoMulti, kNoKeys, "scripting", "7.0.0",
     "Adds the libraries of a FUNCTION DUMP.", answer::function_restore},
    {"function|stats", 2, 0, kNoKeys, "scripting", "7.0.0",
     "Counts the libraries and functions.", answer::function_stats},
    {"hello", -1, kFast | kNoMulti, kNoKeys, "connection", "6.0.0",
     "Chooses the version of the protocol.", answer::hello},
    {"info", -1, kNoMulti, kNoKeys, "server", "1.0.0",
     "Tells about this node.", answer::info},
    {"keys", 2, kReadonly | kNoMulti, kNoKeys, "generic", "1.0.0",
     "Answers the keys that fit a pattern, if they are not too many.", answer::keys},
    {"lastsave", 1, kFast, kNoKeys, "server", "1.0.0",
     "Answers the present: all that was acknowledged is on disk.", answer::lastsave},
    {"memory|help", 2, 0, kNoKeys, "server", "4.0.0",
     "Lists the subcommands.", answer::help},
    {"multi", 1, kFast | kEndsOrSteers, kNoKeys, "transactions", "1.2.0",
     "Begins a transaction.", answer::multi},
    {"object|help", 2, 0, kNoKeys, "generic", "6.2.0",
     "Lists the subcommands.", answer::help},
    {"ping", -1, kFast, kNoKeys, "connection", "1.0.0",
     "Answers PONG, or what it is given.", answer::ping},
    {"psubscribe", -2, kNoMulti, kNoKeys, "pubsub", "2.0.0",
     "Listens to the channels that fit patterns.", answer::psubscribe},
    {"publish", 3, kWrite | kFast, kNoKeys, "pubsub", "2.0.0",
     "Sends a message; answers how many get it on this node.", answer::publish},
    {"pubsub", -2, 0, kNoKeys, "pubsub", "2.8.0",
     "Tells about the subscribers of this node.", Container{}},
    {"pubsub|channels", -2, 0, kNoKeys, "pubsub", "2.8.0",
     "Names the channels that have subscribers.", answer::pubsub_channels},
    {"pubsub|help", 2, 0, kNoKeys, "pubsub", "6.2.0",
     "Lists the subcommands.", answer::help},
    {"pubsub|numpat", 2, 0, kNoKeys, "pubsub", "2.8.0",
     "Counts the patterns that have subscribers.", answer::pubsub_numpat},
    {"pubsub|numsub", -2, 0, kNoKeys, "pubsub", "2.8.0",
     "Counts the subscribers of channels.", answer::pubsub_numsub},
    {"pubsub|shardchannels", -2, 0, kNoKeys, "pubsub", "7.0.0",
     "Names the sharded channels that have subscribers.", answer::pubsub_shardchannels},
    {"pubsub|shardnumsub", -2, 0, kNoKeys, "pubsub", "7.0.0",
     "Counts the subscribers of sharded channels.", answer::pubsub_shardnumsub},
    {"punsubscribe", -1, kNoMulti, kNoKeys, "pubsub", "2.0.0",
     "Stops listening to patterns.", answer::punsubscribe},
    {"quit", -1, kFast | kEndsOrSteers, kNoKeys, "connection", "1.0.0",
     "Closes the connection.", answer::quit},
    {"randomkey", 1, kReadonly | kNoMulti, kNoKeys, "generic", "1.0.0",
     "Answers some key of the keyspace.", answer::randomkey},
    {"readonly", 1, kFast, kNoKeys, "connection", "3.0.0",
     "From now on any replica answers reads, perhaps late.", answer::readonly},
    {"readwrite", 1, kFast, kNoKeys, "connection", "3.0.0",
     "From now on reads see all that was acknowledged.", answer::readwrite},
    {"region", -1, kFast, kNoKeys, "connection", "-",
     "Answers in which region the client is, or is told so.", answer::region},
    {"reset", 1, kFast | kEndsOrSteers, kNoKeys, "connection", "6.2.0",
     "Makes the connection as it was in the beginning.", answer::reset},
    {"role", 1, kFast, kNoKeys, "server", "2.8.12",
     "Answers master: any node takes writes.", answer::role},
    {"save", 1, kAdmin | kNoMulti, kNoKeys, "server", "1.0.0",
     "Accepted: all that was acknowledged is on disk. It writes no file.", answer::say_ok},
    {"scan", -2, kReadonly | kNoMulti, kNoKeys, "generic", "2.8.0",
     "Walks through the keys of the keyspace.", answer::scan},
    {"script", -2, 0, kNoKeys, "scripting", "2.6.0",
     "Talks about the scripts that this node knows.", Container{}},
    {"script|exists", -3, 0, kNoKeys, "scripting", "2.6.0",
     "Tells which of these SHA-1s this node knows.", answer::script_exists},
    {"script|flush", -2, 0, kNoKeys, "scripting", "2.6.0",
     "Makes this node forget its scripts.", answer::script_flush},
    {"script|help", 2, 0, kNoKeys, "scripting", "5.0.0",
     "Lists the subcommands.", answer::help},
    {"script|kill", 2, 0, kNoKeys, "scripting", "2.6.0",
     "Answers NOTBUSY: a script ends at its bounds.", answer::script_kill},
    {"script|load", 3, 0, kNoKeys, "scripting", "2.6.0",
     "Makes a script known to this node; answers its SHA-1.", answer::script_load},
    {"select", 2, kFast | kNoMulti, kNoKeys, "connection", "1.0.0",
     "Chooses the keyspace, by name or number.", answer::select},
    {"session", -1, kFast, kNoKeys, "connection", "-",
     "Answers a token of what the client has seen, or goes on from one.", answer::session},
    {"slowlog", -2, 0, kNoKeys, "server", "2.2.12",
     "Talks about slow commands of this node.", Container{}},
    {"slowlog|get", -2, kAdmin, kNoKeys, "server", "2.2.12",
     "Answers the latest slow commands.", answer::slowlog_get},
    {"slowlog|help", 2, 0, kNoKeys, "server", "6.2.0",
     "Lists the subcommands.", answer::help},
    {"slowlog|len", 2, kAdmin, kNoKeys, "server", "2.2.12",
     "Counts the slow commands that are kept.", answer::slowlog_len},
    {"slowlog|reset", 2, kAdmin, kNoKeys, "server", "2.2.12",
     "Forgets the slow commands.", answer::slowlog_reset},
    {"spublish", 3, kWrite | kFast, commands::kOneKey, "pubsub", "7.0.0",
     "Sends a message through its channel's partition.", answer::publish},
    {"ssubscribe", -2, kNoMulti, kManyKeys, "pubsub", "7.0.0",
     "Listens to sharded channels.", answer::ssubscribe},
    {"subscribe", -2, kNoMulti, kNoKeys, "pubsub", "2.0.0",
     "Listens to channels.", answer::subscribe},
    {"sunsubscribe", -1, kNoMulti, kManyKeys, "pubsub", "7.0.0",
     "Stops listening to sharded channels.", answer::sunsubscribe},
    {"time", 1, kFast, kNoKeys, "server", "2.6.0",
     "Answers the time of this node.", answer::time},
    {"unsubscribe", -1, kNoMulti, kNoKeys, "pubsub", "2.0.0",
     "Stops listening to channels.", answer::unsubscribe},
    {"unwatch", 1, kFast, kNoKeys, "transactions", "2.2.0",
     "Forgets the watched keys.", answer::unwatch},
    {"wait", 3, 0, kNoKeys, "generic", "3.0.0",
     "Answers how many further replicas are certain to have the client's writes.", answer::wait},
    {"watch", -2, kFast | kEndsOrSteers, kManyKeys, "transactions", "2.2.0",
     "Lets EXEC do nothing if one of the keys changes.", answer::watch},
    {"with", -3, kNoMulti, kNoKeys, "generic", "-",
     "Does what follows at another level, and can say what the answer is worth.", answer::with},
    {"xgroup|help", 2, 0, kNoKeys, "stream", "5.0.0",
     "Lists the subcommands.", answer::help},
    {"xinfo|help", 2, 0, kNoKeys, "stream", "5.0.0",
     "Lists the subcommands.", answer::help},
};
// clang-format on

static_assert(std::ranges::is_sorted(kCommands, {}, &Row::name));
// Queued commands are executed together, without waiting in between.
static_assert(std::ranges::all_of(kCommands, [](const Row& each) {
    return !std::holds_alternative<AnswerLater>(each.how) ||
           (each.flags & (kNoMulti | kEndsOrSteers)) != 0;
}));

using commands::kNameBytesMax;

// A row above replaces the row of the same name that scripts use.
std::vector<Command> all_rows() {
    std::vector<Command> rows;
    for (const Row& each : kCommands) {
        rows.push_back({each});
    }
    for (const commands::Command& each : commands::table().all()) {
        if (!std::ranges::binary_search(kCommands, each.name, {}, &Row::name)) {
            rows.push_back(
                {{each.name, each.arity, each.flags, each.keys, each.group, each.since,
                  each.summary, std::visit([](auto how) { return How(how); }, each.how)}});
        }
    }
    return rows;
}

const commands::Table<Command>& table() {
    static const commands::Table<Command> kTable(all_rows());
    return kTable;
}

std::unexpected<base::Error> not_built(ByteView name) {
    return base::fail(base::Errc::kInvalid,
                      "ERR " + quoted(name) + " is not built yet. COMMAND LIST has what is.");
}

std::unexpected<base::Error> unknown_command(wire::RespArguments words) {
    if (!words[0].contains('|') &&
        commands::is_not_built(lower_case(words[0].substr(0, kNameBytesMax)))) {
        return not_built(words[0]);
    }
    std::string text = "ERR unknown command " + quoted(words[0]) + ", with args beginning with: ";
    constexpr std::size_t kShownMax = 128;  // As Redis.
    std::size_t shown = 0;
    for (std::size_t i = 1; i < words.size() && shown < kShownMax; ++i) {
        const std::string next = "'" + std::string(words[i].substr(0, kShownMax - shown)) + "' ";
        shown += next.size();
        text += next;
    }
    return base::fail(base::Errc::kInvalid, std::move(text));
}

}  // namespace

std::span<const Command> all_commands() {
    return table().all();
}

const Command* find_command(ByteView name) {
    return table().find(name);
}

base::Result<const Command*> command_for(wire::RespArguments words) {
    const Command* command = find_command(words[0]);
    if (command == nullptr || is_subcommand(*command)) {
        return unknown_command(words);
    }
    if (words.size() > 1 && !subcommands_of(*command).empty()) {
        const std::string name =
            std::string(command->name) + "|" + lower_case(words[1].substr(0, kNameBytesMax));
        const Command* part = find_command(name);
        if (part == nullptr && commands::is_not_built(name)) {
            return not_built(name);
        }
        if (part == nullptr) {
            return base::fail(base::Errc::kInvalid,
                              "ERR unknown subcommand " + quoted(words[1]) + ". Try " +
                                  commands::upper_case(command->name) + " HELP.");
        }
        command = part;
    }
    if (!command->takes(words.size())) {
        return commands::wrong_arity(command->name);
    }
    return command;
}

std::span<const Command> subcommands_of(const Command& container) {
    const auto* first = &container + 1;
    const auto* last = first;
    while (last != std::to_address(all_commands().end()) && is_subcommand(*last) &&
           last->name.starts_with(container.name) && last->name[container.name.size()] == '|') {
        ++last;
    }
    return {first, last};
}

}  // namespace distkv::resp
