#include "admin/status/own_facts.h"

#include "admin/status/held_keys.h"
#include "base/overloaded.h"
#include "control/reconcile/healing.h"
#include "directory/branch.h"
#include "directory/next_change.h"
#include "directory/voters.h"
#include "partition/state/entry.h"

namespace distkv::admin {

namespace {

// One report reads at most this much of the log to count writes. Clients wait while it is decoded.
constexpr std::size_t kCountedBytesMax = std::size_t{2} << 20;

// Returns whether the outcome is a step of a transaction, which counts for no write. The requests
// of a transaction are counted once, by their answers in the entry with its decision.
bool is_only_a_step(const partition::Outcome& outcome) {
    if (outcome.steps.empty()) {  // A confirmation has no request.
        return outcome.request.sequence == 0 && outcome.set.keys.empty();
    }
    const auto* const decision = std::get_if<partition::Decision>(&outcome.steps.front().what);
    return !outcome.commits() || decision == nullptr || decision->attempt == outcome.request;
}

// Each operation of a request counts as a write unless it only looked at a key. Returns nullopt if
// the entry does not tell their number.
std::optional<std::uint64_t> writes_in(const partition::Changes& changes) {
    std::uint64_t writes = 0;
    for (const partition::Outcome& outcome : changes.outcomes) {
        if (outcome.answer.empty() && !is_only_a_step(outcome)) {
            return std::nullopt;
        }
        const auto reply = partition::decode_answer(outcome.answer).value_or(model::Reply());
        for (const model::OpReply& each : reply.answers) {
            writes += std::holds_alternative<model::KeyInfo>(each.answer) ? 0 : 1;
        }
    }
    return writes;
}

std::optional<std::uint64_t> writes_in(ByteView bytes, model::SpaceId space) {
    using namespace partition;
    using Count = std::optional<std::uint64_t>;
    const base::Overloaded by_kind{
        [](const partition::Changes& changes) { return writes_in(changes); },
        [](const Clear&) { return Count(1); },
        [](const base::OneOf<Configure, Audit, Followed, Copied, Joined, Closed, TakenBack, Merged,
                             Recounted> auto&) { return Count(0); }};
    const auto entry = decode_entry(bytes, space);
    return entry ? std::visit(by_kind, entry->what) : std::nullopt;
}

std::optional<std::uint64_t> writes_in(const raft::Entry& raw, model::SpaceId space) {
    const auto bundled =
        partition::unbundle(raw.kind == raft::EntryKind::kNormal ? raw.body.view() : "");
    if (!bundled) {
        return std::nullopt;
    }
    std::uint64_t sum = 0;
    for (const ByteView bytes : *bundled) {
        const auto writes = writes_in(bytes, space);
        if (!writes) {
            return std::nullopt;
        }
        sum += *writes;
    }
    return sum;
}

// Counts the writes in the part of a home's log that another region lacks.
Task<std::optional<std::uint64_t>> writes_behind(const WatchParts& parts, GroupId home,
                                                 partition::Progress progress,
                                                 std::size_t& bytes_left) {
    std::uint64_t writes = 0;
    for (std::uint64_t after = *progress.taken; after < progress.committed;) {
        if (bytes_left == 0) {
            co_return std::nullopt;
        }
        const auto entries = co_await parts.host.committed(home, after, bytes_left);
        const partition::StoreMachine* const machine = parts.store.find(home);
        if (!entries || entries->empty() || machine == nullptr) {
            co_return std::nullopt;
        }
        for (const raft::Entry& entry : *entries) {
            bytes_left -= std::min(bytes_left, entry.body.size());
            const auto more = writes_in(entry, machine->now().state.space());
            if (!more) {
                co_return std::nullopt;
            }
            writes += *more;
        }
        after = entries->back().index;
    }
    co_return writes;
}

// Returns the follower that lags least, among those that are up; nullopt if the home is not led
// here.
std::optional<GroupId> foremost(const WatchParts& parts, GroupId home) {
    std::optional<GroupId> best;
    Duration least = Duration::max();
    for (const GroupId follower : parts.copy.state().followers_of(home)) {
        const auto one = parts.replicator.progress_of(follower);
        if (one && one->taken && one->caught_up && !own_safety(parts).is_silent(follower) &&
            one->lag < least) {
            best = follower;
            least = one->lag;
        }
    }
    return best;
}

// Whether the replica's log has the settings, the home and the pause that the directory names.
bool has_settings(const directory::State& directory, const directory::Branch& branch,
                  const partition::GroupState& state) {
    return state.policy_version >= directory.policy_version_of(branch) &&
           state.epoch >= branch.epoch &&
           state.is_paused == (branch.rules().has_peers && directory.is_paused(branch));
}

bool leads_ready(const WatchParts& parts, GroupId group, const AskReadiness& asked) {
    const directory::State& directory = parts.copy.state();
    const directory::Branch& branch = *directory.find(group);
    const directory::Keyspace& keyspace = *directory.find(branch.keyspace);
    const partition::Record& record = parts.store.find(group)->now();
    if (directory.is_paused(branch)) {
        return true;  // A paused region is meant to go stale, or to serve no clients.
    }
    if (branch.is_sole_home()) {
        const directory::Member* const here = directory.find(parts.world.node());
        return record.state.is_home() && !record.state.sealed && here != nullptr &&
               (!keyspace.is_global() || here->region == keyspace.span().front());
    }
    if (!record.has_copy() || (branch.rules().has_peers && record.state.sealed)) {
        return false;
    }
    if (keyspace.regions.size() == 1) {
        return true;  // It is active, and has no peer that it could lag behind.
    }
    const auto age = parts.partitions.replicas.age_of(group);
    if (!age || (asked.age_ms_max &&
                 std::cmp_greater(*age / std::chrono::milliseconds(1), *asked.age_ms_max))) {
        return false;
    }
    // A bound by versions holds only once the home has promised it to this branch.
    return keyspace.versions_behind == 0 ||
           parts.partitions.replicas.last_led(group)->following.versions_behind(
               parts.world.mono_now()) <= keyspace.versions_behind;
}

}  // namespace

std::uint64_t whole_micros(Duration span) {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(0, span / 1us));
}

