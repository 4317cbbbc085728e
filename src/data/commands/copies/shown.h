// A change has its elements as they are stored. This is how feeds and exports say them.
#pragma once

#include "model/journal.h"
#include "model/op.h"

namespace distkv::commands {

//     type     name                   values
//     hash     the field              its value
//     set      the member             none
//     zset     the member             its score
//     list     sorts as the list      its value
//     stream   the id of the entry    its fields and values
struct ShownElement {
    Bytes name;
    bool is_removed = false;
    std::vector<Bytes> values = {};
    std::uint64_t expires_ms = 0;  // 0: it stays.
};

// Leaves out what a stream knows beside its entries, such as its consumer groups.
std::vector<ShownElement> shown_elements(const model::Change& change);

// Returns the value of a key without elements. That of a HyperLogLog is the string of Redis.
model::MaybeBytes shown_text(const model::Change& change);

}  // namespace distkv::commands
