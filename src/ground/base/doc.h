// What all other modules are written in: errors, checks, encodings and limits. It depends on no
// other module.
//
// Failures are of two kinds, and are never mixed. When the world misbehaves (a peer is gone, a disk
// is full, a request is wrong), a function returns a Result. When our own code has broken an
// invariant, CHECK stops the process, in release builds too, so that it acknowledges nothing more.
// No code of ours throws. Bytes from a disk, a peer or a client are always of the first kind: every
// decoder checks its bounds.
//
// As in TigerBeetle, every queue and message has a limit, and a seed alone decides all randomness.
//
//   prelude.h          what every file has: the usual containers, Result, CHECK, ids, limits
//   result.h, check.h  the two kinds of failure; TRY and fail()
//   bytes.h, id.h      the type of keys and values; ids that cannot be confused with each other
//   limits.h           each limit that a client or a peer can meet, with its reason
//   codec.h            integers and byte strings on disk and wire
//   fields.h           one list of fields that both writes and reads a format
//   rng.h, mutant.h    deterministic randomness; planted bugs, which prove that checkers work
//   log.h              structured log lines
//   crc32c.h, digits.h, glob.h, id_map.h, overloaded.h, suggestion.h, version.h
//                      what their names say
#pragma once
