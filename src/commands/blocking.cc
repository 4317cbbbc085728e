#include "commands/blocking.h"

#include <cmath>

#include "base/codec.h"
#include "base/limits.h"
#include "commands/real.h"
#include "commands/words.h"

namespace distkv::commands {

base::Result<Wait> wait_of_seconds(base::ByteView timeout) {
    const std::optional<long double> seconds = parse_real(timeout);
    if (!seconds) {
        return refuse("ERR timeout is not a float or out of range");
    }
    const long double ms = std::ceil(*seconds * 1000);
    if (ms < 0) {
        return refuse("ERR timeout is negative");
    }
    if (ms >= static_cast<long double>(INT64_MAX)) {
        return refuse("ERR timeout is out of range");
    }
    return Wait{.timeout_ms = static_cast<std::uint64_t>(ms)};
}

base::Bytes encode(const Blocked& blocked) {
    base::Encoder out;
    out.varint(blocked.wait.timeout_ms);
    out.varint(blocked.wait.words.size());
    for (const base::Bytes& word : blocked.wait.words) {
        out.bytes(word);
    }
    return std::move(out).take().append(blocked.reply);
}

base::Result<Blocked> decode_blocked(base::ByteView answer) {
    base::Decoder in(answer);
    Blocked blocked;
    blocked.wait.timeout_ms = TRY(in.varint());
    for (std::uint64_t left = TRY(in.varint()); left > 0; --left) {
        blocked.wait.words.emplace_back(TRY(in.bytes(base::limits::kValueBytesMax)));
    }
    blocked.reply = in.rest();
    return blocked;
}

}  // namespace distkv::commands
