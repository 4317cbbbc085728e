// What several commands on streams read in their words, and write in their replies.
#pragma once

#include "commands/streams/stream.h"

namespace distkv::commands {

inline constexpr base::ByteView kNoSuchStream = "ERR no such key";

// "5-1", or "5" for 5-0.
base::Result<EntryId> id_in(base::ByteView word);
base::Result<std::vector<EntryId>> ids_in(wire::RespArguments words);
// These also take "-" and "+"; the ends of a range also "(5-1", which leaves that id out.
base::Result<EntryId> id_or_extreme_in(base::ByteView word);
base::Result<EntryId> start_in(base::ByteView word);
base::Result<IdRange> range_in(base::ByteView start, base::ByteView end);
// A negative number counts as 0.
base::Result<std::uint64_t> count_in(base::ByteView word);

// The words of XREAD and XREADGROUP.
struct StreamReading {
    std::uint64_t count = UINT64_MAX;
    std::optional<Wait> wait;
    std::optional<base::ByteView> group;
    base::ByteView consumer;
    bool needs_ack = true;
    wire::RespArguments keys;
    wire::RespArguments ids;  // One for each key.
};
base::Result<StreamReading> reading_in(wire::RespArguments words);
wire::RespArguments keys_after_streams(wire::RespArguments words);
inline constexpr KeyWords kKeysAfterStreams{.find = keys_after_streams};

base::Result<void> say_entry(wire::RespWriter& out, const StreamEntry& entry);
base::Result<void> say_entries(wire::RespWriter& out, std::span<const StreamEntry> entries);

struct ReadFromStream {
    base::ByteView key;
    std::vector<StreamEntry> entries;
};
base::Result<void> say_streams(wire::RespWriter& out, std::span<const ReadFromStream> streams);

}  // namespace distkv::commands
