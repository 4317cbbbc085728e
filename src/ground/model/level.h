// Consistency levels of reads, and the certificate that says which level an answer reached. This
// is only the vocabulary: the module `consistency` gives it meaning.
#pragma once

#include "model/version_vector.h"
#include "time/hlc.h"

namespace distkv::model {

// Says which writes a read must show.
enum class Level : std::uint8_t {
    kStrong = 0,    // Everything that was acknowledged before it was asked.
    kEventual = 1,  // Whatever the replica that is asked has.
    kBounded = 2,   // Everything that was acknowledged a given time ago, or all but some writes.
    kSession = 3,   // Everything up to a stamp: what the client has written and read before.
    kPrefix = 4,    // All writes up to one moment, and no others. That moment never goes back.
    kCausal = 5,    // The same, and the moment is not before anything that the client has seen.
    kQuorum = 6,    // As kStrong, key by key. It needs a majority of the home, but no leader.
    kNone = 7,  // Only what was written at this level on the same node, and is still in its memory.
};
inline constexpr Level kLastLevel = Level::kNone;

struct NamedLevel {
    Level level;
    std::string_view name;
};
// The strongest comes first. Parsers, errors and help all go by this list.
inline constexpr NamedLevel kLevels[] = {
    {Level::kStrong, "strong"},     {Level::kQuorum, "quorum"},   {Level::kCausal, "causal"},
    {Level::kSession, "session"},   {Level::kBounded, "bounded"}, {Level::kPrefix, "prefix"},
    {Level::kEventual, "eventual"}, {Level::kNone, "none"}};
std::string level_names();  // "strong, quorum, ... or none"

// Says what happens when the nearest branch has not received those writes.
enum class OnLag : std::uint8_t {
    kRedirect = 0,   // The home answers.
    kWait = 1,       // The nearest branch answers once it has them.
    kDowngrade = 2,  // The nearest branch answers with what it has.
    kFail = 3,       // The read fails.
};

// Says what happens to a read that needs the home, when the home cannot answer.
enum class OnPartition : std::uint8_t {
    kConsistent = 0,  // "cp": it waits, and fails in the end.
    kAvailable = 1,   // "ap": the nearest replica answers with what it has.
};

// Says who must have a write before it is acknowledged.
enum class WriteLevel : std::uint8_t {
    kKeyspace = 0,  // A majority in the home region, and the keyspace's standbys.
    kQuorum = 1,    // Only that majority. A failover may lose the write.
    kStrong = 2,    // As kKeyspace, but always at least one other region.
};

std::string_view name_of(Level level);  // "strong"
std::string_view name_of(OnLag on_lag);
std::string_view name_of(OnPartition on_partition);

// Names are lowercase. An unknown one is kInvalid.
Result<Level> parse_level(std::string_view name);
Result<OnLag> parse_on_lag(std::string_view name);
Result<OnPartition> parse_on_partition(std::string_view name);

// Says which level an answer reached, how old it may be, and which node gave it.
struct Certificate {
    Level level = Level::kStrong;                // The level reached.
    std::optional<std::uint64_t> age_us = 0;     // Upper bound on its age; nullopt if unknown.
    Hlc at;                                      // The latest write that it covers.
    NodeId node;                                 // The node that answered; 0 if none yet.
    std::optional<WriteLevel> write_level = {};  // For a write: who had it when it was answered.
    // The clock of the client's node is this close to true time; nullopt if it has no such bound.
    std::optional<std::uint64_t> epsilon_us = {};
    // In the region that answered: its replicas, those that a read asked, those that a write needs.
    struct Quorums {
        std::uint64_t n = 1;
        std::uint64_t r = 1;
        std::uint64_t w = 1;

        bool operator==(const Quorums&) const = default;
    };
    Quorums quorums = {};
    RegionStamps vector = {};               // In an active keyspace: see Reply::vector.
    std::vector<std::string> regions = {};  // For a write: at least these had it by then. Sorted.

    bool operator==(const Certificate&) const = default;
};

}  // namespace distkv::model
