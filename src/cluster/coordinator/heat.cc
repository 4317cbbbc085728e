#include "coordinator/heat.h"

namespace distkv::coordinator {

namespace {

constexpr std::uint64_t kSampleEvery = 128;
constexpr std::uint64_t kSamplesOfEachWeight = 8;
constexpr Duration kHeatPeriod = 5s;
constexpr std::size_t kHotKeysMax = 128;
constexpr std::uint64_t kHotReadsPerSecond = 200;

}  // namespace

// Each period begins with every operation and then thins out, so that a light load is seen too.
// A fixed step could fall in with the rhythm of a client.
bool Heat::draw_next() {
    weight_ = std::exchange(next_weight_, 1 + (drawn_ / kSamplesOfEachWeight));
    if (next_weight_ < kSampleEvery) {
        ++drawn_;
    }
    until_sample_ = static_cast<std::uint16_t>(1 + rng_.below((2 * next_weight_) - 1));
    return true;
}

void Heat::advance(MonoTime now) {
    if (now - turned_at_ >= 2 * kHeatPeriod) {
        former_ = present_ = {};
        turned_at_ = now;
        drawn_ = 0;
    } else if (now - turned_at_ >= kHeatPeriod) {
        former_ = std::exchange(present_, {});
        turned_at_ += kHeatPeriod;
        drawn_ = 0;
    }
}

// In a full table each key loses a count (Misra and Gries, 1982). One with 1 % of the uses stays.
void Heat::add(const Partition& partition, ByteView key, bool writes, MonoTime now) {
    advance(now);
    const auto kind = writes ? &Uses::writes : &Uses::reads;
    auto& keys = present_.keys;
    present_.partitions[partition].*kind += weight_;
    if (rng_.below(kSampleEvery) >= weight_) {
        return;  // Each count of a key stands for kSampleEvery operations.
    }
    ++(keys[{partition, Bytes(key.substr(0, kKeyBytesMax))}].*kind);
    if (keys.size() > kHotKeysMax) {
        for (auto& [name, uses] : keys) {
            --(uses.reads > uses.writes ? uses.reads : uses.writes);
        }
        std::erase_if(keys, [](const auto& at) { return at.second.reads + at.second.writes == 0; });
    }
}

std::uint64_t Heat::rate_of(std::uint64_t uses, MonoTime now) const {
    const Duration span = now - turned_at_ + (former_.partitions.empty() ? 0s : kHeatPeriod);
    return uses * 1000 / static_cast<std::uint64_t>(std::max<Duration>(span, 1s) / 1ms);
}

Heat::Table Heat::rates(MonoTime now) {
    advance(now);
    const auto join = [&](auto both, const auto& more) {
        for (const auto& [name, uses] : more) {
            both[name].reads += uses.reads;
            both[name].writes += uses.writes;
        }
        return both;
    };
    Table all{join(former_.partitions, present_.partitions), join(former_.keys, present_.keys)};
    // One or two samples of a key are chance.
    std::erase_if(all.keys, [](const auto& at) { return at.second.reads + at.second.writes < 3; });
    for (const auto kind : {&Uses::reads, &Uses::writes}) {
        for (auto& [name, uses] : all.keys) {
            uses.*kind = rate_of(uses.*kind * kSampleEvery, now);
        }
        std::uint64_t sum = 0;  // Rounding each partition alone would lose a load that is spread.
        for (auto& [name, uses] : all.partitions) {
            const std::uint64_t before = rate_of(sum, now);
            sum += uses.*kind;
            uses.*kind = rate_of(sum, now) - before;
        }
    }
    return all;
}

bool Heat::is_hot(const Partition& partition, MonoTime now) {
    advance(now);
    std::uint64_t reads = 0;
    for (const Table* const table : {&former_, &present_}) {
        const auto found = table->partitions.find(partition);
        reads += found == table->partitions.end() ? 0 : found->second.reads;
    }
    return rate_of(reads, now) >= kHotReadsPerSecond;
}

}  // namespace distkv::coordinator
