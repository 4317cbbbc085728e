// What several commands on streams read in their words, and write in their replies.
#pragma once

#include "commands/streams/stream.h"

namespace distkv::commands {

inline constexpr ByteView kNoSuchStream = "ERR no such key";

// "5-1", or "5" for 5-0.
Result<EntryId> id_in(ByteView word);
Result<std::vector<EntryId>> ids_in(wire::RespArguments words);
// These also take "-" and "+"; the ends of a range also "(5-1", which leaves that id out.
Result<EntryId> id_or_extreme_in(ByteView word);
Result<EntryId> start_in(ByteView word);
Result<IdRange> range_in(ByteView start, ByteView end);
// A negative number counts as 0.
Result<std::uint64_t> count_in(ByteView word);

// What to do about the groups that still need an entry that is to be removed.
enum class References : std::uint8_t {
    kKeep,    // KEEPREF: the entry goes, and its id stays pending.
    kDelete,  // DELREF: it is no longer pending in any group.
    kAwait,   // ACKED: it stays unless each group has read and acknowledged it.
};
std::optional<References> references_in(ByteView word);

// The words of XREAD and XREADGROUP.
struct StreamReading {
    std::uint64_t count = UINT64_MAX;
    std::optional<Wait> wait;
    std::optional<ByteView> group;
    ByteView consumer;
    bool needs_ack = true;
    wire::RespArguments keys;
    wire::RespArguments ids;  // One for each key.
};
Result<StreamReading> reading_in(wire::RespArguments words);
wire::RespArguments keys_after_streams(wire::RespArguments words);
inline constexpr KeyWords kKeysAfterStreams{.find = keys_after_streams};

Result<void> say_entry(wire::RespWriter& out, const StreamEntry& entry);
Result<void> say_entries(wire::RespWriter& out, std::span<const StreamEntry> entries);

struct ReadFromStream {
    ByteView key;
    std::vector<StreamEntry> entries;
};
Result<void> say_streams(wire::RespWriter& out, std::span<const ReadFromStream> streams);

}  // namespace distkv::commands
