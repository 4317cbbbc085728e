#include "node/availability.h"

#include <algorithm>
#include <string>

namespace distkv::node {

using base::Errc;
using base::GroupId;
using base::NodeId;
using base::Result;
using directory::State;

namespace {

using IsHeard = std::function<bool(NodeId)>;

constexpr std::uint64_t kAgeUnknown = UINT64_MAX;

bool hears_directory(const State& directory, const IsHeard& is_heard) {
    int lead = 0;
    for (const auto& [node, member] : directory.contents().members) {
        if (member.directory_voter) {
            lead += is_heard(node) ? 1 : -1;
        }
    }
    return lead > 0;
}

bool hears_partition(const directory::Branch& branch, const IsHeard& is_heard) {
    int lead = 0;
    for (const auto& [id, replica] : branch.replicas) {
        if (replica.is_wanted()) {
            lead += is_heard(replica.node) ? 1 : -1;
        }
    }
    return lead > 0;
}

// Returns the age of the oldest of these branches. A home that has reported has age 0.
std::uint64_t oldest_us(const State& directory, const std::vector<GroupId>& groups,
                        const RegionReports& reports) {
    std::uint64_t oldest = groups.empty() ? kAgeUnknown : 0;
    for (const GroupId group : groups) {
        const directory::Branch& branch = *directory.find(group);
        if (branch.is_home() &&
            hears_partition(branch, [&](NodeId node) { return reports.contains(node); })) {
            continue;
        }
        std::uint64_t age = kAgeUnknown;
        for (const auto& [node, report] : reports) {
            const auto led = report.branches.find(group);
            if (led != report.branches.end() && led->second.is_whole) {
                age = std::min(age, led->second.age_us.value_or(kAgeUnknown));
            }
        }
        oldest = std::max(oldest, age);
    }
    return oldest;
}

}  // namespace

Result<void> check_majorities(const State& directory, KeyspaceInRegion asked,
                              const IsHeard& is_up) {
    if (!hears_directory(directory, is_up)) {
        return base::fail(Errc::kRetry, "this node does not hear a majority of the directory");
    }
    const std::vector<GroupId> here = directory.branches_in(asked.keyspace, asked.region);
    for (const GroupId group : here.empty() ? directory.branches_in(asked.keyspace) : here) {
        if (!hears_partition(*directory.find(group), is_up)) {
            return base::fail(Errc::kRetry, "this node does not hear a majority of partition " +
                                                to_string(group));
        }
    }
    return {};
}

Result<void> check_lag(const State& directory, KeyspaceInRegion asked, const RegionReports& reports,
                       std::chrono::milliseconds tolerated) {
    const std::vector<GroupId> here = directory.branches_in(asked.keyspace, asked.region);
    if (here.empty()) {
        return {};  // The region has no copy that could lag.
    }
    const std::uint64_t age = oldest_us(directory, here, reports);
    std::uint64_t freshest = 0;
    if (hears_directory(directory, [&](NodeId node) { return reports.contains(node); })) {
        freshest = age;
        for (const directory::RegionId other : directory.find(asked.keyspace)->regions) {
            freshest = std::min(
                freshest,
                oldest_us(directory, directory.branches_in(asked.keyspace, other), reports));
        }
    }
    if (age == kAgeUnknown && freshest != kAgeUnknown) {
        return base::fail(Errc::kRedirect, "the age of this region's copy is not known");
    }
    const auto lag =
        std::chrono::ceil<std::chrono::milliseconds>(std::chrono::microseconds(age - freshest));
    if (lag > tolerated) {
        return base::fail(Errc::kRedirect, "this region is up to " + std::to_string(lag.count()) +
                                               " ms behind, and " +
                                               std::to_string(tolerated.count()) +
                                               " ms are tolerated");
    }
    return {};
}

}  // namespace distkv::node
