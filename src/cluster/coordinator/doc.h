// A client may ask any node, but a key is served by one partition, whose leader and home change.
// The coordinator brings each request to a replica that can answer it, and tries again until the
// request's time is spent. It must do so without running a write twice, although it often cannot
// know whether an attempt has arrived.
//
// It routes by this node's copy of the directory and by a guess of who leads. Both may be wrong, so
// the replica checks them and refuses. Retries are made safe by request ids and remembered answers,
// as in RIFL (Lee et al., SOSP 2015) and the client sessions of Raft.
//
// **Why a retry takes effect once.** A write gets its id before its first attempt: the node and
// reactor, the incarnation of their clock, and a stamp of that clock. The partition logs the id and
// the answer in the same entry as the changes. So each later leader, and each region that has the
// changes, also has the answer. A leader looks for the id before it runs a write, and gives the
// first answer again (partition/state/remembered.h). That is where a retry is recognised; the
// coordinator only keeps the id the same. It renames a write in one case: the partition has refused
// it as too old to recognise, and no earlier attempt is in doubt.
//
// A partition cannot keep all answers. Each write therefore names the lowest number for which its
// coordinator still waits, and the partition forgets the answers below that (outstanding.h). A
// write whose answer may have been forgotten is refused, and never run again.
//
// **Unknown is an outcome.** After a timeout or a corrupt answer, an attempt may have taken effect,
// or may still do so. The request is marked as repeated from then on. A later success gives the
// client the true answer. Any later failure is reported as kUnknown, even a refusal that would
// otherwise be final, because it says nothing about the attempt that is in doubt. kRetry thus
// always means that nothing has happened.
//
// In an active keyspace each branch remembers only its own answers. A write that is in doubt
// therefore stays with the branch that may have run it, even if another region could answer.
//
// Each attempt is also checked against the losses of failovers, so that no session goes on untold
// (sessions.h). Pauses between attempts grow, and share a budget, so that retries do not overload a
// cluster in trouble (backoff.h).
//
// The files, in reading order:
//
//     coordinator.h        what callers can ask; the checks before a first attempt
//     retrying_call.h      one question with all its attempts
//     router.h             chooses the branch and the node
//     sessions.h           checks and advances the client's session
//     trip.h               serves an attempt from a replica on this reactor
//     reactor_channels.h   carries an attempt to another reactor of this node
//     question.h           the bytes of an attempt at another node
//     outstanding.h        the writes that still wait for their answers
//     execute_each.cc      divides a pipeline or an MGET by partition, and keeps its order
//     keys.cc              scans, counts and clears all partitions of a keyspace
//     polls.h              tells followers that are read from how fresh they are
//     border.h             keeps pinned keys inside their regions
//     heat.h               samples the partitions and keys that are used most
#pragma once
