// Commands are drawn from patterns. ';' separates the commands of a transaction, and `N*` repeats
// the rest of a command N times.
//
//     $hash, $set, ...   a key of that type, else a missing one; $set2 is another such key
//     $key, $key2        any key
//     $long              the key with the long name
//     $e, $E             an element: mostly one of few; one of many
//     $n, $N, $id        a small number, a large one, the id of an entry
//     $script, $copy     the scripts of the model
#include "workloads/support/type_commands.h"

namespace distkv::workloads {

namespace {

constexpr std::uint64_t kKeys = 10;
constexpr std::uint64_t kFew = 8;
constexpr std::uint64_t kMany = 200;
constexpr std::uint64_t kLargeEvery = 40;  // Writes.

// Both are in the order of TypeModel::Value.
constexpr std::string_view kTypes[] = {"$hash", "$set", "$list",  "$zset",
                                       "$bits", "$hll", "$stream"};
constexpr std::string_view kWholeReads[] = {"HGETALL $",
                                            "SMEMBERS $",
                                            "LRANGE $ 0 -1",
                                            "ZRANGE $ 0 -1 WITHSCORES",
                                            "GET $",
                                            "PFCOUNT $",
                                            "XRANGE $ - +; XPENDING $ group"};

// clang-format off: one line for each type.
constexpr std::string_view kReads[] = {
    "HGET $hash $e", "HLEN $hash", "HGETALL $hash",
    "SISMEMBER $set $e", "SCARD $set", "SMEMBERS $set", "SDIFF $set $set2",
    "LINDEX $list $n", "LLEN $list", "LRANGE $list $n -1",
    "ZRANK $zset $e", "ZCOUNT $zset $N +inf", "ZRANGE $zset $n -1 WITHSCORES",
    "BITCOUNT $bits", "GET $bits", "PFCOUNT $hll",
    "XRANGE $stream - +", "XPENDING $stream group"};

constexpr std::string_view kWrites[] = {
    "HSET $hash 3* $e $N", "HINCRBY $hash $e $n", "HDEL $hash $e",
    "SADD $set 3* $e", "SREM $set $e", "SMOVE $set $set2 $e",
    "SUNIONSTORE $set $set $set2", "SINTERSTORE $key $set $set2",
    "LPUSH $list 3* $e", "RPUSH $list 3* $e", "LPOP $list", "LREM $list 0 $e",
    "LINSERT $list BEFORE $e $E", "LMOVE $list $list2 RIGHT LEFT",
    "SORT $list ALPHA STORE $list2",
    "ZADD $zset 3* $N $e", "ZINCRBY $zset $N $e", "ZREM $zset $e", "ZPOPMIN $zset",
    // MAX, because sums of geo scores would soon be too large for a double to hold exactly.
    "ZUNIONSTORE $zset 2 $zset $zset2 AGGREGATE MAX",
    "GEOADD $zset 13.361389 38.115556 $e -122.4194 37.7749 $e 151.2093 -33.8688 $e",
    "SETBIT $bits $N 1", "SETBIT $bits $n 1", "SETBIT $bits $n 0", "PFADD $hll $n",
    "BITFIELD $bits SET u8 $N $N INCRBY u8 $n $N",
    "XADD $stream 1-* field $e", "XDEL $stream $id", "XACK $stream group $id",
    "XGROUP CREATE $stream group 0 MKSTREAM; XADD $stream 1-* field $e",
    "XREADGROUP GROUP group consumer COUNT 1 STREAMS $stream >",
    ("XREADGROUP GROUP group consumer COUNT 1 STREAMS $stream >; XDEL $stream $id; "
     "XAUTOCLAIM $stream group $e 0 1-0"),
    "XAUTOCLAIM $stream group $e 0 $id",
    "EVAL $script 1 $tag $list $set $hash", "RPUSH $list $e; EVAL $script 1 $tag $list $set $hash",
    "DEL $key", "RENAME $key $key2", "COPY $key $key2 REPLACE", "EVAL $copy 2 $key $key2",
    "HINCRBY $hash $e 1; ZINCRBY $zset 1 $e; SADD $set $e; HLEN $hash; LPOP $list",
    "XADD $stream 1-* field $e; SETBIT $bits $N 1; PFADD $hll $n; ZPOPMIN $zset",
    // The old elements of a large key are still being swept when these are written.
    "DEL $hash; HSET $hash 12* $E $N", "DEL $set; SADD $set 12* $E",
    "DEL $zset; ZADD $zset 12* $N $E"};

// These writes split nodes of the index.
constexpr std::string_view kLargeWrites[] = {
    "DEL $long; HSET $long 100* $E $N", "DEL $long; SADD $long 100* $E",
    "DEL $long; RPUSH $long 100* $E", "DEL $long; ZADD $long 100* $N $E"};
// clang-format on

// A sweep counts the key's name for each element. So a key with a long name leaves debris for the
// reaper with only a hundred elements, which is much cheaper than a thousand.
std::string key_of(const std::string& tag, std::uint64_t number) {
    return tag + std::to_string(number) + std::string(number == 0 ? 1000 : 0, '_');
}

class Drawing {
public:
    Drawing(const TypeModel& model, const std::string& tag, base::Rng& rng)
        : model_(model), tag_(tag), rng_(rng) {}

