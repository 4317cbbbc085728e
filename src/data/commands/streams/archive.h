// Old events of a stream leave in *packs*, which `distkv stream archive` keeps as files. A pack is
// named by its SHA-256, and names the pack before it. The stream keeps the name of the last one. So
// it gives up only the events that a pack has, and takes back only those that it gave.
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
