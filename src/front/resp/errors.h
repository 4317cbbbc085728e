// What a client is told when a request fails, or when a failover has lost what it has seen.
#pragma once

#include "resp/command.h"

namespace distkv::resp {

// What clients are told when the cluster could not do what they asked. The first word is what
// programs look at.
//
//     kInvalid           its own text ("NOPERM ...", "WRONGTYPE ..."); without a code: "ERR ..."
//     kNotFound          ERR
//     kRetry             TRYAGAIN: nothing happened. Clients of Redis Cluster repeat by themselves.
//     kRedirect, a read  LAGGING: nothing happened, and the client wants no other region to answer
//     kUnknown, a write  UNKNOWN: it may have happened, or may still happen. Redis has no word for
//                        this (it closes the connection); a library passes it on as an error.
//     kUnknown, a read   TRYAGAIN: nothing is lost by asking again
//     kFull              OOM: writes are refused, reads and removals go on
//     kCorrupt           ERR

std::string error_text(const Error& error, bool writes);

// A failover may have lost what a connection has written or read (model::Losses). The functions
// below see to it that the connection hears of that once.

// Answers LOST, and returns true, if the connection must hear of a loss before this command.
bool tells_loss(Turn& turn);

// Call it with each error of the cluster before it goes to the client. It improves the message
// about a dropped keyspace, and records a LOST as reported so that it is not reported twice.
void note_failure(RespService& service, Connection& client, Error& error);
// Calls note_failure(), and writes the error as the reply.
void say_failure(Turn& turn, Error error, bool writes);

}  // namespace distkv::resp
