#include "control/audit/auditor.h"

#include "directory/branch.h"

namespace distkv::control {

using partition::Sum;

namespace {

// The version of questions and of the way sums are made. Sums of different versions differ although
// the data is the same, so they are never compared.
constexpr std::uint8_t kVersion = 1;
constexpr Duration kPeerCallTimeout = 2s;
constexpr Duration kAskAgainAfter = 1s;
constexpr Duration kBusyAtLeast = 1s;  // The least pause between two partitions.
constexpr Duration kAuditAgainAfter = 1min;

// A replica without a sum after kAuditTimeout is left out; a silent one already after kSilentFor.
constexpr Duration kAuditTimeout = 10min;
constexpr Duration kSilentFor = 10s;

}  // namespace

Auditor::Auditor(const Parts& parts, Duration every) : parts_(parts), every_(every) {
    parts_.calls.serve(peer::Service::kAudits,
                       [this](peer::Call&, Bytes question) { return serve(std::move(question)); });
}

Task<Result<Bytes>> Auditor::serve(Bytes question) const {
    base::Decoder in(question);
    static_cast<void>(CO_TRY(in.version(kVersion)));
    const GroupId group{CO_TRY(in.varint())};
    const std::uint64_t index = CO_TRY(in.varint());
    CO_TRY(in.finish());
    const Result<Sum> sum = parts_.partitions.upkeep.sum_at(group, index);
    if (!sum && sum.error().code == Errc::kRetry) {
        co_return Bytes();
    }
    co_return encode(CO_TRY(sum));
}

std::optional<GroupId> Auditor::next_led(GroupId after) const {
    for (const GroupId group : parts_.host.groups()) {
        if (group > after && group != kDirectoryGroup && parts_.host.find(group)->is_leader()) {
            return group;
        }
    }
    return std::nullopt;
}

Task<void> Auditor::run() {
    GroupId last = kDirectoryGroup;
    for (;;) {
        const auto led =
            static_cast<std::int64_t>(std::max<std::size_t>(1, parts_.host.groups().size()));
        const MonoTime due = world_.mono_now() + std::max(kBusyAtLeast, every_ / led);
        // What has kept a damaged replica from being replaced may pass soon.
        while (unmended() > 0 && world_.mono_now() + kAuditAgainAfter < due) {
            co_await world_.sleep_for(kAuditAgainAfter);
            for (const auto& [group, found] : std::map(damaged_)) {
                co_await audit(group);
            }
        }
        co_await world_.sleep_for(std::max(due - world_.mono_now(), kBusyAtLeast));
        const auto next = next_led(last).or_else([this] { return next_led(kDirectoryGroup); });
        last = next.value_or(kDirectoryGroup);
        if (next) {
            co_await audit(*next);
        }
    }
}

Task<void> Auditor::audit(GroupId group) {
    if (const auto compared = co_await compare(group); !compared) {
        world_.log().debug("audit_failed",
                           {{"group", group}, {"why", to_string(compared.error())}});
    }
}

Task<Result<Sums>> Auditor::compare(GroupId group) {
    CHECK(group != kDirectoryGroup);
    const std::uint64_t index = CO_TRY(co_await parts_.partitions.upkeep.begin_audit(group));
    world_.log().debug("audit_started", {{"group", group}, {"index", index}});
    const Sums sums = co_await gather(group, index);
    world_.log().debug("checksums_gathered", {{"group", group}, {"replicas", sums.size()}});
    if (const Result<void> judged = co_await judge(group, index, sums); !judged) {
        world_.log().debug("replica_not_replaced", {{"group", group}, {"why", judged.error()}});
    }
    co_return sums;
}

Task<Result<Sum>> Auditor::ask(NodeId node, GroupId group, std::uint64_t index) {
    if (node == world_.node()) {
        co_return parts_.partitions.upkeep.sum_at(group, index);
    }
    base::Encoder question;
    question.fixed(kVersion);
    question.varint(group.value);
    question.varint(index);
    const auto answer = co_await parts_.calls.ask(
        world::replica_address(client_.state(), group, node), peer::Service::kAudits,
        std::move(question).take(), kPeerCallTimeout);
    if (!answer && answer.error().code != Errc::kNotFound) {
        // Even if the question was never sent: the audit must not wait for a dead node.
        co_return fail(Errc::kUnknown, answer.error().detail);
    }
    if (CO_TRY(answer).empty()) {
        co_return fail(Errc::kRetry, "the checksum is not ready yet");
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
    const MonoTime begun = world_.mono_now();
    const MonoTime silent_due = begun + kSilentFor;
    MonoTime due = begun + kAuditTimeout;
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

Task<Result<void>> Auditor::judge(GroupId group, std::uint64_t index, const Sums& sums) {
    const directory::Branch* branch = client_.state().find(group);
    if (branch == nullptr || sums.size() < 2) {
        co_return Result<void>();
    }
    const ChecksumVerdict verdict = verdict_of(sums, voters_of(*branch));
    damaged_.erase(group);
    if (verdict.all_agree) {
        ++counts_.compared;
        co_return Result<void>();
    }
    CHECK(!verdict.is_decided || verdict.right.is_sound(), "a damaged replica outvotes no other");
    std::set<raft::ReplicaId> may_lead;
    std::vector<directory::ReplicaLost> differ;
    for (const auto& [id, replica] : branch->replicas) {
        const auto sum = sums.find(id);
        if (sum != sums.end() && (sum->second != verdict.right || !sum->second.is_sound())) {
            differ.push_back({.group = group, .replica = id, .node = replica.node});
        }
        if (parts_.probes.is_fit_to_lead(client_.state(), replica.node)) {
            may_lead.insert(id);
        }
    }
    const std::set<raft::ReplicaId> dispensable = dispensable_of(*branch, sums, may_lead);
    if (dispensable.empty() && !differ.empty()) {
        ++counts_.undecided;
        damaged_.emplace(group, Found{branch->change, index});
    }
    for (const directory::ReplicaLost& one : differ) {
        const bool is_replaced = dispensable.contains(one.replica);
        world_.log().error("replica_differs", {{"group", group},
                                               {"replica", one.replica},
                                               {"node", one.node},
                                               {"is_replaced", is_replaced}});
        if (is_replaced) {
            CO_TRY(co_await client_.submit_within(kPeerCallTimeout, one));
            ++counts_.replaced;
        }
    }
    co_return Result<void>();
}

// If another leader has compared the replicas since, it raises the alarm, or knows that there is
// none.
std::size_t Auditor::unmended() const {
    return static_cast<std::size_t>(std::ranges::count_if(damaged_, [this](const auto& at) {
        const directory::Branch* const branch = client_.state().find(at.first);
        partition::StoreMachine* const machine = parts_.partitions.replicas.store().find(at.first);
        const multiraft::GroupView* const here = parts_.host.find(at.first);
        const bool is_outdated = machine != nullptr && here != nullptr && !here->is_leader() &&
                                 machine->audited().index > at.second.index;
        return branch != nullptr && branch->change == at.second.change && !is_outdated;
    }));
}

// ---- The verdict

ChecksumVerdict verdict_of(const Sums& sums, std::size_t voters) {
    CHECK(!sums.empty());
    // Counts the sums equal to this one; 0 if it is certainly damaged.
    const auto agree_with = [&sums](const partition::Sum& one) {
        return one.is_sound()
                   ? std::ranges::count_if(sums, [&](const auto& at) { return at.second == one; })
                   : 0;
    };
    const auto most =
        std::ranges::max_element(sums, {}, [&](const auto& at) { return agree_with(at.second); });
    const auto agree = static_cast<std::size_t>(agree_with(most->second));
    return {
        .right = most->second, .all_agree = agree == sums.size(), .is_decided = 2 * agree > voters};
}

std::size_t voters_of(const directory::Branch& branch) {
    const auto voting =
        std::ranges::count_if(branch.replicas, [](const auto& at) { return at.second.votes(); });
    return std::max(directory::wanted_voters(branch), static_cast<std::size_t>(voting));
}

std::set<raft::ReplicaId> dispensable_of(directory::Branch branch, const Sums& sums,
                                         const std::set<raft::ReplicaId>& may_lead) {
    const ChecksumVerdict verdict = verdict_of(sums, voters_of(branch));
    const auto can_mend = [&](const auto& at) {
        return at.second.is_sound() && may_lead.contains(at.first);
    };
    if (!verdict.is_decided &&
        (directory::is_changing(branch) || std::ranges::none_of(sums, can_mend))) {
        return {};
    }
    // This copy of the branch shows what would be left. A voter without a sum may be dead.
    for (auto& [id, replica] : branch.replicas) {
        replica.lost = replica.lost || (replica.votes() && !sums.contains(id));
    }
    std::set<raft::ReplicaId> dispensable;
    for (auto& [id, replica] : branch.replicas) {
        const auto sum = sums.find(id);
        if (sum == sums.end() || replica.lost) {
            continue;
        }
        const bool is_wrong = verdict.is_decided ? sum->second != verdict.right
                                                 : !sum->second.is_sound() && dispensable.empty();
        replica.lost = is_wrong;
        if (is_wrong && directory::has_lost_majority(branch)) {
            replica.lost = false;
        } else if (is_wrong) {
            dispensable.insert(id);
        }
    }
    return dispensable;
}

bool is_settled(const Sums& sums, std::size_t voters) {
    if (sums.size() < 2) {
        return false;
    }
    const ChecksumVerdict verdict = verdict_of(sums, voters);
    return !verdict.all_agree && verdict.is_decided;
}

}  // namespace distkv::control
