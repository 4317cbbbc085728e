#include "partition/replica/cache.h"

#include "model/scan.h"

namespace distkv::partition {

using model::Eviction;

namespace {

constexpr std::size_t kWays = 8;
constexpr std::int64_t kPlacesMin = 64;
constexpr std::int64_t kPlacesMax = 32'768;  // 512 KiB.

constexpr std::int64_t kSamplesOfOne = 5;  // Samples per evicted key, as in Redis.
constexpr std::size_t kAtOnce = 100;
constexpr std::uint64_t kBytesAtOnce = std::uint64_t{4} << 20;  // Evicted keys are loaded.

std::uint32_t hash_of(ByteView key) {
    return static_cast<std::uint32_t>(model::scan_hash(key));
}

Uses::Worth worth_of(const Cache::Candidate& one, const Uses& uses, Eviction by, Hlc now) {
    if (one.key.expired) {
        return {0, 0};
    }
    if (by == Eviction::kVolatileTtl) {
        return {1, one.key.expires_ms.value_or(UINT64_MAX)};
    }
    if (!model::goes_by_use(by)) {
        return {1, one.lot};
    }
    const auto [count, at] = uses.worth_of(one.hash, by, now);
    return {1 + count, std::max(at, one.key.written.word)};
}

}  // namespace

// ---- Uses

std::uint32_t Uses::Use::count_at(Hlc now) const {
    constexpr std::uint64_t kMinuteUs = 60'000'000;
    const std::uint64_t minutes =
        (std::max(now, at).micros() / kMinuteUs) - (at.micros() / kMinuteUs);
    return minutes >= 32 ? 0 : count >> minutes;
}

Uses::Worth Uses::Use::worth(Eviction by, Hlc now) const {
    return {model::goes_by_frequency(by) ? count_at(now) : 0, at.word};
}

Uses::Use& Uses::place_for(std::uint32_t hash, Eviction by, Hlc now) {
    CHECK(std::has_single_bit(places_.size()), "the ways of a hash lie within the table");
    const auto ways = std::span(places_).subspan(hash * kWays % places_.size(), kWays);
    if (const auto found = std::ranges::find(ways, hash, &Use::hash); found != ways.end()) {
        return *found;
    }
    const auto worth = [&](const Use& use) { return use.worth(by, now); };
    return *std::ranges::min_element(ways, {}, worth) = Use{.hash = hash};
}

void Uses::note(ByteView key, Eviction by, Hlc now, std::int64_t keys) {
    const auto wanted = static_cast<std::size_t>(std::clamp(4 * keys, kPlacesMin, kPlacesMax));
    if (places_.size() < wanted) {
        const auto before = std::exchange(places_, std::vector<Use>(std::bit_ceil(wanted)));
        for (const Use& use : before) {
            if (use.count > 0) {
                place_for(use.hash, by, now) = use;
            }
        }
    }
    Use& use = place_for(hash_of(key), by, now);
    use.count = std::min(use.count_at(now), UINT32_MAX - 1) + 1;
    use.at = now;
}

Uses::Worth Uses::worth_of(std::uint32_t hash, Eviction by, Hlc now) const {
    if (places_.empty()) {
        return {};
    }
    const auto ways = std::span(places_).subspan(hash * kWays % places_.size(), kWays);
    const auto found = std::ranges::find(ways, hash, &Use::hash);
    return found == ways.end() ? Worth() : found->worth(by, now);
}

std::uint64_t Uses::count_of(ByteView key, Hlc now) const {
    return worth_of(hash_of(key), Eviction::kAllkeysLfu, now).first;
}

// ---- The size

void Cache::note_appended(std::uint64_t index, const KeyCounts& adds) {
    CHECK(appended_.empty() || appended_.back().first <= index);
    appended_.emplace_back(index, adds);
    pending_ += adds;
}

void Cache::note_applied(std::uint64_t index) {
    for (; !appended_.empty() && appended_.front().first <= index; appended_.pop_front()) {
        pending_ -= appended_.front().second;
    }
    CHECK(!appended_.empty() || pending_ == KeyCounts{});
}

void Cache::note_limit(std::uint64_t limit, std::uint64_t size) {
    if (std::exchange(limit_, limit) != limit || size <= limit) {
        allowed_ = std::max(limit, size);
    }
}

void Cache::note_freed(std::uint64_t bytes) {
    CHECK(allowed_ >= limit_);
    allowed_ -= std::min(bytes / 2, allowed_ - limit_);
}

// ---- Candidates

void Cache::add_sample(storage::ScannedKey key, base::Rng& rng) {
    CHECK(key.type != crdt::Type::kNone, "only a key that exists is evicted");
    const std::uint32_t hash = hash_of(key.name.key);
    std::erase_if(candidates_, [hash](const Candidate& each) { return each.hash == hash; });
    candidates_.push_back({.key = std::move(key), .hash = hash, .lot = rng.next()});
    --samples_owed_;
    lap_found_none = false;
}

std::span<const Cache::Candidate> Cache::choose(std::uint64_t bytes, Eviction by, Hlc now) {
    for (Candidate& each : candidates_) {
        each.worth = worth_of(each, uses, by, now);
    }
    std::ranges::sort(candidates_, {},
                      [](const Candidate& each) { return std::pair(each.worth, each.lot); });
    candidates_.resize(std::min(candidates_.size(), kCandidatesMax));
    std::size_t count = 0;
    // In a small partition, all keys are candidates. Most of them stay for another look.
    const std::size_t most = std::min(kAtOnce, (candidates_.size() + 2) / 3);
    for (std::uint64_t freed = 0; count < most && freed < std::min(bytes, kBytesAtOnce);) {
        const storage::ScannedKey& key = candidates_[count++].key;
        freed += key.bytes;
        if (key.type != crdt::Type::kString) {
            break;  // Two collections with long members may be too much for one entry.
        }
    }
    return std::span(candidates_).first(count);
}

void Cache::drop(std::size_t count) {
    CHECK(count <= candidates_.size());
    candidates_.erase(candidates_.begin(),
                      candidates_.begin() + static_cast<std::ptrdiff_t>(count));
    samples_owed_ += kSamplesOfOne * static_cast<std::int64_t>(count);
}

}  // namespace distkv::partition
