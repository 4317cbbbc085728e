#include "partition/replica/locks.h"

namespace distkv::partition {

Locks::Holder* Locks::find(const AttemptId& attempt) {
    const auto found = holders_.find(attempt);
    return found == holders_.end() ? nullptr : &found->second;
}

Locks::Holder* Locks::writer_of(ByteView key) {
    const std::span<const AttemptId> all = holders_of(key);
    Holder* const holder = all.size() == 1 ? find(all.front()) : nullptr;
    return holder == nullptr || holder->is_shared ? nullptr : holder;
}

std::span<const AttemptId> Locks::holders_of(ByteView key) const {
    const auto found = keys_.find(key);
    return found == keys_.end() ? std::span<const AttemptId>() : found->second;
}

std::optional<Bytes> Locks::any_firm_key() const {
    for (const auto& [attempt, holder] : holders_) {
        if (holder.is_firm && !holder.keys.empty()) {
            return holder.keys.front();
        }
    }
    return std::nullopt;
}

Locks::Holder& Locks::add(const AttemptId& attempt, Hlc age) {
    const auto [place, is_new] = holders_.try_emplace(
        attempt, Holder{.attempt = attempt, .number = ++last_number_, .age = age});
    CHECK(is_new);
    return place->second;
}

void Locks::lock(Holder& holder, ByteView key) {
    CHECK(!holder.is_firm, "an attempt locks nothing after step 2");
    std::vector<AttemptId>& all = keys_[Bytes(key)];
    CHECK(all.empty() || (holder.is_shared && find(all.front())->is_shared));
    CHECK(!std::ranges::contains(all, holder.attempt), "an attempt locks a key once");
    all.push_back(holder.attempt);
    holder.keys.emplace_back(key);
}

void Locks::unlock(const AttemptId& attempt, ByteView key) {
    const auto found = keys_.find(key);
    CHECK(found != keys_.end());
    CHECK(std::ranges::contains(found->second, attempt), "an attempt frees only its own locks");
    std::erase(found->second, attempt);
    if (found->second.empty()) {
        keys_.erase(found);
    }
}

std::vector<Bytes> Locks::remove(const AttemptId& attempt) {
    const auto removed = holders_.extract(attempt);
    if (!removed) {
        return {};
    }
    if (holders_.empty()) {
        keys_.clear();  // That spares a large request its lookups.
    } else {
        for (const Bytes& key : removed.mapped().keys) {
            unlock(attempt, key);
        }
    }
    return std::move(removed.mapped().keys);
}

std::vector<Bytes> Locks::free_read(Holder& holder, const WrittenKeys& written, std::size_t& unseen,
                                    std::size_t count) {
    CHECK(holder.is_firm);
    std::vector<Bytes> freed;
    for (unseen = std::min(unseen, holder.keys.size()); unseen > 0 && count > 0; --count) {
        Bytes& key = holder.keys[--unseen];
        if (!std::ranges::binary_search(written.all, key, {}, &WrittenKeys::Key::name)) {
            unlock(holder.attempt, key);
            std::swap(key, holder.keys.back());
            freed.push_back(std::move(holder.keys.back()));
            holder.keys.pop_back();
        }
    }
    return freed;
}

std::vector<Bytes> Locks::note_logged(Holder& holder, const WrittenKeys& written,
                                      std::uint64_t index, std::size_t bytes) {
    CHECK(logged_.empty() || logged_.back().index <= index);
    holder.is_firm = true;
    logged_.push_back({index, holder.attempt, bytes});
    logged_bytes_ += bytes;
    if (holder.keys.size() == written.all.size()) {
        return {};  // It writes only what it has locked.
    }
    std::set<ByteView> kept;
    for (const WrittenKeys::Key& key : written.all) {
        kept.insert(key.name);
    }
    std::vector<Bytes> freed;
    for (Bytes& key : std::exchange(holder.keys, {})) {
        if (kept.contains(key)) {
            holder.keys.push_back(std::move(key));
        } else {
            unlock(holder.attempt, key);
            freed.push_back(std::move(key));
        }
    }
    return freed;
}

// This wakes no request. An intent holds the keys now, or the machine has woken their waiters.
void Locks::drop_first_logged() {
    remove(logged_.front().attempt);
    CHECK(logged_bytes_ >= logged_.front().bytes);
    logged_bytes_ -= logged_.front().bytes;
    logged_.pop_front();
    CHECK(!logged_.empty() || logged_bytes_ == 0);
}

}  // namespace distkv::partition
