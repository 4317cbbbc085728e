#include "peer/once.h"

namespace distkv::peer {

namespace {

// More questions than one start ever asks, and far less than the gap between two random starts.
constexpr std::uint64_t kOfOneStart = std::uint64_t{1} << 40U;

std::uint64_t distance(std::uint64_t one, std::uint64_t other) {
    return one > other ? one - other : other - one;
}

}  // namespace

Once::Start& Once::start_of(std::uint64_t number) {
    const auto found = std::ranges::find_if(starts_, [&](const Start& start) {
        return start.newest != 0 && distance(start.newest, number) < kOfOneStart;
    });
    if (found != starts_.end()) {
        return *found;
    }
    std::ranges::rotate(starts_, starts_.end() - 1);
    starts_.front() = {.newest = number, .came = {}};
    return starts_.front();
}

bool Once::is_first(std::uint64_t number) {
    Start& start = start_of(number);
    if (number + kWindow <= start.newest) {
        return false;
    }
    if (number > start.newest + kWindow) {
        start.came.reset();
        start.newest = number;
    }
    for (; start.newest < number; ++start.newest) {
        start.came.reset((start.newest + 1) % kWindow);
    }
    const bool first = !start.came.test(number % kWindow);
    start.came.set(number % kWindow);
    return first;
}

}  // namespace distkv::peer
