// Which commands an active keyspace has, and by which rule each one merges.
#include "commands/active/merge.h"
#include "commands/coordination/guard.h"
#include "commands/words.h"
#include "consistency/need.h"

namespace distkv::commands {

namespace {

// The first row that names a command counts, or else the first that names its @group.
constexpr std::pair<ByteView, ByteView> kMergeRules[] = {
    {"incr incrby incrbyfloat decr decrby hincrby hincrbyfloat zincrby", "adds up"},
    {"lpush lpushx rpush rpushx linsert xadd siblings|set", "all stay"},
    {"sadd flag|enable", "beats a removal"},
    {"rwset|add rwset|rem", "removal wins"},
    {"idempotent", "once per region"},
    {"bcounter|incrby bcounter|decrby", "escrow"},
    {"del delex delifeq delmatch unlink getdel flushdb flushall hdel srem zrem zremrangebylex "
     "zremrangebyrank zremrangebyscore lrem ltrim xdel xtrim flag|disable",
     "takes what it saw"},
    {"expire expireat pexpire pexpireat persist getex", "longest life"},
    {"hgetdel spop smove zpopmin zpopmax zmpop bzpopmin bzpopmax bzmpop @list", "two may take one"},
    {"lset zadd geoadd conflicts|restore @string @bitmap @hash", "last writer"},
    {"@hyperloglog", "unites"},
    {"bitop @generic @set @sorted-set @geo", "DEL, then writes"}};

// Whether a command needs a single order of writes, and so is refused in an active keyspace. An
// entry of a stream that arrives late sorts before those already read, so a cursor would skip it.
// Setting a field's lifetime rewrites the field, so it would undo a concurrent HSET or HDEL.
bool needs_one_order(ByteView name, ByteView group) {
    return (group == "coordination" && name != kGuardedRow && !name.starts_with("idempoten")) ||
           (group == "hash" &&
            is_among(name, "hexpire hexpireat hgetex hpersist hpexpire hpexpireat")) ||
           (group == "stream" && !is_among(name, "xadd xdel xlen xrange xrevrange xtrim"));
}

}  // namespace

Result<void> check_mode(const Command& command, const model::ModeRules& rules) {
    const bool lacks_order = !rules.has_one_order && needs_one_order(command.name, command.group);
    if (!lacks_order && (rules.merges || (command.flags & flag::kActiveOnly) == 0)) {
        return {};
    }
    const Bytes name = upper_case(command.name.substr(0, command.name.find('|')));
    return lacks_order ? consistency::needs_primary(name)
                       : refuse("ERR " + name + " needs a keyspace with mode=active");
}

ByteView merge_rule_of(ByteView name, ByteView group, unsigned flags) {
    if (is_among(name, "asof begin") || (needs_one_order(name, group) && name != "id" &&
                                         !name.ends_with("|help") && !name.ends_with("|list"))) {
        return "refused";
    }
    for (const Bytes& wanted : {Bytes(name), "@" + Bytes(group)}) {
        for (const auto& [names, rule] : kMergeRules) {
            if ((flags & flag::kWrite) != 0 && is_among(wanted, names)) {
                return rule;
            }
        }
    }
    return "";
}

}  // namespace distkv::commands
