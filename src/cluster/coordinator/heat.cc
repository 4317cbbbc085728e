#include "coordinator/heat.h"

namespace distkv::coordinator {

using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t kSampleEvery = 128;
constexpr time::Duration kHeatPeriod = 5s;
constexpr std::size_t kHotKeysMax = 128;
constexpr std::uint64_t kHotReadsPerSecond = 200;

}  // namespace

// A fixed step could fall in with the rhythm of a client.
bool Heat::draw_next() {
    until_sample_ = 1 + rng_.below((2 * kSampleEvery) - 1);
    return true;
}

void Heat::advance(time::MonoTime now) {
    if (now - turned_at_ >= 2 * kHeatPeriod) {
        former_ = present_ = {};
        turned_at_ = now;
    } else if (now - turned_at_ >= kHeatPeriod) {
        former_ = std::exchange(present_, {});
        turned_at_ += kHeatPeriod;
    }
}

// In a full table each key loses a count (Misra and Gries, 1982). One with 1 % of the uses stays.
void Heat::add(const Partition& partition, base::ByteView key, bool writes, time::MonoTime now) {
    advance(now);
    const auto kind = writes ? &Uses::writes : &Uses::reads;
    auto& keys = present_.keys;
    ++(present_.partitions[partition].*kind);
    ++(keys[{partition, base::Bytes(key.substr(0, kKeyBytesMax))}].*kind);
    if (keys.size() > kHotKeysMax) {
        for (auto& [name, uses] : keys) {
            --(uses.reads > uses.writes ? uses.reads : uses.writes);
        }
        std::erase_if(keys, [](const auto& at) { return at.second.reads + at.second.writes == 0; });
    }
}

std::uint64_t Heat::rate_of(std::uint64_t samples, time::MonoTime now) const {
    const time::Duration span = now - turned_at_ + (former_.partitions.empty() ? 0s : kHeatPeriod);
    return samples * kSampleEvery * 1000 /
           static_cast<std::uint64_t>(std::max<time::Duration>(span, 1s) / 1ms);
}

Heat::Table Heat::rates(time::MonoTime now) {
    advance(now);
    const auto join = [&](auto both, const auto& more) {
        for (const auto& [name, uses] : more) {
            both[name].reads += uses.reads;
            both[name].writes += uses.writes;
        }
        // One or two samples are chance.
        std::erase_if(both, [](const auto& at) { return at.second.reads + at.second.writes < 3; });
        for (auto& [name, uses] : both) {
            uses = {rate_of(uses.reads, now), rate_of(uses.writes, now)};
        }
        return both;
    };
    return {join(former_.partitions, present_.partitions), join(former_.keys, present_.keys)};
}

bool Heat::is_hot(const Partition& partition, time::MonoTime now) {
    advance(now);
    std::uint64_t reads = 0;
    for (const Table* const table : {&former_, &present_}) {
        const auto found = table->partitions.find(partition);
        reads += found == table->partitions.end() ? 0 : found->second.reads;
    }
    return rate_of(reads, now) >= kHotReadsPerSecond;
}

}  // namespace distkv::coordinator
