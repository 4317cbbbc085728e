// An auditor wants to know that the history of a keyspace has not been changed afterwards, even by
// an administrator of the nodes. A developer wants to know which writes have led to a value. The
// journal has the facts for both. This module makes it tamper-evident, and traces keys through it.
//
// Each replica of an audited keyspace hashes the changes in its journal into a chain, and its node
// signs that chain, as in the linked timestamps of Haber and Stornetta (1991). Root on a node can
// sign another history, so signatures that stay in the cluster prove nothing. The program therefore
// collects them in an *anchor*, which the auditor keeps elsewhere. To verify, it reads the journal
// of each replica, hashes it again, and compares the result with the anchor. A change up to the
// anchor that was altered, added or removed gives another hash.
//
// Two invariants keep this cheap and free of false alarms. No write waits for a signature: the
// notary follows the journal in the background, and after a crash it goes on from its file. And it
// hashes only up to the safe time, below which no further change appears, so all honest replicas
// come to the same hashes. If a failover loses writes, the chain is taken back to what was kept,
// and the verification tells such a loss from tampering.
//
// The files, in reading order:
//
//     chain.h   the hash chain, a signed statement of it, and the node's key
//     notary.h  the part of a node that keeps and signs the chains
//     api.h     the operations; routes.h answers them, and trace.cc orders the writes of keys
//     verify.h  takes an anchor and verifies against it; this runs in the program
#pragma once
