#include "resp/error_text.h"

namespace distkv::resp {

namespace {

// "WRONGTYPE Operation ...": a word of capitals, then more.
bool begins_with_code(std::string_view text) {
    const std::size_t blank = text.find(' ');
    return blank != 0 && blank != std::string_view::npos &&
           std::ranges::all_of(text.substr(0, blank),
                               [](char each) { return each >= 'A' && each <= 'Z'; });
}

}  // namespace

std::string error_text(const Error& error, bool writes) {
    switch (error.code) {
        case Errc::kInvalid:
        case Errc::kOrphaned:
        case Errc::kSessionLost:
            return begins_with_code(error.detail) ? error.detail : "ERR " + error.detail;
        case Errc::kNotFound:
            return "ERR " + error.detail;
        case Errc::kRedirect:
            if (!writes) {
                return "LAGGING nothing happened, the nearest region lags: " + error.detail;
            }
            [[fallthrough]];
        case Errc::kRetry:
            return "TRYAGAIN nothing happened, try again later: " + error.detail;
        case Errc::kUnknown:
            return writes ? "UNKNOWN whether the write has happened: " + error.detail +
                                "; only a harmless write, or one with an idempotency key, is safe "
                                "to repeat"
                          : "TRYAGAIN the read was not answered: " + error.detail;
        case Errc::kFull:
            return begins_with_code(error.detail)
                       ? error.detail
                       : "OOM nothing happened, there is no room for writes: " + error.detail;
        case Errc::kCorrupt:
            break;
    }
    return "ERR the stored data is corrupt: " + error.detail;
}

}  // namespace distkv::resp
