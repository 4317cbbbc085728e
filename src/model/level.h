// Consistency levels of reads, and the certificate that says which level an answer reached.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/id.h"
#include "base/result.h"
#include "time/hlc.h"

namespace distkv::model {

// Says which writes a read must show.
enum class Level : std::uint8_t {
    kStrong = 0,    // Everything that was acknowledged before it was asked.
    kEventual = 1,  // Whatever the replica that is asked has.
    kBounded = 2,   // Everything that was acknowledged a given time before it was asked.
    kSession = 3,   // Everything up to a stamp: what the client has written and read before.
};

// Says what happens when the nearest branch has not received those writes.
enum class OnLag : std::uint8_t {
    kRedirect = 0,   // The home answers.
    kWait = 1,       // The nearest answers as soon as it has.
    kDowngrade = 2,  // The nearest answers with what it has.
    kFail = 3,       // Nobody answers.
};

// Says who must have a write before it is acknowledged.
enum class WriteLevel : std::uint8_t {
    kKeyspace = 0,  // A majority in the home region, and the keyspace's standbys.
    kQuorum = 1,    // Only that majority. A failover may lose the write.
    kStrong = 2,    // As kKeyspace, but always at least one other region.
};

std::string_view name_of(Level level);  // "strong"
std::string_view name_of(OnLag on_lag);

// In small letters. kInvalid: there is none of that name; levels that come later are told apart.
base::Result<Level> parse_level(std::string_view name);
base::Result<OnLag> parse_on_lag(std::string_view name);

// Says which level an answer reached, how old it may be, and which node gave it.
struct Certificate {
    Level level = Level::kStrong;             // That was reached.
    std::optional<std::uint64_t> age_us = 0;  // At most so old is it; nothing: nobody knows.
    time::Hlc at;                             // The latest write that it covers.
    base::NodeId node;                        // Who answered; 0: nobody yet.

    // Another part of the same answer: what is worth less, counts.
    void add(const Certificate& part);
    bool operator==(const Certificate&) const = default;
};

}  // namespace distkv::model
