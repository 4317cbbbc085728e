// Turns a command that Redis 7 or later sends to its replicas into steps of a fill. Redis has
// already taken chance and the clock out of it, and sends it only if it has changed something.
#pragma once

#include "migrate/link.h"
#include "wire/resp/resp_request.h"

namespace distkv::migrate {

struct Translation {
    std::vector<Words> steps = {};
    bool empties = false;
    bool only_deletes = false;                    // As when a key expires.
    std::optional<std::uint64_t> elsewhere = {};  // Another database that it writes.
};

struct Databases {
    std::uint64_t imported = 0;
    std::uint64_t selected = 0;  // SELECT changes it.
};

// Fails with kInvalid, naming the command, if DistKV cannot do the same.
Result<Translation> translate(wire::RespArguments words, Databases& databases);

}  // namespace distkv::migrate
