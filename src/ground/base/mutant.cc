#include "base/mutant.h"

#if DISTKV_MUTANTS

#include <cstdlib>

#include "base/prelude.h"

// name, what the bug would be
#define DISTKV_MUTANT_LIST(X)                                                                      \
    X(hlc_forgets_persist, "the HLC stamps before its ceiling is durable")                         \
    X(skew_guard_off, "stamps from any distance in the future are accepted")                       \
    X(wall_clock_leak, "a node looks at the machine's clock instead of its world's")               \
    X(cancel_leaks_timer, "a cancelled sleep leaves its timer behind")                             \
    X(offset_ignores_drift, "old clock-offset bounds are not widened by drift")                    \
    X(offset_keeps_first_lead, "where a peer's wall stands is learned once and for all")           \
    X(judge_minority_rules, "a minority of the clocks may settle the time")                        \
    X(leap_is_believed, "a leap of the own wall clock is stamped with at once")                    \
    X(clock_start_is_believed, "a node that starts stamps before it has compared its clock")       \
    X(clock_lone_start_is_believed, "a node that starts alone goes by its wall")                   \
    X(clock_never_corrected, "a node goes by its own wall, whatever all others show")              \
    X(receive_skips_merge, "receive() does not move past the sender's stamp")                      \
    X(active_collects_too_early, "dead cells are collected before all regions have seen them")     \
    X(active_forgets_causes, "a causal read does not tell the session what its value rests on")    \
    X(active_ignores_renewals, "an expiry deletes what another region has renewed in time")        \
    X(active_ignores_the_token, "a region answers a session whose writes it lacks")                \
    X(active_keeps_headers, "the header of a deleted key is never collected")                      \
    X(active_logs_no_loser, "a merge hides a value, and leaves no row in the conflict log")        \
    X(active_sells_anothers_rights, "a region sells all that an escrow counter shows")             \
    X(secrets_forget_absent_members, "a member that has missed a replacement is locked out")       \
    X(backup_omits_hidden_keys, "a backup lacks escrow counters, locks and their kin")             \
    X(snapshot_plays_from_its_end, "a feed skips the changes that were made during its scan")      \
    X(fill_ignores_the_cursor, "a repeated batch of an import is applied again")                   \
    X(events_forget_their_ids, "a repeated EAPPEND is taken for a new one")                        \
    X(view_forgets_the_versions, "a view counts an event of its scan again in the journal")        \
    X(view_waits_for_no_session,                                                                   \
      "VIEW WAIT and INDEX answer before they have the session's write")                           \
    X(notary_ignores_losses, "a chain keeps the changes that a failover has lost")                 \
    X(log_skips_sync, "the shared log acknowledges what was not synced")                           \
    X(log_takes_damage_for_tail, "the shared log cuts at the first damaged block")                 \
    X(history_ignores_real_time, "the linearizability checker forgets who returned before whom")   \
    X(engine_skips_sync, "a flush of the memory engine answers without a sync")                    \
    X(engine_loses_range, "a range delete misses the last key of its range")                       \
    X(engine_filters_too_much, "the first row of many keys is looked for by the filter of one")    \
    X(engine_flush_forgets_the_buffer, "a flush leaves out the rows that wait to be written")      \
    X(engine_drops_a_refused_buffer, "rows that the store has refused are not written again")      \
    X(engine_reads_past_the_buffer, "a stale row is read while its successor is being written")    \
    X(engine_reads_past_folded_rows, "a key is read without its rows that are not made yet")       \
    X(commands_set_keeps_expiry, "SET keeps the expiry that the value before it had")              \
    X(commands_increment_sees_expired, "INCR adds to a value whose time has come")                 \
    X(commands_builds_on_expired_field, "a write to an expired field finds its old value")         \
    X(commands_version_ignores_expiry, "a version does not tell when an expiry was set")           \
    X(crdt_last_arrival_wins, "a merge keeps what arrived last, not what is newest")               \
    X(crdt_drops_removal_early, "collection drops a removal before what it removed")               \
    X(crdt_echoes_amounts, "an increment ships what was merged from others as its own")            \
    X(trim_keeps_what_was_replaced, "a write leaves the versions that it replaces")                \
    X(crdt_reclaims_slice, "a reclaim takes what the dead region may still spend")                 \
    X(crdt_release_makes_units, "a release adds the frozen units to the counter once more")        \
    X(crdt_forgets_hidden_siblings, "collection takes what hides a value in a living cell")        \
    X(raft_commits_prior_term_by_counting, "entries of earlier terms are committed by counting")   \
    X(raft_acks_unverified_suffix, "a follower acknowledges and commits all of its log")           \
    X(raft_vote_not_persisted, "a vote leaves before it is durable, and never is")                 \
    X(raft_read_id_reused, "a round of heartbeats is confirmed by answers of another term")        \
    X(raft_durable_by_index_only, "an answer of the storage counts for entries replaced since")    \
    X(raft_acks_before_sync, "an acknowledgement leaves before the entries are durable")           \
    X(raft_membership_without_rule, "a change is proposed while another is not in effect")         \
    X(raft_new_leader_ignores_ceiling, "a new leader stamps where an earlier one has read")        \
    X(raft_replay_regresses_membership, "a restarted replica goes back to an old membership")      \
    X(multiraft_counts_on_the_disk, "a core hears that a write is durable when it is handed over") \
    X(multiraft_cuts_what_is_not_flushed, "the log is cut below what is applied, not flushed")     \
    X(multiraft_installs_without_intent, "a snapshot is installed without an intent in the log")   \
    X(multiraft_numbers_begin_anew, "a start numbers its questions like the one before")           \
    X(multiraft_closes_beyond_ceiling, "a sleeping group is closed above its ceiling")             \
    X(calls_serve_copies, "a question that came twice is served twice")                            \
    X(calls_number_from_one, "a start numbers its calls like the one before")                      \
    X(placement_forgets_racks, "replicas go to the next node with room, whatever its rack")        \
    X(placement_moves_between_old_nodes, "what an old node gives up goes to any node with room")   \
    X(placement_counts_leaving_replicas, "a replica on a draining node counts as one that stays")  \
    X(placement_forgets_totals, "keyspaces are balanced one by one, and leftovers pile up")        \
    X(partition_forgets_proposals, "a request that is sent again takes effect again")              \
    X(partition_answers_the_neighbour, "a request is remembered with its neighbour's answer")      \
    X(partition_gets_without_lease, "a plain GET is answered by whoever has the key")              \
    X(partition_ignores_pending, "a command does not see what is on the way")                      \
    X(partition_leads_too_early, "a leader evaluates before it has applied what came before it")   \
    X(partition_time_stays_ahead, "a new leader's lead over the wall is never made up for")        \
    X(partition_expires_beyond_ceiling, "a key is found expired where a later leader may not")     \
    X(partition_stamps_go_back, "a leader stamps by its clock alone, whatever its log says")       \
    X(partition_gone_keys_return, "an entry is stamped before the time it was evaluated at")       \
    X(partition_forgets_forgotten, "a coordinator that comes back may repeat old requests")        \
    X(partition_trusts_an_old_flush, "a flush vouches for a state that has been thrown away")      \
    X(partition_claims_to_be_recent, "a replica that lags says that it has read as of now")        \
    X(partition_answers_too_early, "a replica answers alone that has not caught up once")          \
    X(partition_audits_what_is_not_there, "a state is summed up that is not the one that was")     \
    X(partition_forgets_where_the_past_begins, "the past is read where versions are gone")         \
    X(partition_past_goes_out_of_order, "names of the past are written without their record")      \
    X(partition_past_stays_open, "a leader stamps below a moment that was read as the past")       \
    X(partition_evicts_as_sampled, "a key is evicted whatever was written since it was sampled")   \
    X(partition_forgets_gone_keys, "a watched key may come and go without being noticed")          \
    X(control_changes_the_mode_too_early, "a mode changes before all branches have all writes")    \
    X(control_moves_a_home_too_early, "a home moves before the next one has all of it")            \
    X(control_forgets_who_returns, "a node that has been healed stays dead when it is back")       \
    X(coordinator_sends_stages_at_once, "the writes of a pipeline overtake each other")            \
    X(control_splits_too_early, "a partition splits before its twins have its whole log")          \
    X(control_splits_an_intent, "a partition splits although a transaction is prepared in it")     \
    X(directory_splits_without_standbys, "the upper half of a split begins without standbys")      \
    X(replication_counts_twins, "the receipt of a twin passes for that of another region")         \
    X(coordinator_skips_the_upper_half, "a scan ends with the lower half of what it has listed")   \
    X(feed_ignores_splits, "a feed goes on with the partitions that it has begun with")            \
    X(control_promotes_too_early, "a branch takes over while the old home has permission")         \
    X(control_promotes_any_branch, "a branch that is no confirmed standby passes for one")         \
    X(control_confirms_too_early, "a standby is confirmed before it has caught up")                \
    X(control_narrows_at_home_first, "a home drops a standby before the directory does")           \
    X(directory_confirms_by_an_old_view, "a former leader's word confirms a standby")              \
    X(partition_acknowledges_alone, "a write is acknowledged before the standby has it")           \
    X(partition_shows_unacknowledged, "a read shows what the standby does not have yet")           \
    X(partition_ignores_the_seal, "a sealed home goes on answering strongly")                      \
    X(partition_checks_permission_once, "a write is acknowledged after permission has run out")    \
    X(control_permits_too_briefly, "permission does not outlast an election of the directory")     \
    X(partition_needs_no_permission, "a home that is cut off goes on answering strongly")          \
    X(partition_follows_old_epochs,                                                                \
      "a branch still takes replication batches from a deposed home")                              \
    X(partition_copies_before_listing, "a copy replaces lost writes that are not listed")          \
    X(partition_skips_the_cut, "a successor keeps its writes above the cut of the keyspace")       \
    X(partition_trims_before_it_is_firm, "a branch removes rows that a cut may need")              \
    X(partition_trims_what_shows_again, "a write that was taken back still removes older rows")    \
    X(partition_forgets_retries, "a request that the new home has run is listed as an orphan")     \
    X(partition_takes_listed_requests, "a late retry takes effect although it is an orphan")       \
    X(orphans_repair_under_a_new_id, "an interrupted resolution writes a second time")             \
    X(partition_joins_past_the_cutoff, "a branch with lost writes goes on without a copy")         \
    X(partition_lets_join_a_lone_log, "a new branch replays what a home wrote without branches")   \
    X(partition_forgets_former_promises, "a new home stamps below what the former one closed")     \
    X(partition_follows_over_gaps, "what comes after a gap is taken for the continuation")         \
    X(partition_moves_the_cursor_alone, "a branch counts as taken what its engine refused")        \
    X(partition_takes_a_part_for_all, "a branch that lacks something passes for current")          \
    X(partition_closes_too_early, "a time is closed while something before it is on the way")      \
    X(partition_ignores_what_writers_saw, "a write is stamped by the clock alone, in any order")   \
    X(coordinator_forgets_attempts, "what an earlier attempt may have done counts as not done")    \
    X(coordinator_admits_lost_sessions, "a request that waits through a failover is not told")     \
    X(coordinator_answers_the_neighbour, "operations of one entry get each other's numbers")       \
    X(partition_reads_past_locks, "a strong read does not wait for a transaction's lock")          \
    X(partition_writes_past_intents, "a plain write does not wait for an intent")                  \
    X(partition_trusts_a_lost_lock, "an owner prepares although its lock was taken")               \
    X(txn_skips_the_standbys, "a step goes on before the standbys have the one before")            \
    X(txn_forgets_decisions, "a new leader does not finish what the last one decided")             \
    X(txn_batch_ignores_watch, "a WATCH misses what an earlier request of the batch wrote")        \
    X(txn_commit_ignores_reads, "a serializable COMMIT does not check what it has read")           \
    X(txn_makes_a_malformed_cell, "a transaction encodes a cell that no replica can read")         \
    X(txn_large_lets_locks_lapse, "a large request does not renew its locks")                      \
    X(txn_skips_commit_wait, "a write is answered before true time has passed its stamp")          \
    X(commands_forget_idempotency, "a repeat of an idempotency key runs the command again")        \
    X(commands_fence_takes_old_token,                                                              \
      "a write passes its fence with the token of an earlier holder")                              \
    X(commands_delmatch_takes_newer, "DELMATCH deletes a key that was written after its start")    \
    X(commands_oversell, "a reservation that has expired can still be committed")                  \
    X(ids_reuse_a_block, "a node hands out numbers of a block that it has not leased")             \
    X(saga_repeats_a_step, "a step of a saga commits without its position")                        \
    X(resp_trusts_a_length, "a bulk is as long as its header says, whatever is allowed")           \
    X(resp_forgets_a_length, "a bulk whose bytes are not all there loses its header")              \
    X(http_takes_both_lengths, "a body may have a length and be chunked, and chunks win")          \
    X(http_lets_a_line_end_early, "a bare LF ends a line of the head")                             \
    X(http_writes_what_it_is_told, "CR and LF in a header's value reach the wire")                 \
    X(directory_reuses_replica_ids, "the id of an erased replica is given again")                  \
    X(directory_places_twice_on_a_node, "a second replica of a partition is placed on a node")     \
    X(directory_report_goes_back, "an older report of a group's members replaces a newer one")     \
    X(directory_destroys_before_the_report, "a replica is destroyed that may still be added")      \
    X(directory_swaps_before_it_is_caught_up, "a learner is promoted that has not caught up")      \
    X(directory_trusts_the_last_report, "what a group may have become since is not counted")       \
    X(directory_spans_one_by_one, "the new voters of a global group join one after the other")     \
    X(directory_drops_branches_early, "branches go before their home's voters span the regions")   \
    X(directory_gathers_early, "a home's voters return to its region before it has a standby")     \
    X(calls_detour_anywhere, "pinned data takes a detour through any region")                      \
    X(node_confirms_a_pin_uncleaned, "a node outside a pin keeps the bytes of its old replicas")   \
    X(child_opens_without_a_search, "a prefix opens although its parent has keys with it")         \
    X(partition_takes_ceded_keys, "a parent writes keys that belong to one of its children")       \
    X(resp_sessions_forget_reads, "a session goes on without what it has read")                    \
    X(commands_sweep_takes_the_living, "a sweep removes an element that was written again")        \
    X(partition_ignores_pending_elements, "elements are read from the store, though pending")      \
    X(partition_ignores_missing_elements, "an element that is not in memory passes for absent")    \
    X(listener_is_not_told_of_gaps, "a listener is not told that events are missing")              \
    X(partition_safe_time_passes_locks, "a snapshot is read where a transaction may yet write")    \
    X(partition_trusts_a_report_early, "a replica passes for as fresh as a leader that it lags")   \
    X(partition_asks_no_majority, "a follower answers a quorum read from its own state")           \
    X(partition_outruns_its_promise, "a home acknowledges more than a branch may lack")            \
    X(journal_passes_the_safe_time, "a page of the journal ends at the closed time")               \
    X(journal_shows_the_finish, "a feed shows each part of a transaction at its finish")           \
    X(journal_shows_losers, "the journal of an active region shows elements that have lost")       \
    X(feed_hides_losses, "a feed goes on beyond a failover with loss, and says nothing")           \
    X(feed_ignores_the_epoch, "a page comes from a home that the asking node has not heard of")    \
    X(listener_ignores_intents, "a cache passes for fresh while a transaction is unfinished")      \
    X(coordinator_mixes_moments, "each partition of a snapshot keeps its own moment")              \
    X(resp_tracks_stale_reads, "a tracked read may be older than the changes that were heard")     \
    X(resp_keeps_the_turn, "a blocked client that leaves does not wake the next one")              \
    X(resp_exec_ignores_watch, "EXEC takes effect though a watched key has changed")               \
    X(service_overwrites_users, "a change of a user undoes another one of the same moment")        \
    X(http_forgets_the_condition, "If-Match is judged once, not when it is written")               \
    X(http_trusts_any_page, "a page of a stranger may write through a browser")                    \
    X(resp_replies_out_of_order, "the reply of what had to be waited for stands too early")        \
    X(node_ignores_hanging_disk, "a node whose disk hangs goes on as if all were well")            \
    X(replication_trusts_an_old_disk, "a home does not compare its history with its branches")     \
    X(replication_omits_its_own_sum, "a comparison of regions lacks the one that leads it")        \
    X(replication_relays_as_current, "what a branch passes on passes for current")                 \
    X(replication_asks_who_led_before, "a home ignores the leader that a refusal names")           \
    X(stream_forgets_half_close, "finish() does not tell the other side")                          \
    X(stream_loses_order_after_a_split, "what was split in two arrives with its end first")        \
    X(control_creates_from_a_stale_copy, "a replica is created by a copy that may be outdated")    \
    X(control_ignores_feature_level, "commands are written that former programs cannot read")      \
    X(node_forgets_incarnation, "a node that has not joined yet is another one at each start")     \
    X(load_counts_from_the_sending, "latency begins when there is room, not when one was due")

namespace distkv::base {
namespace {

constexpr std::string_view kKnown[] = {
#define X(name, what) "mutant:" #name,
    DISTKV_MUTANT_LIST(X)
#undef X
};

constexpr std::string_view kPrefix = "mutant:";

// The one mutable global of the code base, and only in this build: a planted bug must reach pure
// functions without changing their signatures.
std::string_view& active() {
    static std::string_view name = [] {
        const char* wanted = std::getenv("DISTKV_MUTANT");
        return wanted == nullptr ? std::string_view() : std::string_view(wanted);
    }();
    return name;
}

}  // namespace

bool mutant_is_on(std::string_view marked_name) {
    return active() == marked_name.substr(kPrefix.size());
}

PlantedBug::PlantedBug(std::string_view name) {
    bool known = false;
    for (const std::string_view candidate : kKnown) {
        known = known || candidate.substr(kPrefix.size()) == name;
    }
    CHECK(known, name);
    active() = name;
}

PlantedBug::~PlantedBug() {
    active() = {};
}

}  // namespace distkv::base

#endif
