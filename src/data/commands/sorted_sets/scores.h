// What the commands on sorted sets share, those of GEO among them: how scores are read, written,
// looked for and answered.
#pragma once

#include "commands/collections/ordered.h"

namespace distkv::commands {

inline constexpr Ordered kSortedSet{.type = crdt::Type::kSortedSet,
                                    .event_kind = 'z',
                                    .ends = {"MIN", "MAX"},
                                    .pop_events = {"zpopmin", "zpopmax"}};

// Reads a double that is no NaN. Any other word is refused with `error`.
Result<double> double_in(ByteView word, ByteView error = "ERR value is not a valid float");

// The options of ZADD.
struct Adding {
    bool only_new = false;
    bool only_old = false;
    bool only_greater = false;
    bool only_less = false;
    bool counts_changed = false;
    bool increments = false;  // Allows only one member.
};
// Adds to the key of the command, and answers as ZADD does.
Result<void> add_members(Invocation& call, const Adding& how, std::span<const Item> members);

// Replaces the key, whatever its type is, and answers the number of members.
Result<void> store_members(Invocation& call, ByteView key, std::span<const Item> members,
                           ByteView event);

enum class Scores : std::uint8_t {
    kNone,
    kFlat,          // member, score, member, score
    kPairs,         // [member, score], [member, score]
    kPairsInResp3,  // Flat in RESP2.
};
void say_members(wire::RespWriter& out, std::span<const Item> members, Scores scores);

}  // namespace distkv::commands
