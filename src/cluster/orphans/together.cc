#include "orphans/together.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/check.h"

namespace distkv::orphans {

namespace {

constexpr std::size_t kTogetherBytesMax = std::size_t{3} << 20;
constexpr std::size_t kListEntryBytesMax = 2048;  // Without its key.

}  // namespace

bool are_of_one_request(const Orphan& one, const Orphan& other) {
    return one.has_request() && one.part == Part::kNone && one.write.request == other.write.request;
}

std::size_t count_of_step(std::span<Orphan* const> orphans) {
    CHECK(!orphans.empty());
    std::map<base::ByteView, std::size_t> largest;  // A repair writes one value for each key.
    std::size_t list_bytes = 0;
    std::size_t repair_bytes = 0;
    std::size_t in_whole_requests = 0;
    for (std::size_t i = 0; i < orphans.size(); ++i) {
        const Orphan& one = *orphans[i];
        if (i > 0 && !are_of_one_request(one, *orphans[i - 1])) {
            in_whole_requests = i;
        }
        list_bytes += one.key.size() + kListEntryBytesMax;
        const std::size_t value = std::max<std::size_t>(one.value.size(), one.value_bytes);
        if (std::size_t& known = largest[one.key]; value > known) {
            repair_bytes += value - std::exchange(known, value);
        }
        if (list_bytes > kTogetherBytesMax ||
            (largest.size() > 1 && repair_bytes > kTogetherBytesMax)) {
            CHECK(i > 0, "one orphan always fits");
            return in_whole_requests > 0 ? in_whole_requests : i;
        }
    }
    return orphans.size();
}

void open_all_or_none(std::span<Orphan* const> orphans) {
    const auto open = std::ranges::find(orphans, State::kOpen, &Orphan::state);
    if (open != orphans.end()) {
        withdraw_repairs(orphans,
                         "a rule could apply half of what lost requests wrote together; "
                         "first resolve the open orphan " +
                             (*open)->id());
    }
}

void withdraw_repairs(std::span<Orphan* const> orphans, const std::string& why) {
    for (Orphan* one : orphans) {
        if (one->state == State::kResolving) {
            one->state = State::kOpen;
            one->note = why;
            one->repair = {};
        }
    }
}

}  // namespace distkv::orphans
