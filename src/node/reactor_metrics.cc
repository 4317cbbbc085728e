// The metrics that each reactor has. Those of the node are their sums, or their peaks.
#include <limits>

#include "admin/status/held_keys.h"
#include "directory/contents.h"
#include "node/clients/saga_resumer.h"
#include "node/node_metrics.h"
#include "orphans/list.h"
#include "storage/version_key.h"

namespace distkv::node {

using metrics::Kind;
using metrics::MetricsText;

namespace {

void write_levels(const Running& node, MetricsText& text) {
    const partition::Reads::Counts& reads = node.partitions.reads.counts();
    const coordinator::CoordinatorCounts& asked = node.coordinator.counts();
    text.one("distkv_follower_reads_total", Kind::kCounter,
             "Reads that a replica here answered without being its Raft group's leader.",
             reads.by_followers);
    text.one("distkv_freshness_polls_total", Kind::kCounter,
             "Calls that asked leaders how recent the replicas here are.",
             node.coordinator.polls().sent());
    text.one("distkv_snapshot_reads_total", Kind::kCounter,
             "Reads of a partition here at the level prefix or causal.", reads.snapshots);
    text.one("distkv_journal_changes_read_total", Kind::kCounter,
             "Changes that feeds (change data capture) have read from the journals here.",
             reads.journal_changes);
    text.one("distkv_snapshot_second_rounds_total", Kind::kCounter,
             "Snapshots of several partitions that had to read one again.", asked.second_rounds);
    text.one("distkv_reads_downgraded_total", Kind::kCounter,
             "Reads of a partition that fell back to the eventual level.", asked.downgrades);
    text.one("distkv_reads_spread_total", Kind::kCounter,
             "Reads of hot partitions that this node spread over their replicas.", asked.spread);
    text.one("distkv_writes_throttled_total", Kind::kCounter,
             "Writes whose answers waited because of versions_behind.",
             node.partitions.standbys.throttled());
    text.one("distkv_scratch_bytes", Kind::kGauge, "Memory of the keys at the level none.",
             node.served.scratch().bytes());
    text.one("distkv_scratch_evicted_total", Kind::kCounter,
             "Keys at the level none that were dropped to make room.",
             node.served.scratch().evicted());
}

void write_groups(const Running& node, MetricsText& text) {
    const multiraft::HostCounts& host = node.host.counts();
    std::uint64_t led = 0;
    for (const GroupId group : node.host.groups()) {
        led += node.host.find(group)->is_leader() ? 1 : 0;
    }
    text.one("distkv_replicas", Kind::kGauge, "Replicas of Raft groups on this node.",
             node.host.groups().size());
    text.one("distkv_replicas_leading", Kind::kGauge, "Of these, how many lead.", led);
    text.one("distkv_replicas_asleep", Kind::kGauge, "Of these, how many are idle.",
             node.host.sleeping());
    text.one("distkv_replicas_lost", Kind::kGauge,
             "Replicas that may have forgotten promises, and wait to be replaced.",
             node.host.lost().size());
    text.one("distkv_entries_applied_total", Kind::kCounter, "Entries of Raft logs.",
             host.entries_applied);
    text.one("distkv_group_messages_total", Kind::kCounter,
             "Messages of Raft groups, sent to other nodes.", host.messages_sent);
    text.one("distkv_group_frames_total", Kind::kCounter,
             "Frames that carried messages of Raft groups.", host.frames_sent);
    text.one("distkv_snapshots_sent_total", Kind::kCounter, "Snapshots sent to other replicas.",
             host.snapshots_sent);
    text.one("distkv_snapshots_installed_total", Kind::kCounter,
             "Snapshots received from other replicas.", host.snapshots_installed);
    text.one("distkv_elections_won_total", Kind::kCounter,
             "Times that a replica on this node became the leader of its Raft group.",
             host.elections_won);
    text.one("distkv_elections_seconds_total", Kind::kCounter,
             "How long these groups had no leader before, together.", host.elections_took);
    text.one("distkv_leaderships_lost_total", Kind::kCounter,
             "Times that a replica on this node lost the leadership of its Raft group.",
             host.leaderships_lost);
    text.one("distkv_audits_equal_total", Kind::kCounter,
             "Comparisons of a partition's replicas that found them equal.",
             node.auditor.counts().compared);
    text.one("distkv_audits_replaced_total", Kind::kCounter,
             "Replicas that differed from the others, and were replaced.",
             node.auditor.counts().replaced);
    text.one("distkv_audits_undecided_total", Kind::kCounter,
             "Comparisons that found a damaged replica, but could not replace it.",
             node.auditor.counts().undecided);
    text.one("distkv_damaged_partitions", Kind::kGauge,
             "Partitions in which this node has found a damaged replica that it could not replace.",
             node.auditor.unmended());
}

void write_log(const Running& node, MetricsText& text) {
    const wal::LogCounts& log = node.host.log().counts();
    text.one("distkv_log_syncs_total", Kind::kCounter, "Times that the log waited for the disk.",
             log.syncs);
    text.one("distkv_log_bytes_total", Kind::kCounter, "Bytes written to the log.", log.bytes);
    text.one("distkv_log_refused_total", Kind::kCounter, "Writes refused for lack of disk space.",
             log.refused);
}

void write_store(const Running& node, MetricsText& text) {
    const storage::EngineStats engine = node.store.engine().stats();
    const storage::PoolCounts& pool = node.store.pool().counts();
    text.one("distkv_store_disk_bytes", Kind::kGauge, "Disk space used by the store.",
             engine.disk_bytes);
    text.one("distkv_disk_free_bytes", Kind::kPeak, "Free disk space.", node.room.free_bytes());
    text.one("distkv_disk_short", Kind::kPeak, "1 while writes stop for lack of disk space.",
             node.room.is_short() ? 1 : 0);
    text.one("distkv_disk_hangs", Kind::kPeak, "1 while the disk finishes no write.",
             node.probes.reports(node.world.node(), control::Condition::kDiskHangs) ? 1 : 0);
    text.one("distkv_store_memory_bytes", Kind::kGauge, "Written and not yet on the disk.",
             engine.memory_bytes);
    text.one("distkv_store_cache_bytes", Kind::kGauge, "Blocks of the store in memory.",
             engine.cache_bytes);
    text.one("distkv_keys_cached", Kind::kGauge, "Keys whose latest value is in memory.",
             pool.parts);
    text.one("distkv_keys_cached_bytes", Kind::kGauge, "Memory used by these keys.", pool.bytes);
    text.family("distkv_key_lookups_total", Kind::kCounter, "Where keys were found.");
    text.sample({{"in", "memory"}}, pool.hits);
    text.sample({{"in", "store"}}, pool.misses);
}

void write_keyspaces(const Running& node, MetricsText& text) {
    std::map<KeyspaceId, std::int64_t> keys;
    for (const auto& [group, machine] : node.store.machines()) {
        const multiraft::GroupView* const here = node.host.find(group);
        const directory::Branch* const branch = node.directory.state().find(group);
        if (here != nullptr && here->is_leader() && (branch == nullptr || !branch->is_twin())) {
            keys[machine->now().state.keyspace] += machine->now().counts.shown();
        }
    }
    text.family("distkv_keys", Kind::kGauge, "Keys of the partitions that this node leads.");
    for (const auto& [id, count] : keys) {
        if (const directory::Keyspace* keyspace = node.directory.state().find(id)) {
            text.sample({{"keyspace", keyspace->name}}, count);
        }
    }
}

void write_views(const Running& node, MetricsText& text) {
    text.family("distkv_view_lag_seconds", Kind::kPeak,
                "How far the views and indexes that this node runs are behind; +Inf: not built.");
    const auto now = static_cast<double>(node.served.now().micros());
    for (const auto& [id, mark] : node.view_marks) {
        const directory::Keyspace* const keyspace = node.directory.state().find(id);
        if (keyspace != nullptr && !keyspace->name.starts_with(directory::kViewPrefix)) {
            text.sample({{"view", keyspace->name}},
                        mark ? std::max(0.0, now - static_cast<double>(mark->micros())) / 1e6
                             : std::numeric_limits<double>::infinity());
        }
    }
}

void write_transactions(const Running& node, MetricsText& text) {
    const txn::Counts& driven = node.driver.counts();
    text.one("distkv_txn_requests_total", Kind::kCounter,
             "Requests that this node has run as transactions.", driven.requests);
    text.one("distkv_txn_large_total", Kind::kCounter,
             "Attempts at large requests, which run in steps.", driven.large);
    text.one("distkv_txn_attempts_total", Kind::kCounter,
             "Attempts at them. Requests with the same first key may share one.", driven.attempts);
    text.one("distkv_txn_commits_total", Kind::kCounter,
             "Attempts that have succeeded, with or without changes.", driven.commits);
    text.one("distkv_txn_conflicts_total", Kind::kCounter,
             "Attempts that have lost their locks, and began again.", driven.conflicts);
    text.one("distkv_txn_fetches_total", Kind::kCounter,
             "Rounds in which attempts have locked and read keys.", driven.fetches);
    text.one("distkv_txn_resumed_total", Kind::kCounter,
             "Decisions whose finish had to be taken up again.", driven.resumed);
    text.one("distkv_txn_abandoned_total", Kind::kCounter,
             "Prepared parts of transactions that were aborted because their coordinator was gone.",
             driven.abandoned);
}

void write_sagas(const Running& node, MetricsText& text) {
    const service::SagaCounts& sagas = node.service.sagas().counts();
    text.one("distkv_sagas_running", Kind::kGauge,
             "Sagas that have not ended, in the partitions that this node leads.",
             running_sagas(node));
    text.one("distkv_sagas_done_total", Kind::kCounter, "Sagas whose last step this node has run.",
             sagas.done);
    text.one("distkv_sagas_compensated_total", Kind::kCounter,
             "Sagas that this node has compensated to the end.", sagas.compensated);
    text.one("distkv_sagas_abandoned_total", Kind::kCounter,
             "Sagas that were abandoned through this node.", sagas.abandoned);
    text.one("distkv_sagas_resumed_total", Kind::kCounter,
             "Sagas that this node has taken up because they stood still.", sagas.resumed);
}

void write_locks(const Running& node, MetricsText& text) {
    partition::LocalReplicas& replicas = node.partitions.replicas;
    std::uint64_t locks = 0;
    std::uint64_t intents = 0;
    std::uint64_t decisions = 0;
    for (const auto& [group, machine] : node.store.machines()) {
        if (const partition::Locks* const held = admin::locks_of_home(replicas, group)) {
            for (const auto& [attempt, holder] : held->holders()) {
                locks += holder.keys.size();
            }
            intents += machine->now().transactions.intents().size();
            decisions += machine->now().transactions.decisions().size();
        }
    }
    text.one("distkv_txn_locks", Kind::kGauge,
             "Keys that are locked in the homes led here, without those of prepared transactions.",
             locks);
    text.one("distkv_txn_intents", Kind::kGauge,
             "Prepared parts of transactions in these homes. Each keeps its keys locked.", intents);
    text.one("distkv_txn_decisions", Kind::kGauge,
             "Committed transactions that these homes remember until all parts are finished.",
             decisions);
    text.one("distkv_txn_waiters", Kind::kGauge,
             "Requests and attempts that wait here for a locked key.",
             node.store.key_waits().all().size());
    text.one("distkv_txn_lock_waits_total", Kind::kCounter,
             "Waits for a locked key. A long one counts again every 100 ms.",
             replicas.lock_counts().waits);
    text.one("distkv_txn_lock_wait_seconds_total", Kind::kCounter,
             "How long these waits took, together.", replicas.lock_counts().waited);
}

void write_commit_wait(const Running& node, MetricsText& text) {
    const auto& counts = node.partitions.replicas.commit_wait().counts();
    text.one("distkv_commit_waits_total", Kind::kCounter,
             "Answers that had to wait until true time had passed a timestamp.", counts.waits);
    text.one("distkv_commit_wait_seconds_total", Kind::kCounter,
             "How long these waits took beyond replication, together.", counts.waited);
    text.one("distkv_commit_wait_refusals_total", Kind::kCounter,
             "Attempts that failed because the clock had no error bound.", counts.refusals);
    text.one("distkv_commit_intervals_overlapping_max", Kind::kPeak,
             "The most writes that were between their timestamp and the end of their commit-wait "
             "at once.",
             counts.intervals.most());
    const std::optional<Duration> epsilon = node.clock.epsilon();
    text.family("distkv_clock_epsilon_seconds", Kind::kPeak,
                "The bound on the error of this node's clock; +Inf: none can be trusted.");
    text.sample({}, epsilon ? time::to_seconds(*epsilon) : std::numeric_limits<double>::infinity());
}

// Writes the disk use of every keyspace that has partitions here.
Task<void> write_disk_use(const Running& node, MetricsText& text) {
    std::vector<std::pair<partition::GroupState, GroupId>> here;
    for (const auto& [group, machine] : node.store.machines()) {
        here.emplace_back(machine->now().state, machine->rows_id(machine->now().state));
    }
    std::map<std::string, std::uint64_t> bytes;
    std::map<std::string, std::uint64_t> journal_bytes;
    for (const auto& [state, rows_id] : here) {
        const directory::Keyspace* const keyspace = node.directory.state().find(state.keyspace);
        if (keyspace == nullptr) {
            continue;
        }
        const std::string name = keyspace->name;
        storage::Engine& engine = node.store.engine();
        bytes[name] +=
            (co_await engine.disk_bytes(storage::slots(state.space(), state.slots))).value_or(0);
        if (state.journal_ms > 0) {
            journal_bytes[name] +=
                (co_await engine.disk_bytes(storage::journal_rows(rows_id))).value_or(0);
        }
    }
    text.family("distkv_keyspace_disk_bytes", Kind::kGauge,
                "Approximate disk space of a keyspace on this node.");
    for (const auto& [name, its] : bytes) {
        text.sample({{"keyspace", name}}, its);
    }
    text.family("distkv_journal_disk_bytes", Kind::kGauge,
                "Approximate disk space of a keyspace's journal on this node.");
    for (const auto& [name, its] : journal_bytes) {
        text.sample({{"keyspace", name}}, its);
    }
}

void write_conflicts(const Running& node, MetricsText& text) {
    const auto& conflicts = node.partitions.writes.conflicts();
    text.family("distkv_active_conflicts_total", Kind::kCounter,
                "Values that lost against a concurrent write. Each region counts the same ones.");
    for (const auto& [id, keyspace] : node.directory.state().contents().keyspaces) {
        if (keyspace.has_active()) {
            text.sample({{"keyspace", keyspace.name}},
                        conflicts.contains(id) ? conflicts.at(id) : 0);
        }
    }
}

void write_merges(const Running& node, MetricsText& text) {
    const partition::Merger::Counts& counts = node.partitions.merger.counts();
    text.one("distkv_merged_writes_total", Kind::kCounter,
             "Writes of other regions that were merged into active keyspaces.", counts.writes);
    text.one("distkv_merged_backlogs_total", Kind::kCounter,
             "Differences and large writes that were merged while their partition waited.",
             counts.backlogs);
    text.one("distkv_merges_from_the_future_total", Kind::kCounter,
             "Merges that were put off, because their timestamp is over a minute ahead.",
             counts.from_the_future);
    const auto& compared = node.replicator.anti_entropy().counts();
    text.one("distkv_regions_equal_total", Kind::kCounter,
             "Comparisons in which all regions of a partition were equal.", compared.equal);
    text.one("distkv_regions_unequal_total", Kind::kCounter, "Comparisons in which they were not.",
             compared.unequal);
    text.one("distkv_repaired_keys_total", Kind::kCounter,
             "Keys that were written anew from a majority of regions.", compared.repaired);
    std::uint64_t held = 0;
    std::uint64_t crowded = 0;
    std::uint64_t counters = 0;
    for (const GroupId group : node.host.groups()) {
        const auto leading = node.partitions.replicas.lead_now(group);
        held += leading ? (*leading)->active.held_bytes : 0;
        crowded += leading ? (*leading)->active.crowded_keys : 0;
        counters += leading ? (*leading)->active.escrow.open.size() : 0;
    }
    text.family("distkv_partitions_changing_mode", Kind::kPeak,
                "Partitions that do not have the mode of their keyspace yet.");
    for (const auto& [id, keyspace] : node.directory.state().contents().keyspaces) {
        text.sample({{"keyspace", keyspace.name}}, keyspace.changing);
    }
    text.one("distkv_keys_with_many_siblings", Kind::kGauge,
             "Keys with 10 or more concurrent values.", crowded);
    text.one("distkv_escrow_counters_waiting", Kind::kGauge,
             "Escrow counters that wait to hear from another region.", counters);
    text.one("distkv_uncollected_bytes", Kind::kGauge,
             "Deleted data of active keyspaces, kept until all regions have seen the deletion.",
             held);
}

void write_client_errors(const Running& node, MetricsText& text) {
    resp::Statistics& statistics = node.service.statistics();
    text.family("distkv_resp_errors_total", Kind::kCounter, "Error replies over RESP, by code.");
    for (const auto& [code, count] : statistics.known_errors) {
        text.sample({{"code", code}}, count);
    }
    std::erase_if(statistics.mixed_levels, [&node](const auto& at) {
        return !node.directory.state().keyspace_named(at.first.first);
    });
    text.family("distkv_writes_after_weaker_reads_total", Kind::kCounter,
                "Writes whose connection had just read at a weaker level than the keyspace's.");
    for (const auto& [of, count] : statistics.mixed_levels) {
        const auto* const read =
            std::ranges::find(model::kLevels, of.second, &model::NamedLevel::level);
        text.sample({{"keyspace", of.first}, {"read", read->name}}, count);
    }
}

}  // namespace

void write_signing(const Running& node, const audit::Notary& notary, MetricsText& text) {
    text.family("distkv_signing_lag_seconds", Kind::kPeak,
                "This node's hash chains have all writes of an audited keyspace that are older.");
    for (const auto& [id, lag] : notary.lags()) {
        if (const directory::Keyspace* const keyspace = node.directory.state().find(id)) {
            text.sample({{"keyspace", keyspace->name}}, time::to_seconds(lag));
        }
    }
}

Task<void> write_reactor_metrics(const Running& node, MetricsText& text) {
    const coordinator::CoordinatorCounts& asked = node.coordinator.counts();
    text.one("distkv_routed_total", Kind::kCounter, "Requests that this node routed to partitions.",
             asked.requests);
    text.one("distkv_routed_here_total", Kind::kCounter, "Of these, answered here at once.",
             asked.local);
    text.one("distkv_retries_total", Kind::kCounter, "Attempts after the first.", asked.retries);
    text.one("distkv_outcomes_unknown_total", Kind::kCounter, "Writes with an unknown outcome.",
             asked.unknown);
    text.one("distkv_light_refusals_total", Kind::kCounter,
             "Writes refused because their sender's messages come faster than light.",
             node.probes.light().refusals());
    const std::string reactor = to_string(node.world.reactor());
    text.family("distkv_reactor_replicas", Kind::kGauge, "Replicas on each event loop thread.");
    text.sample({{"reactor", reactor}}, node.host.groups().size());
    text.family("distkv_reactor_clients", Kind::kGauge,
                "RESP connections on each event loop thread.");
    text.sample({{"reactor", reactor}}, node.service.counters().connections_open);
    text.one("distkv_lane_requests_total", Kind::kCounter,
             "Requests that one event loop thread passed to another without encoding them.",
             node.coordinator.channels().trips());
    text.one("distkv_lane_messages_total", Kind::kCounter,
             "Messages that carried them and their answers.",
             node.coordinator.channels().messages());
    write_levels(node, text);
    write_groups(node, text);
    write_log(node, text);
    write_store(node, text);
    write_keyspaces(node, text);
    write_views(node, text);
    write_sagas(node, text);
    write_transactions(node, text);
    write_locks(node, text);
    write_commit_wait(node, text);
    co_await write_disk_use(node, text);
    write_client_errors(node, text);
    write_conflicts(node, text);
    write_merges(node, text);
}

}  // namespace distkv::node
