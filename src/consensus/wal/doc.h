// A reactor has replicas of many Raft groups, and each must sync its entries before it acknowledges
// them. A file for each group would take a sync for each. So all groups of a reactor share one
// write-ahead log, and one sync serves all that are waiting. That is group commit, over a shared
// log as in Bigtable and in TiKV's Raft Engine. The store above it has no log of its own.
//
// **What differs from the log of the Raft paper.** There, each replica has an array of entries that
// it may overwrite. Here nothing is overwritten: an entry, a truncation, a cut and a new vote are
// all records that are appended. An index in memory says where the present entries of each group
// are, and a start rebuilds it by applying all records in their order. A record may undo an earlier
// one, so segments are freed oldest first. What a slow group still needs from the oldest is written
// again at the end.
//
// **Telling a torn tail from corruption.** The paper assumes that what was synced stays. A log that
// cuts itself off at the first bad checksum would drop acknowledged entries in silence, and its
// replica could then help to elect a leader without them (Alagappan et al., FAST 2018). This log
// therefore begins a block only when the block before it is durable. A valid block thus proves that
// all earlier ones were durable, and that damage there is corruption. The log reports it with the
// group and the range of entries, so that Raft can repair them. A broken block with no valid one
// behind it is an unfinished tail, and is cut off. An idle writer adds an empty block, so the last
// real one does not stay the last for long.
//
// Checksums include the position in the log, so old bytes in a reused segment cannot pass for new
// records.
//
// **Failures of the disk.** A write that finds no space is taken back before its caller hears of
// it, and all writes behind it are refused too. So the log never has a gap. After any other error
// it is unknown what the disk holds, and a second sync could falsely succeed. The log then ends,
// and the next start writes the last block again before it relies on it.
//
// The files, in reading order:
//
//     log.h             the log as its callers see it, and its one writer
//     record.h          the records; format.h has the bytes of blocks and segments
//     index.h           where the records of all groups are; group_log.h is the part of one group
//     segment_files.h   the files: recovery, appending and reading
//     collector.h       decides when segments are freed, and copies their live records forward
//     scan.h            finds the blocks and the damage in a segment; segments.h has its header
#pragma once
