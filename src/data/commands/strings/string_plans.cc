// The basic commands on strings. Each is a plan (plan.h): its words become actions, which
// strings.cc evaluates at the partition.
#include <limits>

#include "commands/families.h"
#include "commands/keys/lifetime.h"

namespace distkv::commands {

namespace plan {

using model::Lifetime;
using model::Set;
using namespace flag;

namespace {

Result<void> get(Words words, Plan& plan) {
    return one(words, model::Get{}, say::value, plan);
}

Result<void> mset(Words words, Plan& plan) {
    if (words.size() % 2 == 0) {
        return refuse("ERR wrong number of arguments for 'mset' command");
    }
    for (std::size_t i = 1; i < words.size(); i += 2) {
        // Checked before anything is set; otherwise the other keys would be set.
        if (words[i + 1].size() > base::limits::kValueBytesMax) {
            return refuse("ERR string exceeds maximum allowed size (proto-max-bulk-len)");
        }
        plan.ops.push_back({Bytes(words[i]), model::Set{.value = Bytes(words[i + 1])}});
    }
    plan.say = say::ok;
    plan.is_split = true;
    return {};
}

Result<void> append(Words words, Plan& plan) {
    return one(words, model::Append{Bytes(words[2])}, say::number, plan);
}

Result<void> getrange(Words words, Plan& plan) {
    const std::int64_t from = TRY(integer_in(words[2]));
    const std::int64_t to = TRY(integer_in(words[3]));
    return one(words, model::GetRange{.from = from, .to = to}, say::value, plan);
}

Result<void> setrange(Words words, Plan& plan) {
    const std::int64_t offset = TRY(integer_in(words[2]));
    if (offset < 0) {
        return refuse("ERR offset is out of range");
    }
    return one(
        words,
        model::SetRange{.offset = static_cast<std::uint64_t>(offset), .part = Bytes(words[3])},
        say::number, plan);
}

Result<void> incr(Words words, Plan& plan) {
    return one(words, model::Increment{1}, say::number, plan);
}

Result<void> decr(Words words, Plan& plan) {
    return one(words, model::Increment{-1}, say::number, plan);
}

Result<void> incrby(Words words, Plan& plan) {
    const std::int64_t by = TRY(integer_in(words[2]));
    return one(words, model::Increment{by}, say::number, plan);
}

Result<void> decrby(Words words, Plan& plan) {
    const std::int64_t by = TRY(integer_in(words[2]));
    if (by == std::numeric_limits<std::int64_t>::min()) {
        return refuse("ERR decrement would overflow");
    }
    return one(words, model::Increment{-by}, say::number, plan);
}

Result<void> incrbyfloat(Words words, Plan& plan) {
    return one(words, model::IncrementReal{Bytes(words[2])}, say::value, plan);
}

Result<void> getwithttl(Words words, Plan& plan) {
    TRY(one(words, model::Get{}, say::value_and_number, plan));
    plan.ops.push_back({Bytes(words[1]), model::GetTimeLeft{}});
    return {};
}

// ---- SET with all its options, its older forms, and GETEX

// What the options of SET have said so far.
struct SetOptions {
    Set::When when = Set::When::kAlways;
    ByteView equals;
    bool wants_old = false;
    LifetimeOptions lifetime;

    Result<void> require(Set::When asked) {
        if (when != Set::When::kAlways && when != asked) {
            return refuse(kSyntaxError);
        }
        when = asked;
        return {};
    }

    // How many words the option that begins at `at` takes.
    Result<std::size_t> take(Words words, std::size_t at) {
        if (says(words[at], "NX") || says(words[at], "XX")) {
            TRY(require(says(words[at], "NX") ? Set::When::kAbsent : Set::When::kPresent));
            return 1;
        }
        if (says(words[at], "GET")) {
            wants_old = true;
            return 1;
        }
        const std::size_t taken = TRY(lifetime.take(words, at));
        if (lifetime.is_given(Lifetime::Kind::kStays)) {
            return refuse(kSyntaxError);
        }
        return taken > 0 ? taken : take_comparison(words, at);
    }

