#include "os/log_sink.h"

#include "time/hlc.h"

namespace distkv::os {

base::Log::Sink stamped_sink(const world::Address& who, base::Log::Sink lines) {
    if (!lines) {
        return {};
    }
    return [name = to_string(who), lines = std::move(lines)](std::string_view line) {
        const auto now = std::chrono::system_clock::now().time_since_epoch();
        std::string text = time::to_string(WallTime(std::chrono::nanoseconds(now)));
        text.append(" ").append(name).append(" ").append(line);
        lines(text);
    };
}

}  // namespace distkv::os