    std::vector<Words> one_of(std::span<const std::string_view> patterns) {
        for (;;) {
            keys_.clear();
            lacks_a_key_ = false;
            std::vector<Words> commands;
            for (const std::string& command : split(patterns[rng_.below(patterns.size())], ';')) {
                fill_in(split(command), commands.emplace_back());
            }
            if (!lacks_a_key_) {
                return commands;
            }
        }
    }

private:
    void fill_in(std::span<const std::string> pattern, Words& words) {
        for (; !pattern.empty(); pattern = pattern.subspan(1)) {
            const std::string& word = pattern.front();
            if (word.ends_with('*') && !word.contains('-')) {
                for (int left = std::stoi(word); left > 0; --left) {
                    fill_in(pattern.subspan(1), words);
                }
                return;
            }
            words.push_back(word.starts_with('$') ? draw(word) : word);
        }
    }

    std::string draw(const std::string& name) {
        if (name == "$e" || name == "$E") {
            const bool is_common = name == "$e" && rng_.below(3) > 0;
            return "e" + std::to_string(rng_.below(is_common ? kFew : kMany));
        }
        if (name == "$n" || name == "$N" || name == "$id") {
            return (name == "$id" ? "1-" : "") +
                   std::to_string(rng_.below(name == "$N" ? kMany : kFew));
        }
        if (name == "$script" || name == "$tag") {
            return name == "$tag" ? tag_ : std::string(TypeModel::kScript);
        }
        if (name == "$copy") {
            return std::string(TypeModel::kCopyScript);
        }
        if (name == "$long") {
            return key_of(tag_, 0);
        }
        if (!keys_.contains(name)) {
            keys_.emplace(name, draw_key(name));
        }
        return keys_[name];
    }

    std::string draw_key(const std::string& name) {
        std::string missing;
        const std::uint64_t first = rng_.below(kKeys);
        for (std::uint64_t i = 0; i < kKeys; ++i) {
            std::string key = key_of(tag_, (first + i) % kKeys);
            if (std::ranges::any_of(keys_, [&](const auto& each) { return each.second == key; })) {
                continue;
            }
            const auto found = model_.values.find(key);
            if (name.starts_with("$key") ||
                (found != model_.values.end() && name.starts_with(kTypes[found->second.index()]))) {
                return key;
            }
            missing = found == model_.values.end() ? key : missing;
        }
        lacks_a_key_ = lacks_a_key_ || missing.empty();
        return missing;
    }

    const TypeModel& model_;
    const std::string& tag_;
    base::Rng& rng_;
    std::map<std::string, std::string> keys_;  // By their names in the pattern.
    bool lacks_a_key_ = false;
};

}  // namespace

std::vector<Words> draw_write(const TypeModel& model, const std::string& tag, base::Rng& rng) {
    Drawing drawing(model, tag, rng);
    return rng.below(kLargeEvery) == 0 ? drawing.one_of(kLargeWrites) : drawing.one_of(kWrites);
}

Words draw_read(const TypeModel& model, const std::string& tag, base::Rng& rng) {
    return Drawing(model, tag, rng).one_of(kReads).front();
}

std::vector<Words> whole_reads(const TypeModel& model, const std::string& tag) {
    std::vector<Words> reads;
    for (std::uint64_t number = 0; number < kKeys; ++number) {
        const std::string key = key_of(tag, number);
        const auto found = model.values.find(key);
        for (const std::string& read :
             split(found == model.values.end() ? "EXISTS $" : kWholeReads[found->second.index()],
                   ';')) {
            reads.emplace_back(split(read))[1] = key;
        }
    }
    return reads;
}

}  // namespace distkv::workloads
