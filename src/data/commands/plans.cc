#include "commands/plans.h"

#include "commands/families.h"

namespace distkv::commands {

using namespace flag;

namespace {

// clang-format off: a table is read by its columns.
constexpr Command kPlanCommands[] = {
    {"append", 3, kWrite | kDenyOom | kFast, kOneKey, "string", "2.0.0",
     "Appends to a string; answers its length.", plan::append},
    {"decr", 2, kWrite | kDenyOom | kFast, kOneKey, "string", "1.0.0",
     "Subtracts one from a number.", plan::decr},
    {"decrby", 3, kWrite | kDenyOom | kFast, kOneKey, "string", "1.0.0",
     "Subtracts from a number.", plan::decrby},
    {"del", -2, kWrite, kManyKeys, "generic", "1.0.0",
     "Removes keys; answers how many there were.", plan::del},
    {"exists", -2, kReadonly | kFast, kManyKeys, "generic", "1.0.0",
     "Counts those of the keys that exist.", plan::exists},
    {"expire", -3, kWrite | kFast, kOneKey, "generic", "1.0.0",
     "Sets after how many seconds a key goes.", plan::expire},
    {"expireat", -3, kWrite | kFast, kOneKey, "generic", "1.2.0",
     "Sets at which second since 1970 a key goes.", plan::expireat},
    {"expiretime", 2, kReadonly | kFast, kOneKey, "generic", "7.0.0",
     "Answers at which second since 1970 a key goes.", plan::expiretime},
    {"get", 2, kReadonly | kFast, kOneKey, "string", "1.0.0",
     "Answers a string.", plan::get},
    {"getdel", 2, kWrite | kFast, kOneKey, "string", "6.2.0",
     "Answers a string and removes its key.", plan::getdel},
    {"getex", -2, kWrite | kFast, kOneKey, "string", "6.2.0",
     "Answers a string and sets when its key goes.", plan::getex},
    {"getrange", 4, kReadonly, kOneKey, "string", "2.4.0",
     "Answers a part of a string.", plan::getrange},
    {"getset", 3, kWrite | kDenyOom | kFast, kOneKey, "string", "1.0.0",
     "Sets a string; answers the one before.", plan::getset},
    {"incr", 2, kWrite | kDenyOom | kFast, kOneKey, "string", "1.0.0",
     "Adds one to a number.", plan::incr},
    {"incrby", 3, kWrite | kDenyOom | kFast, kOneKey, "string", "1.0.0",
     "Adds to a number.", plan::incrby},
    {"incrbyfloat", 3, kWrite | kDenyOom | kFast, kOneKey, "string", "2.6.0",
     "Adds to a number with a fraction.", plan::incrbyfloat},
    {"mget", -2, kReadonly | kFast, kManyKeys, "string", "1.0.0",
     "Answers several strings.", plan::mget},
    {"mset", -3, kWrite | kDenyOom, kPairs, "string", "1.0.1",
     "Sets several strings; atomic only within a partition.", plan::mset},
    {"persist", 2, kWrite | kFast, kOneKey, "generic", "2.2.0",
     "Takes away that a key goes by itself.", plan::persist},
    {"pexpire", -3, kWrite | kFast, kOneKey, "generic", "2.6.0",
     "Sets after how many milliseconds a key goes.", plan::pexpire},
    {"pexpireat", -3, kWrite | kFast, kOneKey, "generic", "2.6.0",
     "Sets at which millisecond since 1970 a key goes.", plan::pexpireat},
    {"pexpiretime", 2, kReadonly | kFast, kOneKey, "generic", "7.0.0",
     "Answers at which millisecond since 1970 a key goes.", plan::pexpiretime},
    {"psetex", 4, kWrite | kDenyOom, kOneKey, "string", "2.6.0",
     "Sets a string that goes after some milliseconds.", plan::psetex},
    {"pttl", 2, kReadonly | kFast, kOneKey, "generic", "2.6.0",
     "Answers after how many milliseconds a key goes.", plan::pttl},
    {"set", -3, kWrite | kDenyOom, kOneKey, "string", "1.0.0",
     "Sets a string.", plan::set},
    {"setex", 4, kWrite | kDenyOom, kOneKey, "string", "2.0.0",
     "Sets a string that goes after some seconds.", plan::setex},
    {"setnx", 3, kWrite | kDenyOom | kFast, kOneKey, "string", "1.0.0",
     "Sets a string if its key does not exist.", plan::setnx},
    {"setrange", 4, kWrite | kDenyOom, kOneKey, "string", "2.2.0",
     "Overwrites a part of a string; answers its length.", plan::setrange},
    {"strlen", 2, kReadonly | kFast, kOneKey, "string", "2.2.0",
     "Answers the length of a string.", plan::strlen},
    {"substr", 4, kReadonly, kOneKey, "string", "1.0.0",
     "The same as GETRANGE.", plan::getrange},
    {"touch", -2, kReadonly | kFast, kManyKeys, "generic", "3.2.1",
     "The same as EXISTS.", plan::exists},
    {"ttl", 2, kReadonly | kFast, kOneKey, "generic", "1.0.0",
     "Answers after how many seconds a key goes.", plan::ttl},
    {"type", 2, kReadonly | kFast, kOneKey, "generic", "1.0.0",
     "Answers the type of a key.", plan::type},
    {"unlink", -2, kWrite | kFast, kManyKeys, "generic", "4.0.0",
     "The same as DEL.", plan::del},
};
// clang-format on

}  // namespace

std::span<const Command> plan_commands() {
    return kPlanCommands;
}

}  // namespace distkv::commands
