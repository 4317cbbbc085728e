// A failover with loss leaves writes behind that only the old home has. When that region returns,
// it must take the new home's data, which would erase them in silence. This module finds those
// writes, the *orphans*, lists them where an operator can see them, and writes them again if a rule
// of the keyspace says so. MongoDB's rollback files serve the same purpose, but leave the repair to
// the operator.
//
// A branch knows its *cutoff*, the stamp up to which it agrees with the present home, from the
// lists of reigns (partition/state/reigns.h). Its leader reads its log beyond that stamp. The
// orphans go into an ordinary keyspace of their own, so the list is replicated as all data is, and
// stays in the regions of its keyspace. The replicas of a dropped active region, and a voter whose
// group has gone on from an old disk, list their writes in the same way.
//
// **Why no lost write vanishes unlisted.** A branch that holds writes beyond its cutoff refuses a
// copy, and takes nothing back, until its leader has listed them. A dropped or diverged replica is
// destroyed only after its listing. Where the log no longer has the writes, the list says so by a
// gap, and gets what the store still shows. The listing keeps no state: an orphan is named by its
// request and its key, and is written only if it is absent. So after a crash or an election the
// next leader simply lists again. A replica that may have orphans and cannot tell which stops its
// node, and so keeps its disk.
//
// **Why no write takes effect twice.** The client of a lost write may have retried it at the new
// home, or may still do so. So the new home is asked for the fate of each write (fates.h). It says
// that the request has run there, or it makes sure that the request never will. If it no longer
// knows, the orphan is marked as unsure, and no rule applies to it unless an operator insists. A
// second failover can bring a listed write back, so the home is asked again before each resolution,
// and a repair is not sent if an epoch has changed since.
//
// A repair is a request whose id is saved in the list before it is sent. Any node can repeat it
// after a crash, and the partition recognises the retry. It watches the versions of the keys that
// it overwrites, so it cannot undo a write that the rule has not seen. All keys of one lost request
// share one repair, so no client sees half of an MSET. The parts of a lost transaction over several
// partitions are left to the operator.
//
// The files, in reading order:
//
//     orphan.h           one lost write to one key, and what has become of it
//     worker.h           what a node does by itself: lists orphans, and applies the rule
//     search.h           finds the orphans in a log and a store
//     fates.h            asks the homes whether they have those writes
//     list.h             the keyspace that holds the orphans
//     rule.h             what a rule makes of the orphans of a key, and of a request
//     resolve.h          saves and sends the repairs
//     active/dropped.h   lists the writes of a dropped active region
#pragma once
