// The names of arguments, for hints. The server has no use for them, so its table lacks them. A
// test compares each row with the arity in that table. Brackets hold what may be left out.
#include <algorithm>
#include <ranges>

#include "cli/shell/commands.h"

namespace distkv::cli {
namespace {

struct Syntax {
    std::string_view names;
    std::string_view arguments;
};

// clang-format off: a table is read by its columns.
constexpr Syntax kSyntaxes[] = {
    // Keys of any type, and strings.
    {"get getdel incr decr strlen dump type ttl pttl persist expiretime pexpiretime hgetall hkeys "
     "hlen hvals llen scard smembers zcard xlen xinfo|groups cluster|keyslot object|encoding "
     "object|freq object|idletime object|refcount", "key"},
    {"del unlink exists touch mget watch sdiff sinter sunion pfcount", "key [key ...]"},
    {"set", "key value [NX|XX] [GET] [EX seconds|PX ms|EXAT time|PXAT ms-time|KEEPTTL]"},
    {"append getset setnx", "key value"},
    {"mset msetnx", "key value [key value ...]"},
    {"setex", "key seconds value"},
    {"psetex", "key ms value"},
    {"getex", "key [EX seconds|PX ms|EXAT time|PXAT ms-time|PERSIST]"},
    {"incrby decrby incrbyfloat", "key amount"},
    {"getrange substr lrange ltrim zremrangebyrank", "key start end"},
    {"setrange setbit", "key offset value"},
    {"getbit", "key offset"},
    {"bitcount", "key [start end [BYTE|BIT]]"},
    {"bitpos", "key bit [start [end [BYTE|BIT]]]"},
    {"bitop", "AND|OR|XOR|NOT destination key [key ...]"},
    {"bitfield", "key [GET type offset] [SET type offset value] [INCRBY type offset amount]"},
    {"bitfield_ro", "key [GET type offset ...]"},
    {"getwithttl", "key"},
    {"lcs", "key key [LEN] [IDX] [MINMATCHLEN length] [WITHMATCHLEN]"},
    {"expire", "key seconds [NX|XX|GT|LT]"},
    {"pexpire", "key ms [NX|XX|GT|LT]"},
    {"expireat", "key unix-time [NX|XX|GT|LT]"},
    {"pexpireat", "key unix-time-ms [NX|XX|GT|LT]"},
    {"rename renamenx rpoplpush", "source destination"},
    {"copy", "source destination [REPLACE]"},
    {"restore", "key ms dump [REPLACE] [ABSTTL]"},
    {"keys", "pattern"},
    {"scan", "cursor [MATCH pattern] [COUNT count] [TYPE type]"},
    {"hscan sscan zscan", "key cursor [MATCH pattern] [COUNT count]"},
    {"sort sort_ro", "key [BY pattern] [LIMIT offset count] [GET pattern] [ASC|DESC] [ALPHA]"},
    {"memory|usage", "key [SAMPLES count]"},
    {"pfadd", "key [element ...]"},
    {"pfmerge", "destination [key ...]"},
    // Hashes, lists and sets.
    {"hget hexists hstrlen", "key field"},
    {"hdel hmget", "key field [field ...]"},
    {"hset hmset", "key field value [field value ...]"},
    {"hsetnx", "key field value"},
    {"hincrby hincrbyfloat", "key field amount"},
    {"hrandfield", "key [count [WITHVALUES]]"},
    {"lpush lpushx rpush rpushx", "key element [element ...]"},
    {"lpop rpop spop srandmember zpopmax zpopmin", "key [count]"},
    {"blpop brpop bzpopmax bzpopmin", "key [key ...] timeout"},
    {"lindex", "key index"},
    {"lset", "key index element"},
    {"lrem", "key count element"},
    {"linsert", "key BEFORE|AFTER pivot element"},
    {"lpos", "key element [RANK rank] [COUNT count] [MAXLEN length]"},
    {"lmove", "source destination LEFT|RIGHT LEFT|RIGHT"},
    {"blmove", "source destination LEFT|RIGHT LEFT|RIGHT timeout"},
    {"brpoplpush", "source destination timeout"},
    {"lmpop", "numkeys key [key ...] LEFT|RIGHT [COUNT count]"},
    {"blmpop", "timeout numkeys key [key ...] LEFT|RIGHT [COUNT count]"},
    {"sadd srem smismember zrem zmscore", "key member [member ...]"},
    {"sismember zscore zrank zrevrank", "key member"},
    {"smove", "source destination member"},
    {"sdiffstore sinterstore sunionstore", "destination key [key ...]"},
    {"sintercard zintercard", "numkeys key [key ...] [LIMIT limit]"},
    // Sorted sets and places.
    {"zadd", "key [NX|XX] [GT|LT] [CH] [INCR] score member [score member ...]"},
    {"zincrby", "key amount member"},
    {"zcount zlexcount zremrangebylex zremrangebyscore", "key min max"},
    {"zrange", "key start end [BYSCORE|BYLEX] [REV] [LIMIT offset count] [WITHSCORES]"},
    {"zrangestore", "destination key start end [BYSCORE|BYLEX] [REV] [LIMIT offset count]"},
    {"zrevrange", "key start end [WITHSCORES]"},
    {"zrangebylex", "key min max [LIMIT offset count]"},
    {"zrevrangebylex", "key max min [LIMIT offset count]"},
    {"zrangebyscore", "key min max [WITHSCORES] [LIMIT offset count]"},
    {"zrevrangebyscore", "key max min [WITHSCORES] [LIMIT offset count]"},
    {"zrandmember", "key [count [WITHSCORES]]"},
    {"zdiff", "numkeys key [key ...] [WITHSCORES]"},
    {"zdiffstore", "destination numkeys key [key ...]"},
    {"zinter zunion", "numkeys key [key ...] [WEIGHTS weight ...] [AGGREGATE how] [WITHSCORES]"},
    {"zinterstore zunionstore",
     "destination numkeys key [key ...] [WEIGHTS weight ...] [AGGREGATE SUM|MIN|MAX]"},
    {"zmpop", "numkeys key [key ...] MIN|MAX [COUNT count]"},
    {"bzmpop", "timeout numkeys key [key ...] MIN|MAX [COUNT count]"},
    {"geoadd", "key [NX|XX] [CH] longitude latitude member [longitude latitude member ...]"},
    {"geodist", "key member member [M|KM|FT|MI]"},
    {"geohash geopos", "key [member ...]"},
    {"georadius georadius_ro", "key longitude latitude radius M|KM|FT|MI [option ...]"},
    {"georadiusbymember georadiusbymember_ro", "key member radius M|KM|FT|MI [option ...]"},
    {"geosearch", "key FROMMEMBER|FROMLONLAT centre BYRADIUS|BYBOX size unit [option ...]"},
    {"geosearchstore",
     "destination key FROMMEMBER|FROMLONLAT centre BYRADIUS|BYBOX size unit [option ...]"},
    // Streams and channels.
    {"xadd", "key [NOMKSTREAM] [MAXLEN|MINID [~] limit] *|id field value [field value ...]"},
    {"eappend", "key version|ANY id type data [id type data ...]"},
    {"eread", "key version [COUNT count]"},
    {"estate", "key reducer [AT moment]"},
    {"xrange", "key start end [COUNT count]"},
    {"xrevrange", "key end start [COUNT count]"},
    {"xread", "[COUNT count] [BLOCK ms] STREAMS key [key ...] id [id ...]"},
    {"xreadgroup",
     "GROUP group consumer [COUNT count] [BLOCK ms] [NOACK] STREAMS key [key ...] id [id ...]"},
    {"xdel", "key id [id ...]"},
    {"xtrim", "key MAXLEN|MINID [~] limit"},
    {"xsetid", "key id [ENTRIESADDED count] [MAXDELETEDID id]"},
    {"xack", "key group id [id ...]"},
    {"xpending", "key group [[IDLE ms] start end count [consumer]]"},
    {"xclaim", "key group consumer idle-ms id [id ...] [option ...]"},
    {"xautoclaim", "key group consumer idle-ms start [COUNT count] [JUSTID]"},
    {"xgroup|create", "key group id|$ [MKSTREAM]"},
    {"xgroup|setid", "key group id|$"},
    {"xgroup|destroy xinfo|consumers", "key group"},
    {"xgroup|createconsumer xgroup|delconsumer", "key group consumer"},
    {"xinfo|stream", "key [FULL [COUNT count]]"},
    {"publish spublish", "channel message"},
    {"subscribe ssubscribe", "channel [channel ...]"},
    {"psubscribe", "pattern [pattern ...]"},
    {"unsubscribe sunsubscribe pubsub|numsub pubsub|shardnumsub", "[channel ...]"},
    {"punsubscribe pubsub|channels pubsub|shardchannels", "[pattern]"},
    // Scripts.
    {"eval eval_ro", "script numkeys [key ...] [argument ...]"},
    {"evalsha evalsha_ro", "sha1 numkeys [key ...] [argument ...]"},
    {"feed", "FROM now|snapshot|moment|cursor [MATCH pattern] [SLOTS first last] [COUNT n] "
     "[BLOCK ms]"},
    {"fcall fcall_ro", "function numkeys [key ...] [argument ...]"},
    {"script|load", "script"},
    {"script|exists", "sha1 [sha1 ...]"},
    {"function|load", "[REPLACE] code"},
    {"function|delete", "library"},
    {"function|list", "[LIBRARYNAME pattern] [WITHCODE]"},
    {"function|restore", "dump [FLUSH|APPEND|REPLACE]"},
    // The connection and the server.
    {"with", "level [ONLAG how] [ONPARTITION cp|ap] [WRITE level] [CERTIFICATE] command [...]"},
    {"consistency", "[level|default] [ONLAG how] [ONPARTITION cp|ap] [WRITE level]"},
    {"asof", "time command [...]"},
    {"idempotent", "key command [...]"},
    {"fence", "lock token command [...]"},
    {"lock", "name ms [HOLDER text] [RENEW token]"},
    {"unlock", "name token"},
    {"idempotency|show locks|show sequence sequences|show", "name"},
    {"idempotency|list locks|list reservation|list saga|list sequences|list",
     "[cursor] [MATCH pattern] [COUNT count]"},
    {"reserve", "stock id units [EX seconds]"},
    {"reservation|stock", "stock units"},
    {"reservation|commit reservation|cancel", "stock id"},
    {"reservation|show", "stock [id]"},
    {"reservation|audit", "stock"},
    {"reservation|failures", "stock [COUNT count]"},
    {"saga|run", "id STEP [count word ...] [UNDO count word ...] [STEP ...]"},
    {"saga|show saga|status saga|abandon", "id"},
    {"explain command|getkeys", "command [...]"},
    {"region", "[region]"},
    {"session", "[token]"},
    {"select", "keyspace"},
    {"auth", "[user] password"},
    {"hello", "[2|3 [AUTH user password] [SETNAME name]]"},
    {"echo", "message"},
    {"ping", "[message]"},
    {"info", "[section ...]"},
    {"wait", "replicas timeout-ms"},
    {"acl|setuser", "user [rule ...]"},
    {"acl|getuser", "user"},
    {"acl|deluser", "user [user ...]"},
    {"acl|dryrun", "user command [...]"},
    {"client|caching", "YES|NO"},
    {"client|no-evict client|no-touch client|maint_notifications", "ON|OFF"},
    {"client|tracking", "ON|OFF [REDIRECT id] [PREFIX prefix] [BCAST] [OPTIN|OPTOUT] [NOLOOP]"},
    {"client|kill", "ID|ADDR [value]"},
    {"client|unblock", "id [TIMEOUT|ERROR]"},
    {"client|setname", "name"},
    {"client|setinfo", "LIB-NAME|LIB-VER value"},
    {"command|docs command|info", "[command ...]"},
    {"conflicts|list", "[KEY key] [SINCE moment] [FROM id]"},
    {"conflicts|restore", "key id [FORCE]"},
    {"conflicts|report", "[KEY key] [SINCE moment] [FROM id]"},
    {"bcounter|get bcounter|rights", "name"},
    {"bcounter|decrby bcounter|incrby", "name units"},
    {"flag|disable flag|enable flag|get rwset|card rwset|members siblings|get", "key"},
    {"rwset|add rwset|rem", "key member [member ...]"},
    {"rwset|ismember", "key member"},
    {"siblings|set", "key value context"},
    {"config|get", "pattern [pattern ...]"},
    {"config|set", "parameter value [parameter value ...]"},
    {"slowlog|get", "[count]"},
};
// clang-format on

}  // namespace

std::string_view arguments_of(std::string_view name) {
    const auto is_name = [name](const auto& each) { return std::ranges::equal(each, name); };
    for (const Syntax& syntax : kSyntaxes) {
        if (std::ranges::any_of(std::views::split(syntax.names, ' '), is_name)) {
            return syntax.arguments;
        }
    }
    return "";
}

}  // namespace distkv::cli
