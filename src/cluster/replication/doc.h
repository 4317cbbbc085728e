// Replication between regions. One Raft group across oceans would make every write wait for an
// ocean, and would stop when too many regions are cut off. So each region has a group of its own
// for a partition, a *branch*, and this module carries committed entries from one to another.
//
// It is log shipping, as between a primary database and its standbys, except that both ends are
// Raft groups. The leader of the home sends its log, and the leader of each other branch commits
// what it receives to its own log, with its position in the home's. The position and the data thus
// change atomically, and survive any change of leader. In an active keyspace all branches send to
// each other. There a version vector takes the place of the position, as in Bayou's anti-entropy
// (Petersen et al., 1997).
//
// Invariants:
//
//   * Only committed entries leave a region, and a receipt names only what the receiver has
//     committed.
//   * Nothing here is durable. A new leader asks where the other side stands, and goes on from
//     there.
//   * Messages may be lost, repeated or reordered. The receiver's state machine takes entries only
//     where the last ones ended (partition::Followed), or only after their dependencies
//     (partition::Merger).
//   * Every message of a home names its epoch, and a branch that has learned of a later one refuses
//     it.
//   * No two clocks are compared. A branch knows its age from a reading of its own clock that the
//     home has sent back, and a home counts a standby's permission from when it sent the batch.
//
// The files, in reading order:
//
//     batch.h            the messages between a home and its branches
//     replicator.h       sends the log or a full copy, and receives them
//     history.h          notices from receipts that a home runs on an older copy of its disk
//     relay.h            a branch that cannot reach its home fetches from another branch
//     active/exchange.h  the same job between the branches of an active keyspace
//     anti_entropy.h     compares the content of regions, and repairs or reports a difference
//     packer.h, parts.h  compression; the parts of a node that all of these use
//
// Replicator, Relay and Exchange look alike, but share only the last two. The first pushes every
// entry by position, and its messages carry leases and ages. The second pulls, one call at a time.
// The third filters entries by origin, and learns of progress from vectors. Each keeps the log by
// another rule, so a common sender would be little more than two counters and many callbacks.
#pragma once
