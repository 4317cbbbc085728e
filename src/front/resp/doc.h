// Serves the protocol of Redis to clients.
//
// Clients of Redis expect one server that runs their commands one after the other. Here the keys
// are spread over partitions, and each write takes a round of replication. A session bridges that:
// it sends the commands that arrive together to their partitions together, and writes the replies
// in the order of the requests. pipeline.h says which order of effects a client can rely on.
//
// What holds for every connection:
//   - Each command passes admit() in rights.h before it is queued, planned or run.
//   - Replies keep the order of their requests, and a push never overtakes the reply to a command
//     that has begun.
//   - Its buffers are bounded. Nothing is read while replies wait to be sent.
//   - An error says whether the command may have taken effect (errors.h). If a failover may have
//     lost what the connection has written or read, it is told so once.
//
// The module reaches the cluster only through service::Cluster, so its tests run on a fake one
// (lab/memory_cluster). What commands do to keys is not here, but in `commands`.
//
// To add a command on keys, see commands/doc.h. To add one that the node answers itself, such as
// ECHO, write its function in a file of handlers/, declare it in handlers/handlers.h, and give it a
// row in command_table.cc. Add its name to kOnlyForNodes in commands/gate.cc, unless `commands` has
// a row for it that scripts can use. Then go on at step 3 of commands/doc.h.
//
//   server.h, session.h         the listener, and one connection from its first byte to its last
//   connection.h                what a client has said about itself: login, keyspace, level,
//                               transaction
//   command.h, command_table.h  the ways in which a command is executed, and all rows
//   rights.h                    who a connection is, and what it may do
//   answer.h, pipeline.h        commands on keys: one by one, and together
//   errors.h                    what a client is told when a request fails
//   blocking.cc, pause.h        how a connection waits for a key, or through CLIENT PAUSE
//   service.h                   what the connections of a reactor share, which is all of the
//                               following
//   events/                     blocked clients, channels, client-side caching, notices of
//                               departure
//   scripting.h, sequences.h, statistics.h
//                               known scripts, leased numbers, the figures of INFO
//   handlers/                   the commands that a node answers itself
#pragma once
