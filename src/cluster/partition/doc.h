// A replica of one partition. Raft orders the entries of a group, and `commands` knows what a
// command does to a key. This module joins the two: it decides what goes into the log, applies the
// log to the store, and says when a replica may answer. It must do so while leaders change, regions
// fail and partitions split, without losing an acknowledged write or running one twice.
//
// The idea is to evaluate once and to replicate the effects, as CockroachDB does. The leader stamps
// a request with a hybrid logical clock, runs it, and logs the changed cells with the answer.
// Replicas store those cells without running anything. Old versions stay for a while, so any
// replica can read a snapshot up to a *safe time*, as in Spanner (Corbett et al., 2012). Each
// region has a Raft group of its own for the partition, a *branch*. One branch, the *home*, takes
// the writes, and the others copy its log into theirs. In an active keyspace every branch takes
// writes, and merges those of the others.
//
// Invariants:
//
//   * Stamps ascend along a log, and each write lies above every stamp up to which a leader has
//     told a reader that nothing more will come. Before it says that about a time beyond its last
//     write, a leader has a majority store a *ceiling*, above which the next leader begins.
//   * All replicas of a group that have applied the same entries have the same record and the same
//     keys. Applying never depends on a clock or on what is in memory.
//   * A new leader evaluates nothing until it has applied all entries of earlier terms. What it
//     knows beyond the log is in `Leading`, and none of that needs to survive it.
//   * Nothing waits between a write's stamp and its append. Work that lacks something returns a
//     TryResult, waits, and begins again with all its checks.
//   * The state of a group changes only through its own log. The directory proposes, and every
//     request is checked against what the log has decided.
//
// The arguments for safety stand beside their code:
//
//     why a deposed home cannot acknowledge a write    regions/standby_gate.h
//     the cut after a failover with loss               regions/follower.cc, "The cut"
//     where and how a retry is recognised              state/remembered.h
//     locks, intents and decisions                     txn/participant.h
//     splits, and what they do to a feed               machine/staged.cc, at stage_split()
//     merging in an active keyspace                    active/merger.h; for expiries, crdt/header.h
//     timestamps that follow true time                 replica/commit_wait.h
//
// The folders, in reading order. Each includes only those above it, and partitions.h puts them
// together. The one exception is active/peering.h: the record and the leader's state contain its
// types, and it stays with the rest of the active mode.
//
//     state/     what is replicated: log entries (entry.h), the record (record.h), and their parts
//     machine/   applies entries to the store (machine.h), keeps the past and the journal
//     replica/   finds a replica and what its leader knows (local_replicas.h, leading.h); locks;
//                runs a request on the keys (evaluation.h)
//     regions/   a home's standbys (standby_gate.h); a branch that follows (follower.h)
//     read/      reads at each level, scans, events and pages of the journal (reads.h)
//     write/     queues, checks and answers writes (writes.h); stamps and appends them (proposer.h)
//     txn/       the steps of two-phase commit at one partition (participant.h)
//     upkeep/    reaps expired keys, trims the past, counts after a split, computes checksums
//     active/    merges the writes of peers (merger.h), and collects dead cells (collector.h)
#pragma once
