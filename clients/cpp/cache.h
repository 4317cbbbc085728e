// Values by key. When it is full, the least recently used go.
#pragma once

#include <chrono>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

namespace distkv::client {

class Cache {
public:
    struct Entry {
        std::string key;
        std::optional<std::string> value;  // nullopt: there is no such key.
        std::chrono::milliseconds expires;

        [[nodiscard]] std::size_t bytes() const {
            return (2 * sizeof(Entry)) + key.size() + (value ? value->size() : 0);
        }
    };

    explicit Cache(std::size_t bytes_max) : bytes_max_(bytes_max) {}

    // The result is valid until the cache changes.
    const Entry* find(std::string_view key, std::chrono::milliseconds now) {
        const auto found = by_key_.find(key);
        if (found == by_key_.end() || found->second->expires <= now) {
            return nullptr;
        }
        by_use_.splice(by_use_.end(), by_use_, found->second);
        return &*found->second;
    }

    void put(Entry entry) {
        erase(entry.key);
        if (entry.bytes() > bytes_max_) {
            return;
        }
        for (bytes_ += entry.bytes(); bytes_ > bytes_max_;) {
            erase(by_use_.front().key);
        }
        const auto added = by_use_.insert(by_use_.end(), std::move(entry));
        by_key_.emplace(added->key, added);
    }

    void erase(std::string_view key) {
        if (const auto found = by_key_.extract(key)) {
            bytes_ -= found.mapped()->bytes();
            by_use_.erase(found.mapped());
        }
    }

    void clear() { *this = Cache(bytes_max_); }

private:
    std::size_t bytes_max_;
    std::size_t bytes_ = 0;    // Invariant: the sum over the entries, at most bytes_max_.
    std::list<Entry> by_use_;  // The least recently used comes first.
    std::unordered_map<std::string_view, std::list<Entry>::iterator> by_key_;
};

}  // namespace distkv::client
