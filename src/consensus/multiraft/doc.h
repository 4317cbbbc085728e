// A reactor may have replicas of thousands of Raft groups. If each had its own timers, file and
// messages, idle groups alone would use up the node. So one *host* drives all their cores, as the
// multi-Raft of CockroachDB and TiKV does. It works in passes. A pass takes the groups that have
// work, and ends with one append to the shared log and one frame for each peer.
//
// **What differs from one Raft group as the paper has it, and why it is safe** (decision 11):
//
//   - Groups share a log, which may refuse a write. A core hears of each write only when it is
//     durable or has failed, and hears of a refusal before the next pass writes anything. So no
//     group has entries behind a gap (loop.h).
//   - A state machine need not be durable. It says how far it has flushed, and the log is cut only
//     below that. A start applies the rest again (retention.h).
//   - Idle groups send no heartbeats. Two hosts exchange one *pulse* for all groups that sleep
//     between them, with a digest of those groups and their terms. If the digests agree, the pulse
//     counts as a heartbeat of each, with its lease. The host makes such a promise only while the
//     core sleeps, and the core learns of it before any other input, so it cannot vote against it.
//     When a host falls silent, the others wake their replicas of the groups it leads (sleep.h).
//   - The receiver pulls a snapshot in pieces, and the core hears of it only when it is whole and
//     verified on the disk. The record that resets the group's log names that file. So a start can
//     finish an installation that a crash has interrupted (snapshots.h).
//   - A message never creates a replica. A replica that has been destroyed would otherwise come
//     back without its votes. Only the owner of the host creates one, by the rule of
//     directory/duty.h.
//   - A replica that may have forgotten a promise does not start. It is *lost*, and can only be
//     destroyed and replaced under a new id (replicas.h).
//   - Timeouts are not fixed. They follow from the distance and the measured round trips to the
//     nearest voters that make a majority (neighbour.h).
//
// The files, in reading order:
//
//     host.h           the host as other modules see it; group_view.h is what they read of a group
//     machine.h        the state machine of a group; blob_machine.h is one for a small state
//     group.h          what the parts of a host share
//     loop.h           steps the cores, writes the log, and applies entries
//     calls.h          the callers that wait for a group; quorum_reads.h reads without a leader
//     frame.h          the messages between hosts
//     replicas.h       starts, creates and destroys replicas; notes.h is what they keep in the log
//     retention.h      flushes machines, and cuts their logs
//     snapshots.h      sends, receives and installs snapshots
//     sleep.h          sleeping groups and pulses; neighbour.h is what a host knows of another
#pragma once
