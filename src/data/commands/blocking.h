// Commands that wait for a key, such as BLPOP. They never wait in a partition: one that finds
// nothing says how long its client wants to wait, and its node asks again when a key changes.
// In a transaction or a script they answer at once, as after their timeout.
//
// What a blocking command asks for when it finds nothing. A key of another type is an error only in
// the first attempt; once the client waits, such a key counts as missing, as in Redis.
#pragma once

#include "base/prelude.h"

namespace distkv::commands {

struct Wait {
    std::uint64_t timeout_ms = 0;  // 0: for ever.
    // What to ask from now on, if not the same words: XREAD replaces `$` by the id that it means.
    std::vector<Bytes> words;
};

// These parse a timeout: in seconds, such as "0.5", or in whole milliseconds. kInvalid has Redis's
// text.
Result<Wait> wait_of_seconds(ByteView timeout);
Result<Wait> wait_of_ms(ByteView timeout);

// The answer to a model::Call that `did_nothing`.
//
//     varint timeout; varint number of words, then bytes of each; the reply: all the rest
struct Blocked {
    Wait wait;
    ByteView reply;  // The reply to send on timeout.
};
Bytes encode(const Blocked& blocked);
Result<Blocked> decode_blocked(ByteView answer);

}  // namespace distkv::commands
