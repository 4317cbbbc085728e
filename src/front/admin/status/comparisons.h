// Compares the regions of partitions when an operator asks, with the same mechanisms as the hourly
// comparison.
//
// A comparison may outlast any request, so the operator's program repeats its question. Each
// repetition starts a few more comparisons. So there is no queue, and the work ends soon after the
// program stops asking.
#pragma once

#include "admin/status/own_facts.h"

namespace distkv::admin {

struct AskToCompare {
    std::vector<KeyspaceId> keyspaces = {};
    // It identifies the question, and stays the same when the question is repeated.
    std::uint64_t since_us = 0;
    Fields fields() { return {{"keyspaces", keyspaces}, {"since_us", since_us}}; }
};

struct ComparedPartition {
    GroupId home = {};
    std::uint64_t version = 0;    // Of its policy. It grows with a split, and with a new region.
    std::uint64_t questions = 0;  // How many its leader had heard when the comparison began.
    Likeness verdict = Likeness::kNotCompared;
    std::string detail = "its leader is silent, or it has just changed";
    Fields fields() {
        return {{"home", home}, {"version", version}, {"verdict", verdict}, {"detail", detail}};
    }
};
using Comparisons = std::vector<std::vector<ComparedPartition>>;  // A list from each reactor.

class Comparer {
public:
    explicit Comparer(const WatchParts& parts) : parts_(parts) {}

    // Begins some more comparisons on each reactor of this node, and returns the results so far.
    Task<Comparisons> node_comparisons(AskToCompare asked);

private:
    std::vector<ComparedPartition> own_comparisons(const AskToCompare& asked);
    Task<void> compare(ComparedPartition& partition);

    const WatchParts& parts_;
    std::map<GroupId, ComparedPartition> compared_;  // The last one that was asked for.
    // The numbers of the latest questions, by their `since_us`.
    std::map<std::uint64_t, std::uint64_t> questions_;
    std::uint64_t questions_heard_ = 0;
    world::Scope comparing_{parts_.world.scheduler()};
    world::Counterparts<Comparer> reactors_{parts_.world, *this};
};

}  // namespace distkv::admin
