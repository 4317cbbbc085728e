// DEL, EXISTS, TYPE and the commands on expiry. Each is a plan (plan.h): its words become actions,
// which keys.cc evaluates at the partition.
#include "commands/families.h"
#include "commands/keys/lifetime.h"

namespace distkv::commands {

namespace plan {

using model::Expire;
using model::Lifetime;
using namespace flag;

namespace {

Result<Expire::When> when_of(Words options) {
    for (const ByteView option : options) {
        if (!is_among(upper_case(option), "NX XX GT LT")) {
            return refuse("ERR Unsupported option {}", option.substr(0, 128));
        }
    }
    const bool has_none = has_word(options, "NX");
    const bool has_one = has_word(options, "XX");
    const bool greater = has_word(options, "GT");
    const bool less = has_word(options, "LT");
    if (has_none && (has_one || greater || less)) {
        return refuse("ERR NX and XX, GT or LT options at the same time are not compatible");
    }
    if (greater && less) {
        return refuse("ERR GT and LT options at the same time are not compatible");
    }
    if (greater) {
        return Expire::When::kGreater;  // No expiry counts as the greatest, so XX adds nothing.
    }
    if (less) {
        return has_one ? Expire::When::kHasOneAndLess : Expire::When::kLess;
    }
    if (has_one) {
        return Expire::When::kHasOne;
    }
    return has_none ? Expire::When::kHasNone : Expire::When::kAlways;
}

template <Lifetime::Kind kKind, Unit kUnit>
Result<void> expire(Words words, Plan& plan) {
    const Expire::When when = TRY(when_of(words.subspan(3)));
    const Lifetime lasts = TRY(lifetime(kKind, kUnit, words[2], lower_case(words[0])));
    return one(words, Expire{.lifetime = lasts, .when = when}, say::number, plan);
}

using enum Lifetime::Kind;

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kBasicKeyCommands = {
    {"del", -2, kWrite, kManyKeys, "generic", "1.0.0",
     "Deletes keys; returns how many existed.", on_keys<model::Remove, say::sum>},
    {"exists", -2, kReadonly | kFast, kManyKeys, "generic", "1.0.0",
     "Counts how many of the keys exist.", on_keys<model::Look, say::existing>},
    {"expire", -3, kWrite | kFast, kOneKey, "generic", "1.0.0",
     "Sets a key's time to live in seconds.", expire<kFor, Unit::kSeconds>},
    {"expireat", -3, kWrite | kFast, kOneKey, "generic", "1.2.0",
     "Sets a key's expiry as a Unix time in seconds.", expire<kUntil, Unit::kSeconds>},
    {"expiretime", 2, kReadonly | kFast, kOneKey, "generic", "7.0.0",
     "Returns a key's expiry as a Unix time in seconds.",
     on_key<model::Look, say::second_of_end>},
    {"persist", 2, kWrite | kFast, kOneKey, "generic", "2.2.0",
     "Removes the expiry of a key.", on_key<model::Expire, say::number>},
    {"pexpire", -3, kWrite | kFast, kOneKey, "generic", "2.6.0",
     "Sets a key's time to live in milliseconds.", expire<kFor, Unit::kMillis>},
    {"pexpireat", -3, kWrite | kFast, kOneKey, "generic", "2.6.0",
     "Sets a key's expiry as a Unix time in milliseconds.", expire<kUntil, Unit::kMillis>},
    {"pexpiretime", 2, kReadonly | kFast, kOneKey, "generic", "7.0.0",
     "Returns a key's expiry as a Unix time in milliseconds.",
     on_key<model::Look, say::milli_of_end>},
    {"pttl", 2, kReadonly | kFast, kOneKey, "generic", "2.6.0",
     "Returns a key's time to live in milliseconds.",
     on_key<model::GetTimeLeft, say::number>},
    {"touch", -2, kReadonly | kFast, kManyKeys, "generic", "3.2.1",
     "The same as EXISTS.", on_keys<model::Look, say::existing>},
    {"ttl", 2, kReadonly | kFast, kOneKey, "generic", "1.0.0",
     "Returns a key's time to live in seconds.",
     on_key<model::GetTimeLeft, say::seconds_left>},
    {"type", 2, kReadonly | kFast, kOneKey, "generic", "1.0.0",
     "Returns the type of a key.", on_key<model::Look, say::type>},
    {"unlink", -2, kWrite | kFast, kManyKeys, "generic", "4.0.0",
     "The same as DEL.", on_keys<model::Remove, say::sum>},
};
// clang-format on

}  // namespace plan

}  // namespace distkv::commands
