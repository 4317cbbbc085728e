#include "admin/status/availability.h"

#include "directory/voters.h"

namespace distkv::admin {

using directory::State;

namespace {

using IsHeard = std::function<bool(NodeId)>;

constexpr std::uint64_t kAgeUnknown = UINT64_MAX;

// A joint membership needs a majority of its old voters, and one of its new voters.
bool hears_partition(const directory::Branch& branch, const IsHeard& is_heard) {
    using enum directory::Role;
    return std::ranges::all_of(std::array{kOutgoing, kIncoming}, [&](directory::Role side) {
        int lead = 0;
        for (const auto& [id, replica] : branch.replicas) {
            if (replica.role == kVoter || replica.role == side) {
                lead += !replica.lost && is_heard(replica.node) ? 1 : -1;
            }
        }
        return lead > 0;
    });
}

// Returns the age of the oldest of these branches. A home that has reported has age 0.
std::uint64_t oldest_us(const State& directory, const std::vector<GroupId>& groups,
                        const RegionReports& reports) {
    std::uint64_t oldest = groups.empty() ? kAgeUnknown : 0;
    for (const GroupId group : groups) {
        const directory::Branch& branch = *directory.find(group);
        if (branch.is_sole_home() &&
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

Result<void> check_majorities(const State& directory, const raft::Membership& group,
                              KeyspaceInRegion asked, const IsHeard& is_up) {
    const directory::Keyspace* const keyspace = directory.find(asked.keyspace);
    if ((keyspace == nullptr || keyspace->has_primary()) &&
        !is_directory_majority(directory, group, is_up)) {
        return fail(Errc::kRetry, "this node does not hear a majority of the metadata group");
    }
    const std::vector<GroupId> here = directory.branches_in(asked.keyspace, asked.region);
    for (const GroupId branch : here.empty() ? directory.branches_in(asked.keyspace) : here) {
        if (!hears_partition(*directory.find(branch), is_up)) {
            return fail(Errc::kRetry,
                        "this node does not hear a majority of partition " + to_string(branch));
        }
    }
    return {};
}

Result<void> check_steering(const State& directory, const raft::Membership& group,
                            KeyspaceId keyspace, const IsHeard& appends) {
    if (is_directory_majority(directory, group, appends)) {
        return {};
    }
    const auto is_stuck = [&](GroupId id) {
        const directory::Branch* const branch = directory.find(id);
        return branch == nullptr || branch->deposed != directory::Deposed::kNo ||
               !hears_partition(*branch, appends);
    };
    for (const GroupId home : directory.branches_in(keyspace)) {
        if (is_stuck(home) ||
            std::ranges::any_of(directory.find(home)->standbys.wanted, is_stuck)) {
            return fail(Errc::kRetry,
                        "a home or its standby cannot write, and cannot be replaced: most "
                        "voters of the metadata group have full disks or are silent");
        }
    }
    return {};
}

Result<void> check_lag(const State& directory, const raft::Membership& group,
                       KeyspaceInRegion asked, const RegionReports& reports,
                       std::chrono::milliseconds tolerated) {
    const std::vector<GroupId> here = directory.branches_in(asked.keyspace, asked.region);
    if (here.empty()) {
        return {};  // The region has no copy that could lag.
    }
    const std::uint64_t age = oldest_us(directory, here, reports);
    std::uint64_t freshest = 0;
    if (is_directory_majority(directory, group,
                              [&](NodeId node) { return reports.contains(node); })) {
        freshest = age;
        for (const directory::RegionId other : directory.find(asked.keyspace)->regions) {
            freshest = std::min(
                freshest,
                oldest_us(directory, directory.branches_in(asked.keyspace, other), reports));
        }
    }
    if (age == kAgeUnknown && freshest != kAgeUnknown) {
        return fail(Errc::kRedirect, "the age of this region's copy is not known");
    }
    const auto lag =
        std::chrono::ceil<std::chrono::milliseconds>(std::chrono::microseconds(age - freshest));
    if (lag > tolerated) {
        return fail(Errc::kRedirect, "this region is up to {} ms behind, and {} ms are tolerated",
                    lag.count(), tolerated.count());
    }
    return {};
}

Result<void> check_access(const directory::Keyspace& keyspace) {
    if (keyspace.access == model::Access::kReadWrite || !keyspace.view.empty() ||
        keyspace.state != directory::KeyspaceState::kLive) {
        return {};
    }
    return fail(Errc::kRetry,
                "keyspace '{0}' takes no writes: it is {1}: distkv keyspace set {0} "
                "access=readwrite",
                keyspace.name,
                keyspace.access == model::Access::kClosed
                    ? "closed. Let its restore or import end, or run that again. To open it as "
                      "it is"
                    : "read-only. To change that");
}

}  // namespace distkv::admin
