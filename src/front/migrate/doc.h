// Moves keys from Redis or Valkey into a keyspace, and out again. It runs in the program `distkv`,
// so a node parses no file of Redis, and holds none of its passwords.
//
// An application should be able to move without losing a write, and almost without a pause. So an
// import can act as a replica of Redis: it loads the RDB that answers its PSYNC, and then applies
// the commands that follow. Meanwhile it compares both sides. The keyspace stays closed to clients
// until the operator finishes the import, and both sides have been found equal.
//
// The import may be killed at any point, and no command must then be applied twice. It writes by a
// *fill* (commands/copies/fill.h), whose steps are numbered, and of which each partition skips
// those that it has had. A *note* in the keyspace pairs a step that all partitions have reached
// with the offset in Redis's stream at that step. A later run asks Redis for the commands from that
// offset, and gives them the same numbers again. A command that cannot be translated stops the
// import, and is never skipped. docs/decisions/0046-moving.md has the reasons.
//
//   import.h          the three kinds of import, and how one is finished
//   keyspace.h        the keyspace, as its nodes show it over HTTP
//   link.h, source.h  a connection to Redis; the questions to a server or a cluster of them
//   rdb/reader.h      reads an RDB or a DUMP in pieces, with bounded memory
//   load.h, note.h    writes batches of steps, and remembers how far they have come
//   translate.h       turns the commands of the replication stream into steps
//   follow.cc         the import that follows its source
//   comparison.h      compares both sides while they change
//   export.h          writes a keyspace as commands for Redis
#pragma once