std::set<KeyspaceId> exposed_keyspaces(const directory::State& state, const RegionReport& report) {
    std::set<KeyspaceId> keyspaces;
    for (const auto& [home, closed] : report.closed) {
        if (const directory::Branch* const branch = state.find(home)) {
            keyspaces.insert(branch->keyspace);
        }
    }
    return keyspaces;
}

Safety own_safety(const WatchParts& parts) {
    const multiraft::GroupView* const voters = parts.host.find(directory::kDirectoryGroup);
    const auto is_up = [&parts](NodeId node) { return parts.probes.is_up(node); };
    return {
        parts.copy.state(),
        [&parts, is_up](GroupId group) {
            // While a group changes its members, silence_of() reports it as soon as any one of its
            // nodes is silent. So such a group counts as silent only without a live majority.
            const directory::Branch& branch = *parts.copy.state().find(group);
            return parts.failovers.silence_of(branch) >= control::kFailoverSilence &&
                   (!directory::is_changing(branch) ||
                    !control::has_live_majority({is_up, {}}, branch));
        },
        [&parts](GroupId group) { return parts.probes.can_write(*parts.copy.state().find(group)); },
        voters == nullptr ||
            is_directory_majority(parts.copy.state(), voters->core.membership(), is_up),
        is_up,
        [&parts](GroupId group) {
            return parts.probes.runs_ahead(*parts.copy.state().find(group));
        },
        [&parts](NodeId node) { return parts.probes.conditions_of(node); }};
}

RegionReport own_report(const WatchParts& parts) {
    const directory::State& directory = parts.copy.state();
    RegionReport report;
    for (const auto& [node, member] : directory.contents().members) {
        const auto measured = parts.host.measured_round_trip(world::control_address(node));
        if (measured && parts.probes.is_up(node)) {
            report.round_trips_us[node] = whole_micros(*measured);
        }
    }
    for (const GroupId group : parts.host.groups()) {
        const directory::Branch* const branch = directory.find(group);
        const partition::StoreMachine* const machine = parts.store.find(group);
        if (branch == nullptr || machine == nullptr || !parts.host.find(group)->is_leader()) {
            continue;
        }
        for (const GroupId peer : directory.peers_of(group)) {
            if (const auto behind = parts.replicator.exchange().behind(group, peer)) {
                report.behind[peer] = *behind;
            }
        }
        if (const auto* const led = parts.partitions.replicas.last_led(group);
            led != nullptr && machine->now().state.rules().has_peers) {
            model::RegionStamps has = led->active.news.closed();
            for (const model::Origin& peer : machine->now().state.peers) {
                has.raise(peer.region, machine->now().seen.of(peer));
            }
            report.active[group] = {led->active.held_bytes, led->active.crowded_keys,
                                    parts.partitions.merger.is_drained(group), std::move(has)};
            report.active[group].is_outdated =
                machine->now().peering.is_outdated &&
                directory.cluster().feature_level >= model::kFeatureLevel2;
        }
        if (!branch->is_sole_home()) {
            const auto age = parts.partitions.replicas.age_of(group);
            report.branches[group] = {
                .is_whole = machine->now().has_copy(),
                .age_us = age ? std::optional(whole_micros(*age)) : std::nullopt};
        }
        if (const auto best = foremost(parts, group);
            best && own_safety(parts).standbys_of(group).empty()) {
            report.closed[group] = parts.replicator.progress_of(*best).value().closed.word;
        }
        for (const GroupId follower : directory.followers_of(group)) {
            const auto progress = parts.replicator.progress_of(follower);
            if (progress && progress->taken && parts.probes.leader_of(follower) != NodeId{}) {
                report.behind[follower] =
                    progress->committed - std::min(*progress->taken, progress->committed);
            }
        }
    }
    return report;
}

