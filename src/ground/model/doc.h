// The types that the layers of a node pass to each other, and their encodings. The module has
// almost no behaviour. It exists so that the front, the coordinator and the partitions share one
// vocabulary without including each other.
//
// Most of these types travel between nodes or lie on disk, and nodes of two releases serve side by
// side during an upgrade. So the numbers of an enum never change, a variant grows only at its end,
// and a new format waits for its feature level (feature_level.h). Decoders take untrusted bytes,
// and enforce the limits on any sender.
//
//   key_name.h, slot.h          the name of a key; its slot, as in Redis Cluster, and its partition
//   origin.h, version_vector.h  who has made a write, and which writes have been seen
//   op.h                        the operations on one key, and their answers
//   level.h, context.h          consistency levels; all that travels with a request
//   request.h                   a request to a partition, and its reply
//   session_token.h             what a client has seen, and whether a failover may have lost it
//   entry_header.h              what precedes the effects in each entry of a partition's log
//   feature_level.h             which formats may be written
//   mode.h, memory_limit.h, prefixes.h
//                               what a keyspace allows, holds, and leaves to its children
//   hidden.h                    keys that hold the state of locks, sequences and the like
//   scan.h, past.h, journal.h, event.h
//                               the other questions that a partition answers
//   explanation.h               the steps of a request, for EXPLAIN
//   shared_settings.h           texts of which every node has a copy
#pragma once
