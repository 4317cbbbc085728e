// The commands on hashes.

#include "commands/collections/collection.h"
#include "commands/families.h"
#include "commands/scan.h"

namespace distkv::commands {

using namespace flag;

namespace {

constexpr crdt::Type kHash = crdt::Type::kMap;

Result<Collection> open_hash(Invocation& call) {
    return Collection::open(call.keys, call.words[1], kHash);
}

// ---- Writing

// Returns how many fields are new.
Result<std::int64_t> put_pairs(Invocation& call) {
    if (call.words.size() % 2 != 0) {
        return wrong_arity(call.words[0]);
    }
    Collection hash = TRY(open_hash(call));
    std::int64_t added = 0;
    for (std::size_t i = 2; i < call.words.size(); i += 2) {
        added += TRY(hash.put(call.words[i], call.words[i + 1])) ? 1 : 0;
    }
    call.keys.notify('h', "hset", call.words[1]);
    return added;
}

Result<void> hset(Invocation& call) {
    call.out.integer(TRY(put_pairs(call)));
    return {};
}

Result<void> hmset(Invocation& call) {
    static_cast<void>(TRY(put_pairs(call)));
    call.out.simple("OK");
    return {};
}

Result<void> hsetnx(Invocation& call) {
    if (TRY(TRY(open_hash(call)).get(call.words[2]))) {
        call.out.integer(0);
        return {};
    }
    return hset(call);
}

Result<void> hdel(Invocation& call) {
    call.out.integer(TRY(TRY(open_hash(call)).remove_each(call.words.subspan(2), 'h', "hdel")));
    return {};
}

Result<void> hincrby(Invocation& call) {
    const std::int64_t by = TRY(integer_in(call.words[3]));
    Collection hash = TRY(open_hash(call));
    const Result<std::int64_t> present = integer_in(TRY(hash.get(call.words[2])).value_or("0"));
    if (!present) {
        return refuse("ERR hash value is not an integer");
    }
    std::int64_t sum = 0;
    if (__builtin_add_overflow(*present, by, &sum)) {
        return refuse("ERR increment or decrement would overflow");
    }
    TRY(hash.add(call.words[2], by));
    call.keys.notify('h', "hincrby", call.words[1]);
    call.out.integer(sum);
    return {};
}

// Outside active keyspaces the sum is stored as a value, as by INCRBYFLOAT, because adding the same
// increments in another order could give other digits.
Result<void> hincrbyfloat(Invocation& call) {
    const std::optional<long double> by = parse_real(call.words[3]);
    if (!by) {
        return refuse("ERR value is not a valid float");
    }
    if (!std::isfinite(*by)) {
        return refuse("ERR value is NaN or Infinity");
    }
    Collection hash = TRY(open_hash(call));
    const Item field = TRY(hash.find(call.words[2])).value_or(Item{.value = "0"});
    const auto present = parse_real(field.value);
    if (!present) {
        return refuse("ERR hash value is not a float");
    }
    if (!std::isfinite(*present + *by)) {
        return refuse("ERR increment would produce NaN or Infinity");
    }
    Bytes sum = print_real(*present + *by);
    if (call.keys.rules().merges) {
        sum = TRY(hash.add_fraction(call.words[2], static_cast<double>(*by)));
    } else {
        static_cast<void>(TRY(hash.put(call.words[2], sum, field.expires_ms)));
    }
    call.keys.notify('h', "hincrbyfloat", call.words[1]);
    call.out.bulk(sum);
    return {};
}

// ---- Reading

Result<model::MaybeBytes> named_value(Invocation& call) {
    return TRY(open_hash(call)).get(call.words[2]);
}

Result<void> hget(Invocation& call) {
    return say_bulk_or_null(call.out, TRY(named_value(call)));
}

Result<void> hexists(Invocation& call) {
    call.out.integer(TRY(named_value(call)) ? 1 : 0);
    return {};
}

Result<void> hstrlen(Invocation& call) {
    call.out.integer(std::ssize(TRY(named_value(call)).value_or("")));
    return {};
}

Result<void> hmget(Invocation& call) {
    Collection hash = TRY(open_hash(call));
    const wire::RespArguments fields = call.words.subspan(2);
    for (const ByteView field : fields) {
        hash.want(field);
    }
    call.out.array(fields.size());
    for (const ByteView field : fields) {
        TRY(say_bulk_or_null(call.out, TRY(hash.get(field))));
    }
    return {};
}

Result<void> hlen(Invocation& call) {
    Collection hash = TRY(open_hash(call));
    call.out.integer(static_cast<std::int64_t>(hash.size() - TRY(hash.count_expired())));
    return {};
}

Result<std::vector<Item>> living_items(Collection& hash) {
    return hash.without_expired(TRY(hash.items(0, hash.size())));
}

Result<void> hgetall(Invocation& call) {
    Collection hash = TRY(open_hash(call));
    const std::vector<Item> items = TRY(living_items(hash));
    call.out.map(items.size());
    for (const Item& item : items) {
        TRY(say_bulk(call.out, item.element));
        TRY(say_bulk(call.out, item.value));
    }
    return {};
}

Result<void> say_each(Invocation& call, const std::vector<Item>& items, Bytes Item::* what) {
    call.out.array(items.size());
    for (const Item& item : items) {
        TRY(say_bulk(call.out, item.*what));
    }
    return {};
}

Result<void> hkeys(Invocation& call) {
    Collection hash = TRY(open_hash(call));
    const bool needs_cells = TRY(hash.count_expired()) > 0;
    return say_each(call, TRY(needs_cells ? living_items(hash) : hash.elements(0, hash.size())),
                    &Item::element);
}

Result<void> hvals(Invocation& call) {
    Collection hash = TRY(open_hash(call));
    return say_each(call, TRY(living_items(hash)), &Item::value);
}

Result<void> say_with_values(Invocation& call, const std::vector<Bytes>& fields) {
    Collection hash = TRY(open_hash(call));
    for (const Bytes& field : fields) {
        hash.want(field);
    }
    const bool nests = call.out.version() == wire::RespVersion::k3;
    call.out.array(fields.size() * (nests ? 1 : 2));
    for (const Bytes& field : fields) {
        if (nests) {
            call.out.array(2);
        }
        call.out.bulk(field);
        TRY(say_bulk_or_null(call.out, TRY(hash.get(field))));
    }
    return {};
}

Result<void> hrandfield(Invocation& call) {
    if (call.words.size() == 2) {
        return say_one_pick(call, kHash);
    }
    const std::int64_t count = TRY(pick_count_in(call.words[2]));
    if (call.words.size() == 3) {
        const std::vector<Bytes> fields = TRY(pick(call, kHash, count));
        call.out.array(fields.size());
        return say_bulks(call.out, fields);
    }
    if (call.words.size() > 4 || !says(call.words[3], "WITHVALUES")) {
        return refuse(kSyntaxError);
    }
    if (std::abs(count) > INT64_MAX / 2) {
        return refuse("ERR value is out of range");
    }
    return say_with_values(call, TRY(pick(call, kHash, count)));
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kHashCommands = {
    {"hdel", -3, kWrite | kFast, kOneKey, "hash", "2.0.0",
     "Removes fields of a hash; returns how many existed.", hdel},
    {"hexists", 3, kReadonly | kFast, kOneKey, "hash", "2.0.0",
     "Returns whether a hash has a field.", hexists},
    {"hget", 3, kReadonly | kFast, kOneKey, "hash", "2.0.0",
     "Returns the value of a field.", hget},
    {"hgetall", 2, kReadonly, kOneKey, "hash", "2.0.0",
     "Returns all fields and values of a hash.", hgetall},
    {"hincrby", 4, kWrite | kDenyOom | kFast, kOneKey, "hash", "2.0.0",
     "Increments the integer in a field.", hincrby},
    {"hincrbyfloat", 4, kWrite | kDenyOom | kFast, kOneKey, "hash", "2.6.0",
     "Increments the floating-point number in a field.", hincrbyfloat},
    {"hkeys", 2, kReadonly, kOneKey, "hash", "2.0.0",
     "Returns all fields of a hash.", hkeys},
    {"hlen", 2, kReadonly | kFast, kOneKey, "hash", "2.0.0",
     "Counts the fields of a hash.", hlen},
    {"hmget", -3, kReadonly | kFast, kOneKey, "hash", "2.0.0",
     "Returns the values of several fields.", hmget},
    {"hmset", -4, kWrite | kDenyOom | kFast, kOneKey, "hash", "2.0.0",
     "The same as HSET, but returns OK.", hmset},
    {"hrandfield", -2, kReadonly, kOneKey, "hash", "6.2.0",
     "Returns random fields of a hash.", hrandfield},
    {"hscan", -3, kReadonly, kOneKey, "hash", "2.8.0",
     "Iterates over the fields and values of a hash.", scan_of<kHash>},
    {"hset", -4, kWrite | kDenyOom | kFast, kOneKey, "hash", "2.0.0",
     "Sets fields of a hash; returns how many are new.", hset},
    {"hsetnx", 4, kWrite | kDenyOom | kFast, kOneKey, "hash", "2.0.0",
     "Sets a field if it does not exist.", hsetnx},
    {"hstrlen", 3, kReadonly | kFast, kOneKey, "hash", "3.2.0",
     "Returns the length of a field's value.", hstrlen},
    {"hvals", 2, kReadonly, kOneKey, "hash", "2.0.0",
     "Returns all values of a hash.", hvals},
};
// clang-format on

}  // namespace distkv::commands
