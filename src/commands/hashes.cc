// The commands on hashes.
#include "commands/collection.h"
#include "commands/families.h"
#include "commands/words.h"

namespace distkv::commands {

using base::Result;
using namespace flag;

namespace {

Result<Collection> open_hash(Invocation& call) {
    return Collection::open(call.keys, call.words[1], crdt::Type::kMap);
}

Result<void> hset(Invocation& call) {
    if (call.words.size() % 2 != 0) {
        return wrong_arity(call.words[0]);
    }
    Collection hash = TRY(open_hash(call));
    std::int64_t added = 0;
    for (std::size_t i = 2; i < call.words.size(); i += 2) {
        added += TRY(hash.put(call.words[i], call.words[i + 1])) ? 1 : 0;
    }
    call.keys.notify('h', "hset", call.words[1]);
    call.out.integer(added);
    return {};
}

Result<void> hgetall(Invocation& call) {
    Collection hash = TRY(open_hash(call));
    const std::vector<Item> items = TRY(hash.items(0, hash.size()));
    call.out.map(items.size());
    for (const Item& item : items) {
        call.out.bulk(item.element);
        call.out.bulk(item.value);
    }
    return {};
}

// clang-format off: a table is read by its columns.
constexpr Command kHashCommands[] = {
    {"hgetall", 2, kReadonly, kOneKey, "hash", "2.0.0",
     "Answers all fields and values of a hash.", hgetall},
    {"hset", -4, kWrite | kDenyOom | kFast, kOneKey, "hash", "2.0.0",
     "Sets fields of a hash; answers how many are new.", hset},
};
// clang-format on

}  // namespace

std::span<const Command> hash_commands() {
    return kHashCommands;
}

}  // namespace distkv::commands
