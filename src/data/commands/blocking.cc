#include "commands/blocking.h"

#include "commands/words.h"

namespace distkv::commands {

Result<Wait> wait_of_seconds(ByteView timeout) {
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

Result<Wait> wait_of_ms(ByteView timeout) {
    const Result<std::int64_t> ms = integer_in(timeout);
    if (!ms || *ms < 0) {
        return refuse(ms ? "ERR timeout is negative"
                         : "ERR timeout is not an integer or out of range");
    }
    return Wait{.timeout_ms = static_cast<std::uint64_t>(*ms)};
}

void fields(auto& f, base::Like<Blocked> auto& blocked) {
    f(blocked.wait.timeout_ms);
    f.list(blocked.wait.words, base::kUnbounded, "word",
           base::BytesUpTo{base::limits::kValueBytesMax});
    f.rest(blocked.reply);
}

Bytes encode(const Blocked& blocked) {
    return base::to_bytes(blocked);
}

Result<Blocked> decode_blocked(ByteView answer) {
    return base::from_bytes<Blocked>(answer);
}

}  // namespace distkv::commands
