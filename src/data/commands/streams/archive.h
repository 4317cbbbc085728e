// `distkv stream archive` moves the old events of a stream to files, in *packs*. A pack is named by
// its SHA-256, and contains the name of the pack before it; the stream keeps the name of the last.
// So the stream removes only events that are provably in a pack, and takes back only the events
// that it once had.
#pragma once

#include "model/journal.h"

namespace distkv::commands {

struct Archived {
    std::uint64_t version = 0;  // The stream lacks the events up to this one. 0: it lacks none.
    std::string pack = {};      // The name of the pack that ends with that event.
    std::uint64_t bytes = 0;    // Of all those events.
};
// The version is 0 unless the change has the facts of an event stream.
Archived archived_in(const model::Change& change);

struct EventPack {
    Archived before;
    std::uint64_t last = 0;          // The version of its last event.
    std::vector<Bytes> events = {};  // As the stream stores them.
};
Result<EventPack> decode_pack(ByteView bytes);
std::string name_of_pack(ByteView bytes);  // 64 hexadecimal digits.

}  // namespace distkv::commands
