// The operations that plan, run and list failovers. docs/operate/failover.md explains the answers.
#pragma once

#include "admin/api/regions.h"

namespace distkv::admin {

// What the RPO can grow to if the home is cut off instead of dead.
struct CutOffRpo {
    std::uint64_t ms = 0;
    std::optional<std::uint64_t> writes;
    Fields fields() {
        return {{"rpo_cut_off_ms", ms},
                {"rpo_cut_off_writes", writes, "An estimate from the present rate."}};
    }
};

// The recovery point objective (RPO): upper bounds on the acknowledged writes that a failover
// loses.
struct RpoInfo {
    std::optional<std::uint64_t> ms;
    std::optional<std::uint64_t> writes;
    std::optional<CutOffRpo> cut_off;
    Fields fields() {
        return {{"rpo_ms", ms, "Null if no bound is known."},
                {"rpo_writes", writes},
                inlined({"rpo_cut_off_ms", cut_off})};
    }
};

// How a failover would proceed, from best to worst. A keyspace shows the way of its worst
// partition.
enum class FailoverWay : std::uint8_t {
    kPlanned,     // The home is up, and hands over.
    kLossless,    // It is silent, and a confirmed standby answers.
    kForced,      // It is silent, and only other branches answer.
    kUndecided,   // It does not answer, but has not been silent for long enough.
    kImpossible,  // No other branch could take over.
};
inline Choices choices_of(FailoverWay /*any*/) {
    static constexpr std::string_view kNames[] = {"planned", "lossless", "forced", "undecided",
                                                  "impossible"};
    return kNames;
}

struct KeyspaceFailover {
    std::string keyspace;
    std::uint64_t partitions = 0;
    FailoverWay way = {};
    std::optional<std::string> to;
    std::optional<std::uint64_t> takes_ms;
    bool automatic = false;
    std::optional<std::uint64_t> rto_ms;
    std::optional<bool> lacks_standby = {};
    std::optional<std::string> obstacle = {};
    RpoInfo rpo;
    Fields fields() {
        return {{"keyspace", keyspace},
                {"partitions", partitions},
                {"way", way},
                {"to", to},
                {"takes_ms", takes_ms},
                {"automatic", automatic},
                {"rto_ms", rto_ms},
                maybe({"lacks_standby", lacks_standby}),
                maybe({"obstacle", obstacle}),
                inlined({"rpo_ms", rpo})};
    }
};

struct DirectoryVoters {
    std::uint64_t voters = 0;
    std::uint64_t left = 0;
    bool keeps_majority = false;
    Fields fields() {
        return {{"voters", voters},
                {"left", left, "The voters in other regions that have just answered."},
                {"keeps_majority", keeps_majority}};
    }
};

struct FailoverPlan {
    std::string region;
    DirectoryVoters directory;
    std::vector<KeyspaceFailover> keyspaces;
    bool voters_settled = false;
    Fields fields() {
        return {{"region", region},
                {"directory", directory},
                {"keyspaces", keyspaces},
                {"voters_settled", voters_settled}};
    }
};
inline constexpr Operation<RegionScope, FailoverPlan> kPlanFailover{
    {"planFailover", "GET", "/v1/regions/{region}/failover", Permission::kMonitor,
     "Shows what a failover of the region would lose, and how long it would take."}};

struct RunFailover {
    std::string region;
    std::optional<std::string> keyspace = {};
    bool forced = false;
    Fields fields() {
        return {{"region", region},
                in_query({"keyspace", keyspace, "Default: all keyspaces."}, "default"),
                in_query({"forced", forced, "Even if it loses acknowledged writes."}, "true")};
    }
};
inline constexpr Operation<RunFailover, Changed> kRunFailover{
    {"runFailover", "POST", "/v1/regions/{region}/failover", Permission::kClusterAdmin,
     "Starts to move all homes out of the region; ?forced=true accepts lost writes."}};

enum class FailoverState : std::uint8_t { kUnderWay, kFinished, kOvertaken };
inline Choices choices_of(FailoverState /*any*/) {
    static constexpr std::string_view kNames[] = {"under way", "finished", "overtaken"};
    return kNames;
}

struct FailoverInfo {
    std::uint64_t id = 0;
    std::string keyspace;
    std::string cause;
    std::string from;
    std::optional<std::string> to;
    FailoverState state = {};
    std::string decided;
    std::uint64_t silent_ms = 0;
    std::optional<std::uint64_t> took_ms;
    std::uint64_t partitions = 0;
    std::uint64_t settled = 0;
    std::uint64_t lossy = 0;
    bool cut = false;
    bool unverified = false;
    bool may_be_torn = false;
    std::optional<std::string> kept_until;
    std::optional<std::string> quorum_kept_until;
    std::optional<std::string> obstacle = {};
    std::optional<std::uint64_t> revived_by = {};
    Fields fields() {
        return {{"id", id},
                {"keyspace", keyspace},
                {"cause", cause},
                {"from", from},
                {"to", to},
                {"state", state},
                {"decided", decided},
                {"silent_ms", silent_ms},
                {"took_ms", took_ms},
                {"partitions", partitions},
                {"settled", settled},
                {"lossy", lossy},
                {"cut", cut},
                {"unverified", unverified},
                {"kept_until", kept_until},
                {"quorum_kept_until", quorum_kept_until},
                {"may_be_torn", may_be_torn,
                 "A transaction over several partitions may have survived only in part."},
                maybe({"revived_by", revived_by,
                       "The id of a later failover that may have brought lost writes back."}),
                maybe({"obstacle", obstacle})};
    }
};

struct FailoverList {
    std::vector<FailoverInfo> failovers;
    bool current = false;
    Fields fields() {
        return {{"failovers", failovers},
                {"current", current, "False if the node may not know the latest ones."}};
    }
};
inline constexpr Operation<NoFields, FailoverList> kListFailovers{
    {"listFailovers", "GET", "/v1/failovers", Permission::kMonitor,
     "Lists the latest failovers, oldest first."}};

}  // namespace distkv::admin
