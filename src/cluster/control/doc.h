// The directory only says what should be. This module makes it so: it founds and joins the cluster,
// creates and destroys replicas, changes the members of groups, and moves the home of a partition
// when a region dies or an operator asks.
//
// It works by reconciliation, as the controllers of Kubernetes do. Each task compares the directory
// with what it sees, takes one step, and looks again. No task keeps state that must survive it, so
// after a crash or an election the next leader goes on from the directory and the groups' logs.
// Every node has duties, the leader of each group acts for that group, and the leader of the
// directory plans for the whole cluster and decides failovers.
//
// **Who decides a failover.** Only the directory changes the home of a partition, and each change
// begins a new epoch. The directory's leader proposes FailOver when most voters of a home have been
// silent for two seconds and no other branch hears the home, or when the home cannot write. A home
// that finds itself on an old disk proposes it too, and so may an operator. The suspicion may be
// wrong: the home may be alive behind a cut link. Safety does not depend on it, and a wrong
// failover only costs a pause.
//
// **Leases.** A home takes writes and answers strong reads only while it holds two leases, which
// the code calls its permission (partition/regions/standby_gate.h). The directory's lease lasts
// eight seconds from the start of a linearizable read that still names the branch as the home of
// its epoch (directory_copy.h). A standby's lease lasts two seconds from the sending of a
// replication batch that the standby has answered. Each is counted from before it was granted, on
// the home's monotonic clock. So a late message cannot extend it, and wall clocks do not matter.
//
// **Why two homes never both take writes.** FailOver deposes the home and raises the epoch. From
// its commit on, no read of the directory renews the old home's lease. Each surviving branch logs
// the new epoch and refuses batches of the old one, so it renews no lease either. The directory's
// leader then names a successor by MoveHome, but only after one of the two leases has certainly run
// out, with a margin for the drift of clocks (failover/succession.h). It counts the directory's
// lease from when it first saw the deposition, and a confirmed standby reports how long ago it
// granted its own. The old home needs both, so it has stopped before the new one begins. Both
// commands name the epoch, so a former leader of the directory that acts on an old view changes
// nothing.
//
// **Why no acknowledged write is lost.** A home with standbys acknowledges a write only when all of
// them have it. The directory lists a standby as confirmed only after it has taken the entry from
// which on the home waits for it, and removes it from that list before the home stops waiting. So a
// confirmed standby has every write that was acknowledged under that protection. The successor is
// the branch that is furthest ahead among those that have logged the new epoch, and a confirmed
// standby must be among them. Without one, the failover goes on only if the keyspace's rule or an
// operator accepts the loss. The directory then records it, so that sessions hear of it, and the
// old home lists the lost writes when it returns (the module `orphans`).
//
// **A planned move, a split and a change of mode** need no lease to run out. The home seals itself
// in its own log, waits until the others have all its writes, and only then sends the command. Only
// a new epoch lifts a seal, and the command names the old one. So the home cannot go on writing
// while a delayed command hands the partition over.
//
// The files, in reading order:
//
//     directory_copy.h          this node's copy of the directory, and the directory's lease
//     directory_client.h        sends commands to the directory's leader; question.h has the bytes
//     enrolment.h               founds or joins the cluster
//     probes/probes.h           which nodes are up, what they lead, and what their clocks show
//     reconcile/reconciler.h    creates and destroys the replicas of this node
//     reconcile/led_group.h     what the leader of a group does; lead.cc has one round
//     reconcile/planner.h       places replicas and leaders, with cluster_view.h and spans.h
//     reconcile/healing.h       replaces the replicas of a node that stays silent
//     reconcile/growth.h        finds the partitions that should split, and begins their splits
//     reconcile/hand_over.h     chooses a better leader, and hands over before a node stops
//     failover/failovers.h      deposes homes and names successors, by succession.h
//     failover/move_home.cc     a home chooses its standbys (standbys.h), and hands over
//     failover/split.cc         a home splits; in change_mode.cc it changes its mode
//     audit/auditor.h           compares the replicas of a group, and replaces one that differs
#pragma once