    Result<std::size_t> take_comparison(Words words, std::size_t at) {
        if (says(words[at], "IFNE") || says(words[at], "IFDEQ") || says(words[at], "IFDNE")) {
            return refuse("ERR SET with " + upper_case(words[at]) +
                          " is not implemented yet; use IFEQ, or a script");
        }
        if (!says(words[at], "IFEQ") || at + 1 == words.size()) {
            return refuse(kSyntaxError);
        }
        TRY(require(Set::When::kEquals));
        equals = words[at + 1];
        return 2;
    }
};

template <Unit kUnit>
Result<void> setex(Words words, Plan& plan) {
    const Lifetime lasts =
        TRY(positive_lifetime(Lifetime::Kind::kFor, kUnit, words[2], lower_case(words[0])));
    return one(words, Set{.value = Bytes(words[3]), .lifetime = lasts}, say::ok, plan);
}

// GETEX with an invalid time. Redis looks at the key first, and accepts it if the key is missing.
template <bool IsNumber>
void wrong_time_if_there(const Answers& answers, wire::RespWriter& out) {
    const auto* value = std::get_if<model::MaybeBytes>(&answers.of.front().answer);
    if (value == nullptr || !value->has_value()) {
        say::value(answers, out);
    } else {
        out.error(IsNumber ? "ERR invalid expire time in 'getex' command" : kNotAnInteger);
    }
}

Result<void> set(Words words, Plan& plan) {
    SetOptions options;
    for (std::size_t at = 3; at < words.size();) {
        at += TRY(options.take(words, at));
    }
    const Lifetime lifetime = TRY(options.lifetime.value("set"));
    plan.ops.push_back({Bytes(words[1]), Set{.value = Bytes(words[2]),
                                             .when = options.when,
                                             .equals = Bytes(options.equals),
                                             .lifetime = lifetime,
                                             .wants_old = options.wants_old}});
    plan.say = options.wants_old ? say::value : say::ok_if_done;
    return {};
}

Result<void> setnx(Words words, Plan& plan) {
    return one(words, Set{.value = Bytes(words[2]), .when = Set::When::kAbsent}, say::one_if_done,
               plan);
}

Result<void> getset(Words words, Plan& plan) {
    return one(words, Set{.value = Bytes(words[2]), .wants_old = true}, say::value, plan);
}

Result<void> getex(Words words, Plan& plan) {
    if (words.size() == 2) {
        return get(words, plan);
    }
    LifetimeOptions options;
    for (std::size_t at = 2; at < words.size();) {
        const std::size_t taken = TRY(options.take(words, at));
        if (taken == 0 || options.is_given(Lifetime::Kind::kKeeps)) {
            return refuse(kSyntaxError);
        }
        at += taken;
    }
    const auto lifetime = options.value("getex");
    if (!lifetime) {
        return one(
            words, model::Get{},
            integer_in(options.amount()) ? wrong_time_if_there<true> : wrong_time_if_there<false>,
            plan);
    }
    return one(words, model::GetAndExpire{*lifetime}, say::value, plan);
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kStringCommands = {
    {"append", 3, kWrite | kDenyOom | kFast, kOneKey, "string", "2.0.0",
     "Appends to a string; returns its length.", append},
    {"decr", 2, kWrite | kDenyOom | kFast, kOneKey, "string", "1.0.0",
     "Decrements an integer by one.", decr},
    {"decrby", 3, kWrite | kDenyOom | kFast, kOneKey, "string", "1.0.0",
     "Decrements an integer by a given amount.", decrby},
    {"get", 2, kReadonly | kFast, kOneKey, "string", "1.0.0",
     "Returns the string value of a key.", get},
    {"getdel", 2, kWrite | kFast, kOneKey, "string", "6.2.0",
     "Returns a string and deletes its key.", on_key<model::GetAndRemove, say::value>},
    {"getex", -2, kWrite | kFast, kOneKey, "string", "6.2.0",
     "Returns a string and sets its expiry.", getex},
    {"getrange", 4, kReadonly, kOneKey, "string", "2.4.0",
     "Returns a substring.", getrange},
    {"getset", 3, kWrite | kDenyOom | kFast, kOneKey, "string", "1.0.0",
     "Sets a string; returns the previous value.", getset},
    {"getwithttl", 2, kReadonly | kFast, kOneKey, "string", "-",
     "Returns a string and its time to live in milliseconds.", getwithttl},
    {"incr", 2, kWrite | kDenyOom | kFast, kOneKey, "string", "1.0.0",
     "Increments an integer by one.", incr},
    {"incrby", 3, kWrite | kDenyOom | kFast, kOneKey, "string", "1.0.0",
     "Increments an integer by a given amount.", incrby},
    {"incrbyfloat", 3, kWrite | kDenyOom | kFast, kOneKey, "string", "2.6.0",
     "Increments a floating-point number.", incrbyfloat},
    {"mget", -2, kReadonly | kFast, kManyKeys, "string", "1.0.0",
     "Returns several strings.", on_keys<model::Get, say::values>},
    {"mset", -3, kWrite | kDenyOom, kPairs, "string", "1.0.1",
     "Sets several strings; with atomic=partition, each partition by itself.", mset},
    {"psetex", 4, kWrite | kDenyOom, kOneKey, "string", "2.6.0",
     "Sets a string and its time to live in milliseconds.", setex<Unit::kMillis>},
    {"set", -3, kWrite | kDenyOom, kOneKey, "string", "1.0.0",
     "Sets a string.", set},
    {"setex", 4, kWrite | kDenyOom, kOneKey, "string", "2.0.0",
     "Sets a string and its time to live in seconds.", setex<Unit::kSeconds>},
    {"setnx", 3, kWrite | kDenyOom | kFast, kOneKey, "string", "1.0.0",
     "Sets a string if its key does not exist.", setnx},
    {"setrange", 4, kWrite | kDenyOom, kOneKey, "string", "2.2.0",
     "Overwrites a part of a string; returns its length.", setrange},
    {"strlen", 2, kReadonly | kFast, kOneKey, "string", "2.2.0",
     "Returns the length of a string.", on_key<model::GetLength, say::number>},
    {"substr", 4, kReadonly, kOneKey, "string", "1.0.0",
     "The same as GETRANGE.", getrange},
};
// clang-format on

}  // namespace plan

}  // namespace distkv::commands
