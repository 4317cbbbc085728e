#include "replication/anti_entropy.h"

#include "directory/pins.h"
#include "partition/write/ticks.h"

namespace distkv::replication {

namespace {

constexpr Duration kComparedStampAhead = 1500ms;  // All branches hear of it before then.
constexpr Duration kInquiryTimeout = 5s;
constexpr Duration kCompareAgainAfter = 15s;  // While regions differ.
constexpr Duration kRoundForgottenAfter = kRoundKeptFor + 1500ms;
constexpr std::size_t kUnequalKeysOfRound = 64;

std::uint64_t sum_named(const NamedSums& sums, const SumName& name) {
    return sums.contains(name) ? sums.at(name) : 0;
}

}  // namespace

struct AntiEntropy::Round {
    partition::GroupState state;
    std::vector<GroupId> branches;  // The one that is led here comes first.
    Inquiry inquiry;
    std::vector<NamedSums> sums = {};  // The last answer of each branch.
};

// Returns none unless there is something to compare, and this node is the one to do it.
std::vector<GroupId> AntiEntropy::branches_of(GroupId first) const {
    const directory::State& directory = parts_.directory();
    const directory::Branch* const branch = directory.find(first);
    if (branch == nullptr || !branch->is_home() || !parts_.partitions.replicas.lead_now(first)) {
        return {};
    }
    std::vector<GroupId> all = directory.peers_of(first);
    std::ranges::copy_if(directory.followers_of(first), std::back_inserter(all),
                         [&](GroupId one) { return !directory.is_paused(*directory.find(one)); });
    all.insert(all.begin(), all.empty() ? 0 : 1, first);
    return all;
}

// An operator's comparison can raise the alarm at any time. So this never sleeps until the next
// turn, which may be an hour away: status would say for so long that repaired regions differ.
Task<void> AntiEntropy::run(Duration every) {
    const auto is_not_ours = [this](GroupId group) { return branches_of(group).empty(); };
    Duration until_turn = std::min<Duration>(every, 20min);  // A start is busy.
    for (GroupId last;;) {
        const Duration pause = std::min(until_turn, kCompareAgainAfter);
        co_await parts_.world.sleep_for(pause);
        until_turn -= pause;
        std::erase_if(differing_, is_not_ours);
        std::set<GroupId> due = differing_;
        if (until_turn == 0s) {
            std::vector<GroupId> ours = parts_.host.groups();
            std::erase_if(ours, is_not_ours);
            if (const auto next = std::ranges::upper_bound(ours, last); !ours.empty()) {
                due.insert(last = next == ours.end() ? ours.front() : *next);
            }
            until_turn = every / std::max<std::int64_t>(1, std::ssize(ours));
        }
        for (const GroupId group : due) {
            // An operator's comparison waits for the same moment, and must not lose each time.
            if (const auto busy = busy_until_.find(group);
                busy != busy_until_.end() && busy->second > parts_.world.mono_now()) {
                co_await parts_.world.sleep_for(kRoundForgottenAfter);
            }
            if (const Result<BranchSums> done = co_await compare(group); !done) {
                parts_.world.log().debug("regions_not_compared",
                                         {{"group", group}, {"why", done.error()}});
            }
        }
    }
}

std::unexpected<Error> AntiEntropy::failure_at(GroupId group, const std::string& why) const {
    const directory::Branch* const branch = parts_.directory().find(group);
    const model::RegionId region = branch == nullptr ? model::RegionId() : branch->region;
    return fail(Errc::kRetry, directory::list_of(parts_.directory(), {region}) + ": " + why);
}

Task<Result<Bytes>> AntiEntropy::ask(GroupId group, Inquiry inquiry) {
    inquiry.group = group;
    const NodeId node = parts_.leader_of(group);
    if (node == NodeId{}) {
        co_return fail(Errc::kRetry, "the region is silent");
    }
    const world::Address at = world::replica_address(parts_.directory(), group, node);
    if (at == parts_.world.address()) {
        co_return co_await sums_.serve(std::move(inquiry));
    }
    co_return co_await parts_.calls.ask(at, peer::Service::kComparisons, encode(inquiry),
                                        kInquiryTimeout, {&group, 1});
}

// Asks all branches until all have their sums. That also makes the fast ones keep their snapshots.
Task<Result<std::set<SumName>>> AntiEntropy::find_unequal(Round& round) {
    for (;; co_await parts_.world.sleep_for(1s)) {
        round.sums.clear();
        for (const GroupId group : round.branches) {
            const Result<Bytes> answer = co_await ask(group, round.inquiry);
            if (!answer) {
                co_return failure_at(group, answer.error().detail);
            }
            if (!answer->empty()) {
                round.sums.push_back(CO_TRY(decode_named_sums(*answer)));
            }
        }
        if (round.sums.size() == round.branches.size()) {
            break;
        }
    }
    std::set<SumName> unequal;
    for (const NamedSums& other : std::span(round.sums).subspan(1)) {
        std::vector<NamedSums::value_type> odd;
        std::ranges::set_symmetric_difference(round.sums.front(), other, std::back_inserter(odd));
        for (const auto& [name, sum] : odd) {
            unequal.insert(name);
        }
    }
    co_return unequal;
}

Task<Result<AntiEntropy::BranchSums>> AntiEntropy::compare(GroupId first) {
    const auto is_over = [this](const auto& at) { return at.second <= parts_.world.mono_now(); };
    for (;; co_await parts_.world.sleep_for(100ms)) {
        std::erase_if(busy_until_, is_over);
        if (busy_until_.try_emplace(first, MonoTime::max()).second) {
            break;
        }
    }
    Result<BranchSums> sums = co_await compare_now(first);
    busy_until_[first] = parts_.world.mono_now() + kRoundForgottenAfter;
    co_return sums;
}

Task<Result<AntiEntropy::BranchSums>> AntiEntropy::compare_now(GroupId first) {
    partition::LocalReplicas& replicas = parts_.partitions.replicas;
    const Hlc now = std::max(CO_TRY(replicas.lead_now(first))->writes.newest(),
                             Hlc::at(replicas.clock().stamping_wall()));
    Round round{.state = parts_.store.find(first)->now().state, .branches = branches_of(first)};
    if (round.branches.empty()) {
        co_return fail(Errc::kRetry, "the other regions are paused, or have no copy yet");
    }
    if (const auto silent = std::ranges::find(round.branches, NodeId{}, parts_.leader_of);
        silent != round.branches.end()) {
        co_return failure_at(*silent, "the region is silent");
    }
    round.inquiry = {.epoch = round.state.epoch,
                     .policy_version = round.state.policy_version,
                     .at = partition::end_of_tick(
                         now.ahead_by(kComparedStampAhead + 100ms * std::ssize(round.branches)))};
    const std::set<SumName> slots = CO_TRY(co_await find_unequal(round));
    ++(slots.empty() ? counts_.equal : counts_.unequal);
    BranchSums sums;
    for (std::size_t i = MUTANT(replication_omits_its_own_sum) ? 1 : 0; i < round.branches.size();
         ++i) {
        sums[round.branches[i]] = std::move(round.sums[i]);
    }
    if (const Result<void> done = co_await repair_slots(round, slots); !done) {
        parts_.world.log().warn("regions_not_repaired", {{"group", first}, {"why", done.error()}});
    }
    co_return sums;
}

Task<Result<void>> AntiEntropy::repair_slots(Round& round, const std::set<SumName>& slots) {
    const GroupId first = round.branches.front();
    differing_.erase(first);
    round.inquiry.kind = Inquiry::Kind::kKeys;
    for (std::size_t keys = 0; const auto& [slot, none] : slots) {
        differing_.insert(first);
        round.inquiry.slot = slot;
        const std::set<SumName> names = CO_TRY(co_await find_unequal(round));
        for (const SumName& name : names) {
            const Result<void> repaired = co_await repair(round, name);
            const directory::Keyspace* const keyspace =
                parts_.directory().find(round.state.keyspace);
            const bool may_name = keyspace != nullptr && !keyspace->pin.is_set();
            parts_.world.log().error("regions_differ",
                                     {{"group", first},
                                      {"key", may_name ? name.second.substr(0, 256) : "(pinned)"},
                                      {"then", !repaired ? repaired.error().detail
                                               : round.state.rules().merges ? "logged as a conflict"
                                                                            : "written anew"}});
            if (++keys == kUnequalKeysOfRound) {
                co_return Result<void>();
            }
        }
    }
    co_return Result<void>();
}

Task<Result<void>> AntiEntropy::repair(const Round& round, SumName name) {
    Inquiry asked = round.inquiry;
    asked.kind = round.state.rules().merges ? Inquiry::Kind::kLog : Inquiry::Kind::kDump;
    asked.key = name.second;
    if (round.state.rules().merges) {
        for (const GroupId group : round.branches) {
            static_cast<void>(CO_TRY(co_await ask(group, asked)));
        }
        co_return Result<void>();
    }
    const auto sum_of = [&name](const NamedSums& sums) { return sum_named(sums, name); };
    const auto right = std::ranges::find_if(round.sums, [&](const NamedSums& one) {
        return 2 * std::ranges::count(round.sums, sum_of(one), sum_of) > std::ssize(round.sums);
    });
    if (right == round.sums.end()) {
        co_return fail(Errc::kInvalid, "no majority of regions agrees");
    }
    const Bytes answer = CO_TRY(co_await ask(round.branches[right - round.sums.begin()], asked));
    model::Reply read = CO_TRY(model::decode_reply(answer));
    read.answers.resize(2);
    const auto* const info = std::get_if<model::KeyInfo>(&read.answers[0].answer);
    const auto* const bulk = std::get_if<model::MaybeBytes>(&read.answers[1].answer);
    if (info == nullptr || info->type == 0 || bulk == nullptr || !*bulk) {
        co_return fail(Errc::kInvalid, "the majority has no value to write");
    }
    const Bytes dumped = (*bulk)->substr((*bulk)->find('\n') + 1);
    const model::Call restore{
        .words = {"restore", asked.key, std::to_string(info->expires_ms.value_or(0)),
                  dumped.substr(0, dumped.size() - 2), "REPLACE", "ABSTTL"},
        .writes = true};
    const model::Request request{
        .context = {.keyspace = round.state.keyspace, .write_level = model::WriteLevel::kQuorum},
        .policy_version = asked.policy_version,
        .watched = {{.key = asked.key, .version = read.answers[0].version}},
        .ops = {{asked.key, restore}}};
    const model::Reply reply =
        CO_TRY(co_await parts_.partitions.writes.submit(round.branches[0], request));
    if (reply.watched_changed || std::holds_alternative<Error>(reply.answers.front().answer)) {
        co_return fail(Errc::kRetry, "the home has another version, or refuses the value");
    }
    ++counts_.repaired;
    co_return Result<void>();
}

}  // namespace distkv::replication
