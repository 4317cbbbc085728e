// What commands do to keys. This module gives each command of Redis its meaning, and knows nothing
// of connections, replicas or disks.
//
// Replicas must end up with the same data, although a command may depend on the time, on chance or
// on a script. So a command is *evaluated once*, by the leader of its partition, and only its
// effects are replicated: the cells of `crdt` that it has written. Redis replicates the effects of
// its scripts for the same reason.
//
// A request runs in a Workspace, which loads the parts of keys that its commands ask for, and
// collects what they write. Nothing here waits. If a part is not in memory, the workspace is
// *spoiled*: its owner throws it away, fetches the part, and evaluates the request again from the
// start. Three rules follow for every command:
//   - It has no effect outside the workspace and its reply, because it may run several times.
//   - It takes the time and random numbers from the workspace, never from the machine.
//   - It refuses a client's mistake before it changes anything, because the other commands of the
//     request go on.
//
// ---- Adding a command
//
// Suppose that DistKV lacked HSTRLEN key field, which returns the length of a field's value.
//
// 1. Write its function in the file of its family, here collections/hashes.cc. The words have been
//    counted, and the client's rights checked. TRY passes errors on, such as WRONGTYPE.
//
//        Result<void> hstrlen(Invocation& call) {
//            Collection hash = TRY(Collection::open(call.keys, call.words[1], crdt::Type::kMap));
//            call.out.integer(std::ssize(TRY(hash.get(call.words[2])).value_or("")));
//            return {};
//        }
//
//    To refuse, `return refuse("ERR ...")`; words.h also parses numbers and options. A command that
//    writes changes the collection, and then calls call.keys.notify(), as hincrby does. Note that
//    size() and items() include the fields of a hash that have expired.
//
// 2. Add its row to the table at the end of that file (table.h explains the columns and flags):
//
//        {"hstrlen", 3, kReadonly | kFast, kOneKey, "hash", "3.2.0",
//         "Returns the length of a field's value.", hstrlen},
//
//    Now it works alone, in pipelines, in MULTI, in scripts and over HTTP, and COMMAND lists it.
//
// 3. Name its arguments for the hints of `distkv cli`, in cli/shell/syntax.cc:
//
//        {"hget hexists hstrlen", "key field"},
//
// 4. Give it valid arguments in tests/pairs/commands.txt, which tries it in each kind of keyspace:
//
//        HGET,HEXISTS,HSTRLEN,HDEL,HMGET $hash a
//
// 5. If Redis has it, add a pattern to resp/testdata/redis/hashes.txt. Random commands are drawn
//    from it, and the answers compared with those of a real Redis:
//
//        HSTRLEN <key> <field>
//
//    If Redis lacks it, its version in the row is "-", and a unit test must check its answers.
//
// 6. Run `./dev rewrite`, which adds it to docs/reference/commands.md, and `./dev test --fast`.
//    The tests of steps 4 and 5 run with `./dev test --only pairs same_as_redis`.
//
// Only some commands need more:
//   - gate.cc lists the commands of Redis that DistKV lacks. If yours is there, take it out.
//   - A command needs the right to write its keys if it writes, and else the right to read them.
//     permit.cc lists the exceptions. HSTRLEN is one: it shows only a size.
//   - active/rules.cc says how concurrent writes of several regions merge, and which commands a
//     keyspace with mode=active refuses. Most commands are covered by the rule of their group.
//   - A new family declares its rows in families.h, and joins kFamilies in table.cc.
//   - A command that needs no partition, such as PING, belongs to `resp`: see resp/doc.h.
//
// GET, SET, DEL, EXPIRE and their closest relatives have rows too, but are *plans* (plan.h): the
// client's node turns their words into typed actions (model/op.h). HTTP builds the same actions,
// and an MGET can be divided among partitions. The actions are a format on the wire, so write a new
// command as above. strings/conditional.cc shows how such a command reads and writes strings.
//
// ---- The files, in reading order
//
//   table.h, families.h     the rows, and how a name finds its row
//   gate.h, permit.h        what every command passes first: its arity, its caller, the user's
//                           rights
//   request.h               the one loop over the operations of a request
//   workspace.h, source.h   the keys of a request, and where they are loaded from
//   words.h, replies.h      reading arguments, and writing replies
//   plan.h, evaluate.h      plans, and what their actions do to a key
//   strings/, keys/         strings, bits and HyperLogLogs; commands on keys of any type
//   collections/            hashes, sets and lists, and the B+tree that orders their elements
//   sorted_sets/, streams/  sorted sets and GEO; streams, consumer groups and event streams
//   scripts.h, blocking.h, scan.h, publish.cc
//                           EVAL, BLPOP, HSCAN, PUBLISH and their relatives
//   coordination/           idempotency keys, locks, reservations, sequences and sagas
//   active/                 merging the writes of other regions, and the log of conflicts
//   labels.h, copies/       changes as feeds show them; reading and writing keys for backups and
//                           views
#pragma once