Task<Result<RegionReport>> own_exposed(const WatchParts& parts, RegionReports reports) {
    RegionReport report = own_report(parts);
    std::size_t bytes_left = kCountedBytesMax;
    for (const KeyspaceId id : exposed_keyspaces(parts.copy.state(), report)) {
        const Hlc cut = own_safety(parts).cut_of(id, reports);
        for (const GroupId home : parts.copy.state().branches_in(id)) {
            const auto best = report.closed.contains(home) ? foremost(parts, home) : std::nullopt;
            if (const auto kept = best ? parts.replicator.progress_of(*best, cut) : std::nullopt) {
                const auto writes = co_await writes_behind(parts, home, *kept, bytes_left);
                report.exposed[home] = {.lag_us = whole_micros(kept->lag), .writes = writes};
            }
        }
    }
    co_return report;
}

Readiness own_readiness(const WatchParts& parts, const AskReadiness& asked) {
    const directory::State& directory = parts.copy.state();
    Readiness own;
    for (const GroupId group : parts.host.groups()) {
        const directory::Branch* const branch = directory.find(group);
        const partition::StoreMachine* const machine = parts.store.find(group);
        if (branch == nullptr || machine == nullptr) {
            continue;
        }
        if (!has_settings(directory, *branch, machine->now().state)) {
            own.outdated.push_back(group);
        } else if (parts.host.find(group)->is_leader() && leads_ready(parts, group, asked)) {
            own.ready.push_back(group);
        }
    }
    return own;
}

TransactionList own_transactions(const WatchParts& parts, const ListTransactions& asked,
                                 NodeId asker) {
    TransactionList list = transactions_at(parts.partitions.replicas, parts.copy.state(), asked);
    for (TransactionInfo& one : list.transactions) {
        for (TransactionPart& part : one.partitions) {
            const KeyspaceId keyspace = parts.store.find(part.partition)->now().state.keyspace;
            part.keys.resize(parts.border.admits(asker, keyspace) ? part.keys.size() : 0);
        }
    }
    return list;
}

HotList own_heat(const WatchParts& parts, NodeId asker) {
    using coordinator::Heat;
    const directory::State& state = parts.copy.state();
    const auto add = [&](std::vector<HotSpot>& spots, Heat::Partition partition, Heat::Uses uses) {
        const auto home = state.branch_of(partition.first, partition.second);
        if (home) {
            spots.push_back({.keyspace = state.find(partition.first)->name,
                             .first_slot = partition.second.value,
                             .last_slot = state.find(*home)->slots.until.value - 1,
                             .leader = parts.probes.leader_of(*home),
                             .reads_per_s = uses.reads,
                             .writes_per_s = uses.writes,
                             .via = {parts.world.node()}});
        }
        return home.has_value();
    };
    const Heat::Table rates = parts.heat.rates(parts.world.mono_now());
    HotList list;
    for (const auto& [partition, uses] : rates.partitions) {
        add(list.partitions, partition, uses);
    }
    for (const auto& [name, uses] : rates.keys) {
        if (parts.border.admits(asker, name.first.first) && add(list.keys, name.first, uses)) {
            show_bytes(name.second, list.keys.back().key, list.keys.back().key_base64);
        }
    }
    return list;
}

std::vector<ParkedSaga> own_parked(const WatchParts& parts, NodeId asker) {
    constexpr std::size_t kListedMax = 100;
    std::vector<ParkedSaga> all;
    for (const auto& [name, why] : parts.sagas.parked) {
        const directory::Keyspace* const keyspace = parts.copy.state().find(name.first);
        if (keyspace != nullptr && all.size() < kListedMax) {
            all.push_back({keyspace->name, std::string(why)});
            if (parts.border.admits(asker, name.first)) {
                show_bytes(name.second, all.back().id, all.back().id_base64);
            }
        }
    }
    return all;
}

std::vector<RoundTrip> own_links(const WatchParts& parts) {
    const directory::State& state = parts.copy.state();
    const directory::Member* const here = state.find(parts.world.node());
    std::vector<RoundTrip> links;
    for (const auto& [node, member] : state.contents().members) {
        if (const auto measured = parts.probes.round_trips_to(node); measured && here != nullptr) {
            links.push_back({.from = state.cluster().regions.at(here->region).name,
                             .to = state.cluster().regions.at(member.region).name,
                             .p50_ms = static_cast<double>(whole_micros(measured->p50)) / 1000,
                             .p99_ms = static_cast<double>(whole_micros(measured->p99)) / 1000});
        }
    }
    return links;
}

Task<Result<std::uint64_t>> own_journal_bytes(const WatchParts& parts, KeyspaceId id) {
    std::vector<storage::Range> ranges;
    for (const auto& [group, machine] : parts.store.machines()) {
        if (const partition::GroupState& state = machine->now().state; state.keyspace == id) {
            ranges.push_back(storage::journal_rows(machine->rows_id(state)));
        }
    }
    std::uint64_t bytes = 0;
    for (const storage::Range& range : ranges) {
        bytes += (co_await parts.store.engine().disk_bytes(range)).value_or(0);
    }
    co_return bytes;
}

}  // namespace distkv::admin
