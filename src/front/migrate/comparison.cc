#include "migrate/comparison.h"

#include "base/overloaded.h"
#include "commands/copies/stream_parts.h"
#include "commands/words.h"
#include "crdt/field.h"
#include "crdt/types/hyperloglog.h"
#include "model/hidden.h"
#include "model/journal.h"
#include "model/slot.h"

namespace distkv::migrate {

// A Digest sums up what a key holds, in a way that does not depend on how the key is cut into
// pieces. It uses std::hash, so it is valid only within one process.
//
// It leaves out what Redis does not reliably tell its replicas: consumers without pending entries,
// the times and counts of deliveries, and how many entries a group has read.
//
// It leaves out what Redis does not reliably tell its replicas: consumers without pending entries,
// the times and counts of deliveries, and how many entries a group has read.

namespace {

struct Digest {
    std::uint8_t type = 0;  // 0: the key is missing.
    std::optional<std::uint64_t> expires_ms = {};
    std::uint64_t sum = 0;
    std::uint64_t elements = 0;
    commands::stream_parts::Id last_id = {};
    std::optional<std::uint64_t> emptied_ms = {};  // When its last element expires.

    Result<void> add(const model::Change& piece);
    bool operator==(const Digest&) const = default;
};

namespace parts = commands::stream_parts;

std::uint64_t hash_of(ByteView name, ByteView value) {
    const std::hash<ByteView> hash;
    return hash(fmt::format("{} {}", hash(name), hash(value)));
}

// Redis caches a count in the header of a HyperLogLog, and DistKV always marks it as stale. That
// difference stays in the string if a command such as APPEND makes it no HyperLogLog any more.
std::uint64_t hash_of_value(ByteView value) {
    constexpr std::size_t kCountAt = 8;
    constexpr std::size_t kCountEnd = 16;
    return value.starts_with("HYLL") && value.size() >= kCountEnd
               ? hash_of(value.substr(0, kCountAt), value.substr(kCountEnd))
               : hash_of("", value);
}

// A stream without a head equals one whose head says nothing.
std::uint64_t hash_of_part(const model::Change::Element& element, const parts::Part& part,
                           parts::Id& last_id) {
    const auto head = [&](const parts::Head& one) {
        last_id = std::max(last_id, one.last);
        return hash_of(one.deleted_max.text(), std::to_string(one.removed)) - hash_of("0-0", "0");
    };
    const auto entry = [&](const parts::Entry& one) {
        last_id = std::max(last_id, one.id);
        return hash_of(element.name, *element.value);
    };
    return std::visit(
        base::Overloaded{
            head, entry,
            [&](const parts::Group& one) { return hash_of(element.name, one.last.text()); },
            [&](const parts::Pending& one) { return hash_of(element.name, one.consumer); },
            [](const parts::Consumer&) { return std::uint64_t{0}; }},
        part);
}

Result<void> Digest::add(const model::Change& piece) {
    if (piece.is_whole) {
        *this = {piece.type, piece.expires_ms, hash_of_value(piece.value.value_or(""))};
    }
    // One side may hold a HyperLogLog as a plain string, and only its registers must be equal.
    if (piece.is_whole && piece.value &&
        static_cast<crdt::Type>(piece.type) == crdt::Type::kString) {
        if (const auto sketch = crdt::Sketch::from_redis_string(*piece.value)) {
            *this = {std::to_underlying(crdt::Type::kHyperLogLog), piece.expires_ms,
                     hash_of_value(sketch->encode())};
        }
    }
    for (const model::Change::Element& element : piece.elements) {
        if (static_cast<crdt::Type>(piece.type) == crdt::Type::kStream) {
            const std::optional<parts::Part> part = TRY(parts::part_in(element));
            sum += part ? hash_of_part(element, *part, last_id) : 0;
        } else {
            const bool is_list = static_cast<crdt::Type>(piece.type) == crdt::Type::kList;
            sum += hash_of(is_list ? std::to_string(elements) : element.name,
                           element.value.value_or(""));
            ++elements;
            const bool stays = element.expires_ms == 0;
            sum += stays ? 0 : hash_of(element.name, "until " + std::to_string(element.expires_ms));
            emptied_ms = std::max(emptied_ms.value_or(0), stays ? UINT64_MAX : element.expires_ms);
        }
    }
    return {};
}

constexpr std::size_t kOpenBytesMax = std::size_t{32} << 20;
constexpr std::size_t kBesideOpenKeyBytes = 96;
constexpr std::size_t kComparedAtOnce = 512;
constexpr std::size_t kLargeKeyBytes = std::size_t{4} << 20;
constexpr std::size_t kLargeKeysMax = 256;
constexpr Duration kRestAfterRound = std::chrono::milliseconds(500);

// Treats a key that has expired by `now_ms` as missing. Each side hides an expired key by its own
// clock, so both are judged by the later of the two.
Digest as_of(std::uint64_t now_ms, const Digest& digest) {
    const std::uint64_t gone_ms =
        std::min(digest.expires_ms.value_or(UINT64_MAX), digest.emptied_ms.value_or(UINT64_MAX));
    return digest.type == 0 || gone_ms <= now_ms ? Digest() : digest;
}

}  // namespace

void Comparison::touch(ByteView key) {
    if (open_.insert_or_assign(Bytes(key), std::nullopt).second) {
        open_bytes_ += kBesideOpenKeyBytes + key.size();
        ++owed_;
    }
    if (open_bytes_ > kOpenBytesMax) {
        *this = Comparison(*keyspace_);
    }
}

Task<Result<void>> Comparison::sweep_on(Shards& source) {
    if (source_cursor_) {
        Source::Page page = CO_TRY(co_await source.sources[swept_shards_].scan(*source_cursor_));
        swept_ += page.keys.size();
        std::erase_if(page.keys, [this](const Bytes& key) { return open_.contains(key); });
        CO_TRY(co_await compare(source, std::move(page.keys)));
        swept_shards_ += page.cursor == "0" ? 1 : 0;
        source_cursor_ = swept_shards_ == source.size() ? std::nullopt : std::optional(page.cursor);
    } else if (keyspace_cursor_) {  // It finds keys that the source lacks.
        service::CopyPage page = CO_TRY(co_await keyspace_->copies().read(*keyspace_cursor_));
        Words keys;
        for (model::Change& change : page.changes) {
            if (change.is_whole && !change.is_flush() && !model::is_hidden(change.key)) {
                keys.push_back(std::move(change.key));
            }
        }
        const std::vector<Words> parts = source.split(keys);
        for (std::size_t i = 0; i < parts.size(); ++i) {
            CO_TRY(co_await compare(source,
                                    CO_TRY(co_await source.sources[i].missing_among(parts[i]))));
        }
        swept_ += keys.size();
        keyspace_cursor_ =
            page.scanned_slots == model::kSlots ? std::nullopt : std::optional(page.cursor);
    }
    co_return Result<void>();
}

Task<Result<void>> Comparison::compare_some(Shards& source,
                                            std::span<const ReplicaPosition> applied) {
    World& world = keyspace_->world();
    if (world.mono_now() < rests_until_) {
        co_return Result<void>();
    }
    for (std::size_t steps = 1 + (std::exchange(owed_, 0) / kComparedAtOnce); steps > 0; --steps) {
        CO_TRY(co_await compare(source, CO_TRY(next_open(source, applied, false))));
        if (round_at_.empty()) {
            rests_until_ = world.mono_now() + kRestAfterRound;
            break;
        }
    }
    co_return Result<void>();
}

Task<Result<void>> Comparison::compare_rest(Shards& source,
                                            std::span<const ReplicaPosition> applied) {
    round_at_.clear();
    do {
        CO_TRY(co_await compare(source, CO_TRY(next_open(source, applied, true))));
    } while (!round_at_.empty());
    co_return Result<void>();
}

Result<Words> Comparison::next_open(const Shards& source, std::span<const ReplicaPosition> applied,
                                    bool takes_large) {
    Words keys;
    auto each = open_.lower_bound(round_at_);
    for (; each != open_.end() && keys.size() < kComparedAtOnce; ++each) {
        const auto& [key, differed_at] = *each;
        if (differed_at && *differed_at <= applied[source.index_of(key)].offset) {
            return commands::refuse(
                "key {} differs from the source, though it has had the same commands",
                commands::in_quotes(key));
        }
        if (!differed_at && (takes_large || !large_.contains(key))) {
            keys.push_back(key);
        }
    }
    round_at_ = each == open_.end() ? Bytes() : each->first;
    return keys;
}

Task<Result<void>> Comparison::compare(Shards& source, Words keys) {
    if (keys.empty()) {
        co_return Result<void>();
    }
    struct Sides {
        Digest there;
        Digest here;
        std::size_t bytes = 0;
    };
    std::map<Bytes, Sides> all;
    const Source::Sink there = [&all](model::Change piece) -> Task<Result<void>> {
        all[piece.key].bytes += piece.bytes();
        co_return all[piece.key].there.add(piece);
    };
    const Keyspace::Sink here = [&all](const model::Change& piece) {
        return all[piece.key].here.add(piece);
    };
    const std::vector<Words> parts = source.split(keys);
    std::vector<std::uint64_t> offsets(parts.size());
    std::uint64_t now_ms = 0;
    for (std::size_t i = 0; i < parts.size(); ++i) {
        if (!parts[i].empty()) {
            CO_TRY(co_await source.sources[i].dump(parts[i], there));
            offsets[i] = CO_TRY(co_await source.sources[i].offset());
            now_ms = std::max(now_ms, CO_TRY(co_await source.sources[i].now_ms()));
        }
    }
    const Hlc read_at = CO_TRY(co_await keyspace_->read(keys, here));
    now_ms = std::max(now_ms, read_at.micros() / 1000);
    for (const auto& [key, sides] : all) {
        if (sides.bytes > kLargeKeyBytes && large_.size() < kLargeKeysMax) {
            large_.insert(key);
        }
        const std::size_t bytes = kBesideOpenKeyBytes + key.size();
        if (as_of(now_ms, sides.there) == as_of(now_ms, sides.here)) {
            open_bytes_ -= open_.erase(key) * bytes;
            ++compared_;
        } else if (open_.insert_or_assign(key, offsets[source.index_of(key)]).second) {
            open_bytes_ += bytes;
        }
    }
    co_return Result<void>();
}

}  // namespace distkv::migrate
