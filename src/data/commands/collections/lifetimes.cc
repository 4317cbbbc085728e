#include "commands/collections/lifetimes.h"

#include "commands/collections/collection.h"

namespace distkv::commands {

namespace {

constexpr std::size_t kExpiryBytes = 8;

std::uint64_t expiry_in(ByteView sort_key) {
    std::uint64_t ms = 0;
    for (const char byte : sort_key.substr(0, kExpiryBytes)) {
        ms = ms << 8U | static_cast<std::uint8_t>(byte);
    }
    return ms;
}

}  // namespace

Result<void> Lifetimes::follow(ByteView field, Move move) {
    crdt::ExpiringFields& expiring = key_.core.summary.expiring;
    if (expiring.count == 0 && move.to_ms == 0) {
        return {};
    }
    if (move.from_ms != move.to_ms) {
        if (move.to_ms != 0) {
            static_cast<void>(TRY(tree_.insert(expiry_prefix(move.to_ms).append(field))));
        }
        if (move.from_ms != 0) {
            TRY(tree_.erase(expiry_prefix(move.from_ms).append(field)));
        }
        expiring = TRY(summarize());
    }
    key_.header.fields = crdt::field_expiry_of(key_.core.summary);
    return {};
}

Result<crdt::ExpiringFields> Lifetimes::summarize() {
    crdt::ExpiringFields all{.count = TRY(tree_.size())};
    if (all.count > 0) {
        all.first_ms = expiry_in(TRY(tree_.leaf_at(0)).sort_key);
        all.last_ms = expiry_in(TRY(tree_.leaf_at(all.count - 1)).sort_key);
    }
    return all;
}

Result<std::uint64_t> Lifetimes::count_expired() {
    return key_.header.has_expired_fields(keys_.now())
               ? tree_.rank(expiry_prefix(keys_.now_ms() + 1))
               : 0;
}

Result<std::vector<Bytes>> Lifetimes::expired(std::uint64_t count_max) {
    std::vector<Bytes> names;
    if (const std::uint64_t count = std::min(TRY(count_expired()), count_max); count > 0) {
        TRY(keys_.count_walked(count));
        for (const ByteView sort_key : TRY(tree_.range(0, count))) {
            names.emplace_back(sort_key.substr(kExpiryBytes));
        }
    }
    return names;
}

}  // namespace distkv::commands
