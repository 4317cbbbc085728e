#include "commands/plans.h"

#include "commands/families.h"

namespace distkv::commands {

using namespace flag;

namespace {

using enum model::Lifetime::Kind;

// clang-format off: a table is read by its columns.
constexpr Command kPlanCommands[] = {
    {"append", 3, kWrite | kDenyOom | kFast, kOneKey, "string", "2.0.0",
     "Appends to a string; returns its length.", plan::append},
    {"decr", 2, kWrite | kDenyOom | kFast, kOneKey, "string", "1.0.0",
     "Decrements an integer by one.", plan::decr},
    {"decrby", 3, kWrite | kDenyOom | kFast, kOneKey, "string", "1.0.0",
     "Decrements an integer by a given amount.", plan::decrby},
    {"del", -2, kWrite, kManyKeys, "generic", "1.0.0",
     "Deletes keys; returns how many existed.", plan::on_keys<model::Remove, say::sum>},
    {"exists", -2, kReadonly | kFast, kManyKeys, "generic", "1.0.0",
     "Counts how many of the keys exist.", plan::on_keys<model::Look, say::existing>},
    {"expire", -3, kWrite | kFast, kOneKey, "generic", "1.0.0",
     "Sets a key's time to live in seconds.", plan::expire<kFor, Unit::kSeconds>},
    {"expireat", -3, kWrite | kFast, kOneKey, "generic", "1.2.0",
     "Sets a key's expiry as a Unix time in seconds.", plan::expire<kUntil, Unit::kSeconds>},
    {"expiretime", 2, kReadonly | kFast, kOneKey, "generic", "7.0.0",
     "Returns a key's expiry as a Unix time in seconds.",
     plan::on_key<model::Look, say::second_of_end>},
    {"get", 2, kReadonly | kFast, kOneKey, "string", "1.0.0",
     "Returns the string value of a key.", plan::get},
    {"getdel", 2, kWrite | kFast, kOneKey, "string", "6.2.0",
     "Returns a string and deletes its key.", plan::on_key<model::GetAndRemove, say::value>},
    {"getex", -2, kWrite | kFast, kOneKey, "string", "6.2.0",
     "Returns a string and sets its expiry.", plan::getex},
    {"getrange", 4, kReadonly, kOneKey, "string", "2.4.0",
     "Returns a substring.", plan::getrange},
    {"getset", 3, kWrite | kDenyOom | kFast, kOneKey, "string", "1.0.0",
     "Sets a string; returns the previous value.", plan::getset},
    {"getwithttl", 2, kReadonly | kFast, kOneKey, "string", "-",
     "Returns a string and its time to live in milliseconds.", plan::getwithttl},
    {"incr", 2, kWrite | kDenyOom | kFast, kOneKey, "string", "1.0.0",
     "Increments an integer by one.", plan::incr},
    {"incrby", 3, kWrite | kDenyOom | kFast, kOneKey, "string", "1.0.0",
     "Increments an integer by a given amount.", plan::incrby},
    {"incrbyfloat", 3, kWrite | kDenyOom | kFast, kOneKey, "string", "2.6.0",
     "Increments a floating-point number.", plan::incrbyfloat},
    {"mget", -2, kReadonly | kFast, kManyKeys, "string", "1.0.0",
     "Returns several strings.", plan::on_keys<model::Get, say::values>},
    {"mset", -3, kWrite | kDenyOom, kPairs, "string", "1.0.1",
     "Sets several strings; with atomic=partition, each partition by itself.", plan::mset},
    {"persist", 2, kWrite | kFast, kOneKey, "generic", "2.2.0",
     "Removes the expiry of a key.", plan::on_key<model::Expire, say::number>},
    {"pexpire", -3, kWrite | kFast, kOneKey, "generic", "2.6.0",
     "Sets a key's time to live in milliseconds.", plan::expire<kFor, Unit::kMillis>},
    {"pexpireat", -3, kWrite | kFast, kOneKey, "generic", "2.6.0",
     "Sets a key's expiry as a Unix time in milliseconds.", plan::expire<kUntil, Unit::kMillis>},
    {"pexpiretime", 2, kReadonly | kFast, kOneKey, "generic", "7.0.0",
     "Returns a key's expiry as a Unix time in milliseconds.",
     plan::on_key<model::Look, say::milli_of_end>},
    {"psetex", 4, kWrite | kDenyOom, kOneKey, "string", "2.6.0",
     "Sets a string and its time to live in milliseconds.", plan::psetex},
    {"pttl", 2, kReadonly | kFast, kOneKey, "generic", "2.6.0",
     "Returns a key's time to live in milliseconds.",
     plan::on_key<model::GetTimeLeft, say::number>},
    {"set", -3, kWrite | kDenyOom, kOneKey, "string", "1.0.0",
     "Sets a string.", plan::set},
    {"setex", 4, kWrite | kDenyOom, kOneKey, "string", "2.0.0",
     "Sets a string and its time to live in seconds.", plan::setex},
    {"setnx", 3, kWrite | kDenyOom | kFast, kOneKey, "string", "1.0.0",
     "Sets a string if its key does not exist.", plan::setnx},
    {"setrange", 4, kWrite | kDenyOom, kOneKey, "string", "2.2.0",
     "Overwrites a part of a string; returns its length.", plan::setrange},
    {"strlen", 2, kReadonly | kFast, kOneKey, "string", "2.2.0",
     "Returns the length of a string.", plan::on_key<model::GetLength, say::number>},
    {"substr", 4, kReadonly, kOneKey, "string", "1.0.0",
     "The same as GETRANGE.", plan::getrange},
    {"touch", -2, kReadonly | kFast, kManyKeys, "generic", "3.2.1",
     "The same as EXISTS.", plan::on_keys<model::Look, say::existing>},
    {"ttl", 2, kReadonly | kFast, kOneKey, "generic", "1.0.0",
     "Returns a key's time to live in seconds.",
     plan::on_key<model::GetTimeLeft, say::seconds_left>},
    {"type", 2, kReadonly | kFast, kOneKey, "generic", "1.0.0",
     "Returns the type of a key.", plan::on_key<model::Look, say::type>},
    {"unlink", -2, kWrite | kFast, kManyKeys, "generic", "4.0.0",
     "The same as DEL.", plan::on_keys<model::Remove, say::sum>},
};
// clang-format on

}  // namespace

std::span<const Command> plan_commands() {
    return kPlanCommands;
}

}  // namespace distkv::commands
