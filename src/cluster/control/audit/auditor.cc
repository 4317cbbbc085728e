#include "control/audit/auditor.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/codec.h"
#include "control/audit/checksum_verdict.h"
#include "directory/branch.h"

namespace distkv::control {

using base::GroupId;
using base::NodeId;
using partition::Sum;
using namespace std::chrono_literals;

namespace {

// The version of questions and of the way sums are made. Sums of different versions differ although
// the data is the same, so they are never compared.
constexpr std::uint8_t kVersion = 1;
constexpr time::Duration kPeerCallTimeout = 2s;
constexpr time::Duration kAskAgainAfter = 1s;
constexpr time::Duration kBusyAtLeast = 1s;  // The least pause between two partitions.

// A replica without a sum after kAuditTimeout is left out; a silent one already after kSilentFor.
constexpr time::Duration kAuditTimeout = 10min;
constexpr time::Duration kSilentFor = 10s;

// Counts the present or the wanted voters, whichever are more: a majority must hold for both.
std::size_t voters_of(const directory::Branch& branch) {
    const auto voting =
        std::ranges::count_if(branch.replicas, [](const auto& at) { return at.second.votes(); });
    return std::max(directory::wanted_voters(branch), static_cast<std::size_t>(voting));
}

}  // namespace

Auditor::Auditor(world::World& world, multiraft::Host& host, peer::Calls& calls,
                 partition::Partitions& partitions, DirectoryClient& client, time::Duration every)
    : world_(world),
      host_(host),
      calls_(calls),
      partitions_(partitions),
      client_(client),
      every_(every) {
    calls_.serve(peer::Service::kAudits, [this](world::Address, Bytes question, time::Budget) {
        return serve(std::move(question));
    });
}

Task<Result<Bytes>> Auditor::serve(Bytes question) const {
    base::Decoder in(question);
    static_cast<void>(CO_TRY(in.version(kVersion)));
    const GroupId group{CO_TRY(in.varint())};
    const std::uint64_t index = CO_TRY(in.varint());
    CO_TRY(in.finish());
    const Result<Sum> sum = partitions_.upkeep.sum_at(group, index);
    if (!sum && sum.error().code == Errc::kRetry) {
        co_return Bytes();
    }
    co_return encode(CO_TRY(sum));
}

std::optional<GroupId> Auditor::next_led(GroupId after) const {
    for (const GroupId group : host_.groups()) {
        if (group > after && group != kDirectoryGroup && host_.find(group)->is_leader()) {
            return group;
        }
    }
    return std::nullopt;
}

Task<void> Auditor::run() {
    GroupId last = kDirectoryGroup;
    for (;;) {
        const auto led = static_cast<std::int64_t>(std::max<std::size_t>(1, host_.groups().size()));
        co_await world_.sleep_for(std::max(kBusyAtLeast, every_ / led));
        const auto next = next_led(last).or_else([this] { return next_led(kDirectoryGroup); });
        last = next.value_or(kDirectoryGroup);
        if (next) {
            if (const auto compared = co_await compare(*next); !compared) {
                world_.log().debug("audit_failed",
                                   {{"group", *next}, {"why", to_string(compared.error())}});
            }
        }
    }
}

Task<Result<void>> Auditor::compare(GroupId group) {
    CHECK(group != kDirectoryGroup);
    const std::uint64_t index = CO_TRY(co_await partitions_.upkeep.begin_audit(group));
    world_.log().debug("audit_started", {{"group", group}, {"index", index}});
    const Sums sums = co_await gather(group, index);
    world_.log().debug("checksums_gathered", {{"group", group}, {"replicas", sums.size()}});
    co_return co_await judge(group, sums);
}

Task<Result<Sum>> Auditor::ask(NodeId node, GroupId group, std::uint64_t index) {
    if (node == world_.node()) {
        co_return partitions_.upkeep.sum_at(group, index);
    }
    base::Encoder question;
    question.fixed(kVersion);
    question.varint(group.value);
    question.varint(index);
    const auto answer =
        co_await calls_.ask(world::replica_address(client_.state(), group, node),
                            peer::Service::kAudits, std::move(question).take(), kPeerCallTimeout);
    if (!answer && answer.error().code != Errc::kNotFound) {
        // Even if the question was never sent: the audit must not wait for a dead node.
        co_return base::fail(Errc::kUnknown, answer.error().detail);
    }
    if (CO_TRY(answer).empty()) {
        co_return base::fail(Errc::kRetry, "the checksum is not ready yet");
    }
    co_return partition::decode_sum(*answer);
}

Task<Sums> Auditor::gather(GroupId group, std::uint64_t index) {
    std::map<raft::ReplicaId, NodeId> missing;
    std::size_t voters = 0;
    if (const directory::Branch* branch = client_.state().find(group)) {
        voters = voters_of(*branch);
        for (const auto& [id, replica] : branch->replicas) {
            // Voters that are about to leave are asked too: their sums help to tell who is right.
            if (replica.is_wanted() || (replica.role == directory::Role::kVoter && !replica.lost)) {
                missing.emplace(id, replica.node);
            }
        }
    }
    Sums sums;
    const time::MonoTime begun = world_.mono_now();
    const time::MonoTime silent_due = begun + kSilentFor;
    time::MonoTime due = begun + kAuditTimeout;
    while (!missing.empty() && world_.mono_now() < due) {
        const std::map<raft::ReplicaId, NodeId> to_ask = missing;
        for (const auto& [id, node] : to_ask) {
            const Result<Sum> sum = co_await ask(node, group, index);
            if (sum) {
                CHECK(!sums.contains(id), "a replica has one vote");
                sums.emplace(id, *sum);
            }
            const bool is_silent =
                !sum && sum.error().code != Errc::kRetry && world_.mono_now() > silent_due;
            if (sum || sum.error().code == Errc::kNotFound || is_silent) {
                missing.erase(id);
            }
        }
        // A replica without a sum may be waiting for a snapshot from the damaged one. So stop
        // waiting once the others have decided, and never wait much longer than a majority took.
        if (is_settled(sums, voters)) {
            break;
        }
        if (2 * sums.size() > voters && due == begun + kAuditTimeout) {
            due = std::min(due, world_.mono_now() + 2 * (world_.mono_now() - begun) + kSilentFor);
        }
        if (!missing.empty()) {
            co_await world_.sleep_for(kAskAgainAfter);
        }
    }
    co_return sums;
}

Task<Result<void>> Auditor::judge(GroupId group, const Sums& sums) {
    const directory::Branch* branch = client_.state().find(group);
    if (branch == nullptr || sums.size() < 2) {
        co_return Result<void>();
    }
    const auto [right, all_agree, is_decided] = verdict_of(sums, voters_of(*branch));
    if (all_agree) {
        ++counts_.compared;
        co_return Result<void>();
    }
    CHECK(!is_decided || right.is_sound(), "a damaged replica outvotes no other");
    // A change may have begun or ended while the sums were gathered, so each is looked up again.
    const bool are_voters =
        !directory::is_changing(*branch) && std::ranges::all_of(sums, [branch](const auto& at) {
            const auto replica = branch->replicas.find(at.first);
            return replica != branch->replicas.end() && replica->second.votes();
        });
    const raft::ReplicaId dispensable =
        are_voters ? dispensable_of(sums, voters_of(*branch)) : raft::kNobody;
    counts_.undecided += is_decided || dispensable != raft::kNobody ? 0 : 1;
    std::vector<directory::ReplicaLost> differ;
    for (const auto& [id, sum] : sums) {
        const auto replica = branch->replicas.find(id);
        if ((sum != right || !sum.is_sound()) && replica != branch->replicas.end()) {
            differ.push_back({.group = group, .replica = id, .node = replica->second.node});
        }
    }
    for (const directory::ReplicaLost& one : differ) {
        const bool is_replaced = is_decided || one.replica == dispensable;
        world_.log().error("replica_differs", {{"group", group},
                                               {"replica", one.replica},
                                               {"node", one.node},
                                               {"is_replaced", is_replaced}});
        if (is_replaced) {
            static_cast<void>(CO_TRY(co_await client_.submit(
                one, time::Budget::starting(world_.mono_now(), kPeerCallTimeout))));
            ++counts_.replaced;
        }
    }
    co_return Result<void>();
}

}  // namespace distkv::control
