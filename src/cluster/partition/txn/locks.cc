#include "partition/txn/locks.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/check.h"

namespace distkv::partition {

Locks::Holder* Locks::find(const AttemptId& attempt) {
    const auto found = holders_.find(attempt);
    return found == holders_.end() ? nullptr : &found->second;
}

Locks::Holder* Locks::holder_of(base::ByteView key) {
    const auto found = keys_.find(key);
    return found == keys_.end() ? nullptr : find(found->second);
}

std::optional<base::Bytes> Locks::any_firm_key() const {
    for (const auto& [attempt, holder] : holders_) {
        if (holder.is_firm && !holder.keys.empty()) {
            return holder.keys.front();
        }
    }
    return std::nullopt;
}

Locks::Holder& Locks::add(const AttemptId& attempt, time::Hlc age) {
    const auto [place, is_new] = holders_.try_emplace(
        attempt, Holder{.attempt = attempt, .number = ++last_number_, .age = age});
    CHECK(is_new);
    return place->second;
}

void Locks::lock(Holder& holder, base::ByteView key) {
    CHECK(!holder.is_firm, "an attempt locks nothing after step 2");
    const bool was_free = keys_.try_emplace(base::Bytes(key), holder.attempt).second;
    CHECK(was_free);
    holder.keys.emplace_back(key);
}

std::vector<base::Bytes> Locks::remove(const AttemptId& attempt) {
    const auto removed = holders_.extract(attempt);
    if (!removed) {
        return {};
    }
    for (const base::Bytes& key : removed.mapped().keys) {
        keys_.erase(key);
    }
    return std::move(removed.mapped().keys);
}

std::vector<base::Bytes> Locks::note_logged(Holder& holder, const WrittenKeys& written,
                                            std::uint64_t index, std::size_t bytes) {
    CHECK(logged_.empty() || logged_.back().index <= index);
    holder.is_firm = true;
    logged_.push_back({index, holder.attempt, bytes});
    logged_bytes_ += bytes;
    std::set<base::ByteView> kept;
    for (const WrittenKeys::Key& key : written.all) {
        kept.insert(key.name);
    }
    std::vector<base::Bytes> freed;
    for (base::Bytes& key : std::exchange(holder.keys, {})) {
        if (kept.contains(key)) {
            holder.keys.push_back(std::move(key));
        } else {
            keys_.erase(key);
            freed.push_back(std::move(key));
        }
    }
    return freed;
}

// This wakes no request. An intent holds the keys now, or the machine has woken their waiters.
void Locks::drop_first_logged() {
    remove(logged_.front().attempt);
    logged_bytes_ -= logged_.front().bytes;
    logged_.pop_front();
}

}  // namespace distkv::partition
