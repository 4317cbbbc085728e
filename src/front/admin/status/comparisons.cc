#include "admin/status/comparisons.h"

#include "directory/pins.h"

namespace distkv::admin {

namespace {

// The limit for one reactor. A comparison mostly waits, but holds a snapshot in every region.
constexpr std::size_t kComparisonsAtOnce = 4;
constexpr std::uint64_t kQuestionsKept = 256;  // A forgotten question only begins anew.
constexpr int kComparisonTries = 3;  // A busy region may miss an inquiry, or the timestamp.

// Sets the verdict from the checksums. `missing` starts as all regions of the partition, and
// `copies` has the region of each replica or branch that should have a checksum.
void judge_sums(const directory::State& state, std::set<model::RegionId> missing,
                const auto& copies, const auto& sums, ComparedPartition& partition) {
    const auto names = [&state](const std::set<model::RegionId>& some) {
        return directory::list_of(state, {some.begin(), some.end()});
    };
    partition.verdict = Likeness::kNotCompared;
    if (!sums) {
        partition.detail = sums.error().detail;
        return;
    }
    std::ranges::for_each(copies, [&missing](const auto& at) { missing.erase(at.second); });
    std::set<model::RegionId> same;
    std::set<model::RegionId> other;
    for (auto first = sums->end(); const auto& [id, region] : copies) {
        const auto sum = sums->find(id);
        first = first == sums->end() ? sum : first;
        (sum == sums->end() ? missing : sum->second == first->second ? same : other).insert(region);
    }
    if (!other.empty()) {
        partition.verdict = Likeness::kDiffer;
        partition.detail = names(same) + " versus " + names(other);
    } else if (!missing.empty() || same.empty()) {
        partition.detail = names(missing) + ": a copy is paused, silent or not yet made";
    } else {
        partition.verdict = Likeness::kEqual;
        partition.detail = names(same);
    }
}

}  // namespace

Task<void> Comparer::compare(ComparedPartition& partition) {
    const directory::State& state = parts_.copy.state();
    const GroupId home = partition.home;
    const directory::Branch* const branch = state.find(home);
    if (branch == nullptr) {
        partition = {};
        co_return;
    }
    const directory::Keyspace& keyspace = *state.find(branch->keyspace);
    std::set<model::RegionId> regions(keyspace.places().begin(), keyspace.places().end());
    std::map<raft::ReplicaId, model::RegionId> replicas;
    std::vector<NodeId> nodes;
    for (const auto& [id, replica] : branch->replicas) {
        if (replica.is_wanted() && state.find(replica.node) != nullptr) {
            regions.insert(replicas[id] = state.find(replica.node)->region);
            nodes.push_back(replica.node);
        }
    }
    std::map<GroupId, model::RegionId> branches{{home, branch->region}};
    for (const GroupId other : state.others_of(home)) {
        branches[other] = state.find(other)->region;
    }
    if (regions.size() == 1) {
        partition.verdict = Likeness::kOneRegion;
        partition.detail = directory::list_of(state, {*regions.begin()});
    } else if (keyspace.regions.empty()) {  // One group spans all regions.
        // A replica keeps one checksum, so a periodic comparison that begins meanwhile replaces it.
        const auto is_up = [this](NodeId node) { return parts_.probes.is_up(node); };
        const auto is_short = [&](const auto& sums) { return sums && sums->size() < nodes.size(); };
        auto sums = co_await parts_.auditor.compare(home);
        for (int i = 1; is_short(sums) && i < kComparisonTries && std::ranges::all_of(nodes, is_up);
             ++i) {
            sums = co_await parts_.auditor.compare(home);
        }
        judge_sums(state, regions, replicas, sums, partition);
    } else {
        const auto is_heard = [this](const auto& at) {
            return parts_.probes.leader_of(at.first) != NodeId{};
        };
        auto sums = co_await parts_.replicator.anti_entropy().compare(home);
        for (int i = 1; !sums && i < kComparisonTries && std::ranges::all_of(branches, is_heard);
             ++i) {
            sums = co_await parts_.replicator.anti_entropy().compare(home);
        }
        judge_sums(state, regions, branches, sums, partition);
    }
    if (partition.verdict == Likeness::kDiffer) {
        partition.detail += fmt::format("; see the log of node {}", parts_.world.node());
    }
}

// A node reports its results even if it no longer leads the partition, because a leader that has
// found its own replica damaged is replaced.
std::vector<ComparedPartition> Comparer::own_comparisons(const AskToCompare& asked) {
    const directory::State& state = parts_.copy.state();
    std::erase_if(compared_, [&state](const auto& at) {
        return at.second.verdict != Likeness::kComparing && state.find(at.first) == nullptr;
    });
    std::vector<ComparedPartition> all;
    // A comparison answers only the questions that arrived here before it began. The questions are
    // numbered for that, because their times come from another node's clock, which may be wrong.
    if (!questions_.contains(asked.since_us)) {
        questions_[asked.since_us] = ++questions_heard_;
        std::erase_if(questions_, [this](const auto& at) {
            return at.second + kQuestionsKept <= questions_heard_;
        });
    }
    for (const KeyspaceId keyspace : asked.keyspaces) {
        for (const GroupId home : state.branches_in(keyspace)) {
            const ComparedPartition wanted{home, state.policy_version_of(*state.find(home)),
                                           questions_heard_, Likeness::kComparing, ""};
            const ComparedPartition last =
                compared_.contains(home) ? compared_.at(home) : ComparedPartition();
            const multiraft::GroupView* const here = parts_.host.find(home);
            if (last.version == wanted.version && last.questions >= questions_.at(asked.since_us)) {
                all.push_back(last);
            } else if (here != nullptr && here->is_leader()) {
                all.push_back(wanted);
                if (comparing_.size() < kComparisonsAtOnce && last.verdict != wanted.verdict) {
                    comparing_.spawn("compare", compare(compared_[home] = wanted));
                }
            }
        }
    }
    return all;
}

Task<Comparisons> Comparer::node_comparisons(AskToCompare asked) {
    const auto work = [asked](Comparer& there) { return there.own_comparisons(asked); };
    return reactors_.ask_all(work, std::chrono::seconds(2));
}

}  // namespace distkv::admin
