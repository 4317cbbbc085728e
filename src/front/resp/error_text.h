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
#pragma once

#include "base/prelude.h"

namespace distkv::resp {

std::string error_text(const Error& error, bool writes);

}  // namespace distkv::resp
