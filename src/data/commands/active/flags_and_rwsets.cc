// Two types that Redis lacks. A flag is on if any concurrent write has enabled it. A remove-wins
// set lacks a member if any concurrent write has removed it.
#include "commands/collections/collection.h"
#include "commands/families.h"
#include "crdt/types/string.h"

namespace distkv::commands {

using namespace flag;

namespace {

Result<bool> is_flag_on(Invocation& call) {
    return crdt::flag_is_enabled(TRY(call.keys.open(call.words[2]))->core, call.keys.now());
}

Result<void> get_flag(Invocation& call) {
    call.out.integer(TRY(is_flag_on(call)) ? 1 : 0);
    return {};
}

Result<void> enable_flag(Invocation& call) {
    OpenKey& key = *TRY(call.keys.open(call.words[2]));
    crdt::Outcome<bool> done = TRY(crdt::flag_enable(key.core, call.keys.next_writer()));
    TRY(call.keys.merge(key, std::move(done.effects)));
    call.keys.notify('g', "enable", call.words[2]);
    call.out.integer(done.reply ? 1 : 0);
    return {};
}

Result<void> disable_flag(Invocation& call) {
    const bool was_on = TRY(is_flag_on(call));
    if (was_on) {
        static_cast<void>(TRY(call.keys.act(call.words[2], model::Remove{})));
        call.keys.notify('g', "del", call.words[2]);
    }
    call.out.integer(was_on ? 1 : 0);
    return {};
}

Result<Collection> open_rwset(Invocation& call) {
    return Collection::open(call.keys, call.words[2], crdt::Type::kRemoveWinsSet);
}

Result<void> rwset_add(Invocation& call) {
    Collection set = TRY(open_rwset(call));
    std::int64_t added = 0;
    for (const ByteView member : call.words.subspan(3)) {
        added += TRY(set.put(member)) ? 1 : 0;
    }
    if (added > 0) {
        call.keys.notify('s', "sadd", call.words[2]);
    }
    call.out.integer(added);
    return {};
}

Result<void> rwset_rem(Invocation& call) {
    Collection set = TRY(open_rwset(call));
    call.out.integer(TRY(set.remove_each(call.words.subspan(3), 's', "srem")));
    return {};
}

Result<void> rwset_ismember(Invocation& call) {
    Collection set = TRY(open_rwset(call));
    call.out.integer(TRY(set.get(call.words[3])) ? 1 : 0);
    return {};
}

Result<void> rwset_card(Invocation& call) {
    call.out.integer(static_cast<std::int64_t>(TRY(open_rwset(call)).size()));
    return {};
}

Result<void> rwset_members(Invocation& call) {
    Collection set = TRY(open_rwset(call));
    const std::vector<Item> all = TRY(set.elements(0, set.size()));
    call.out.set(all.size());
    for (const Item& item : all) {
        call.out.bulk(item.element);
    }
    return {};
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kFlagAndRwsetCommands = {
    {"flag", -2, 0, kNoKeys, "active", "-",
     "A container for commands on flags.", Container{}},
    {"flag|disable", 3, kWrite | kActiveOnly, kKeyOfSubcommand, "active", "-",
     "Turns a flag off, which deletes its key; returns 1 if it was on.", disable_flag},
    {"flag|enable", 3, kWrite | kDenyOom | kActiveOnly, kKeyOfSubcommand, "active", "-",
     "Turns a flag on; returns 1 if it was off.", enable_flag},
    {"flag|get", 3, kReadonly | kActiveOnly, kKeyOfSubcommand, "active", "-",
     "Returns 1 if a flag is on.", get_flag},
    {"rwset", -2, 0, kNoKeys, "active", "-",
     "A container for commands on remove-wins sets.", Container{}},
    {"rwset|add", -4, kWrite | kDenyOom | kActiveOnly, kKeyOfSubcommand, "active", "-",
     "Adds members to a remove-wins set; returns how many are new.", rwset_add},
    {"rwset|card", 3, kReadonly | kActiveOnly, kKeyOfSubcommand, "active", "-",
     "Counts the members of a remove-wins set.", rwset_card},
    {"rwset|ismember", 4, kReadonly | kActiveOnly, kKeyOfSubcommand, "active", "-",
     "Returns 1 if a remove-wins set has that member.", rwset_ismember},
    {"rwset|members", 3, kReadonly | kActiveOnly, kKeyOfSubcommand, "active", "-",
     "Returns all members of a remove-wins set.", rwset_members},
    {"rwset|rem", -4, kWrite | kActiveOnly, kKeyOfSubcommand, "active", "-",
     "Removes members of a remove-wins set; returns how many it had.", rwset_rem},
};
// clang-format on

}  // namespace distkv::commands
