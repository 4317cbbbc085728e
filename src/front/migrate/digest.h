// Sums up what a key holds, however it is cut into pieces. It is good only within one process.
//
// It leaves out what Redis does not reliably tell its replicas: consumers without pending entries,
// the times and counts of deliveries, and how many entries a group has read.
#pragma once

#include "commands/copies/stream_parts.h"
#include "model/journal.h"

namespace distkv::migrate {

struct Digest {
    std::uint8_t type = 0;  // 0: the key is missing.
    std::optional<std::uint64_t> expires_ms = {};
    std::uint64_t sum = 0;
    std::uint64_t elements = 0;
    commands::stream_parts::Id last_id = {};
    std::optional<std::uint64_t> emptied_ms = {};  // When its last element expires.

    Result<void> add(const model::Change& piece);
    bool operator==(const Digest&) const = default;
};

}  // namespace distkv::migrate
