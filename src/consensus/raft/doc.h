// The replicas of a group must agree on one log, although nodes crash, disks fail, and messages are
// lost, repeated or late. This module is Raft (Ongaro and Ousterhout, 2014, and Ongaro's thesis)
// for one group, as one replica sees it. As in etcd's library, the core is pure: it takes inputs
// and returns effects, and its owner does all sending, writing and waiting.
//
// It keeps the paper's invariants. A term has at most one leader, two logs with an entry of the
// same index and term agree up to it, and each leader has all committed entries. It has the usual
// additions of the thesis: pre-votes, a leader that steps down without a quorum, learners, joint
// memberships, transfers of the lead, and reads by a round of heartbeats or by a lease.
//
// **What differs from the paper, and why it is safe** (decision 10):
//
//   - The disk is asynchronous. The paper writes before it answers; this core goes on working, and
//     holds each vote and acknowledgement back until the write that makes it true is durable. A
//     held message is dropped if the term changes, or an old leader could commit with it what its
//     successor has never seen (persistent_state.h).
//   - A membership takes effect when its commit is durable, and not when it is appended. Only one
//     change is under way at a time, so the majorities of consecutive memberships overlap. The
//     durable commit index keeps a replica with two newer memberships in its log from restarting
//     with the one before them (persistent_state.h, proposals.h).
//   - Requests for votes and their answers name what the sender knows to be committed. Otherwise a
//     removed member could be the only one to know of its removal, and block all elections.
//   - A lease is a promise of the followers not to vote for another replica. The leader counts it
//     from the sending of its heartbeat, less the drift of clocks. A restarted voter has forgotten
//     its promises, so it waits for the longest possible one before it votes. A leader that has
//     told another replica to take over gives up its lease for the rest of its term.
//   - Leaders stamp entries and expire keys by the time, so a later leader must not go back behind
//     an earlier one. A leader may use only the time below a *ceiling* that a majority has made
//     durable. Votes carry the ceilings, so each new leader begins above all that were used.
//   - A read can do without a leader. It asks a majority where their durable logs end, and waits
//     until it has applied that far (quorum_read.h).
//   - An idle group sleeps, and sends no heartbeats. Its owner tells the core of the contact
//     between whole nodes instead (core.h).
//   - The paper assumes that a disk keeps what it has synced. Here a replica whose entries are
//     damaged does not lead, and votes only for a log that reaches as far as its own did, until it
//     has them back. So it cannot help to elect a leader that lacks them (compare Alagappan et al.,
//     FAST 2018). A replica that has lost its term or its vote must come back under a new id.
//   - A whole disk may be replaced by an older copy, which no checksum shows. The group can then
//     lose committed entries. A *guarded* replica that has them notices this, and keeps them
//     (guard.h).
//
// The files, in reading order:
//
//     effects.h       the inputs and the effects; message.h and entry.h have what they carry
//     core.h          routes the inputs to its parts. Each part uses only those above it:
//       persistent_state.h   term, vote, log and membership; what is durable, and what waits for it
//       applier.h            hands committed entries to the owner
//       guard.h              notices disks that have forgotten
//       follower.h           makes the log match the leader's
//       election.h           the role, votes, and the promises behind a lease
//       replication.h        a leader sends entries, and commits them; progress.h tracks a member
//       handover.h           transfers of the leadership
//       proposals.h          what a leader may append, and changes of the membership
//       reads.h              reads without an entry
//     context.h       the options, and what else the parts share
//     log.h           the terms of all entries, and the entries that are in memory
//     membership.h    who belongs to a group, and what a quorum is
//     quorum_read.h   reads without a leader
#pragma once
