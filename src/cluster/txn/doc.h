// A request that uses keys of several partitions must take effect in all of them or in none, and as
// if no other request ran meanwhile, although each partition has its own log and any node may die.
//
// This module runs such a request by two-phase locking and two-phase commit, in the form of
// Percolator (Peng and Dabek, OSDI 2010): one record decides, and a partition that is left with a
// promise asks there. The partition of the first key is the *decider*, and its leader is the
// *driver*. The partitions that have the keys are the *owners*; their side of the protocol is in
// partition/txn. attempt.h lists the five steps.
//
// **The commit point.** The driver locks and fetches the keys, and runs the commands on its copies.
// Each other owner with changes then logs them as an *intent*, which keeps those keys locked across
// crashes. An owner that was only read confirms that its locks have held. When all have answered,
// the decider logs its own changes, the clients' answers and the decision in one entry. The
// transaction has committed if and only if that entry commits. Before the driver appends it, any
// failure aborts the attempt. Afterwards the attempt is never aborted, and an error is reported as
// unknown.
//
// **Isolation.** Locks live in the memory of a leader, so an election loses them. The driver
// therefore names its locks in the prepare step and in the decision, and an owner that no longer
// has them refuses. So all that an attempt has read was unchanged at one moment, after its last
// fetch and before its first prepare. Even an attempt that only reads, or that ends in an error, is
// confirmed in this way.
//
// **Recovery.** The driver keeps nothing durable. The leader of each partition looks at its own
// intents and decisions twice a second (finisher.h). For a decision it tells the owners to apply
// their intents, and forgets the decision only when all have done so. For an intent that stays it
// asks the decider. If the decider has neither a decision nor locks of that attempt, the attempt
// can never commit, because a decision needs those locks and lost locks do not come back. The owner
// then aborts the intent. The question cannot come too late, since the decision outlives the
// intent.
//
// A failover keeps a transaction whole too. Intents and decisions are answered only when the
// standbys have them, so a successor without loss has each step that a later one rests on. Each
// entry is stamped above that of the step before, so a failover that cuts all partitions at one
// stamp never keeps a decision without its intents.
//
// **Deadlocks** are prevented by wound-wait (Rosenkrantz, Stearns and Lewis, 1978). A request's id
// is its age, and it keeps that age over all attempts. An older attempt takes the locks of a
// younger one that has not begun to prepare there, and the younger one begins again. An attempt
// that prepares waits for no lock any more. So each wait is for an older attempt or for one that
// will end without waiting, and no cycle can form. A request that keeps losing becomes the oldest,
// so none starves. The locks of a driver that has died before its prepare lapse after two seconds.
//
// The files, in reading order:
//
//     driver.h         queues requests by their first key, and runs them in batches
//     attempt.h        one attempt of a batch, from its first lock to its decision
//     fetched_keys.h   the attempt's copies of keys, and what a run has missed
//     run.h            runs the commands on those copies, and divides the changes by owner
//     finisher.h       applies decisions, and ends what a dead driver has left
//     large.cc         runs a large request in steps; key_pages.h lists keys for it
//     snapshot.h       BEGIN: runs commands as of one moment, without locks
#pragma once
