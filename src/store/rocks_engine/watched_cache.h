// A block cache that counts the misses of one thread; internal to this module.
//
// Why: in RocksDB 7.8 an iterator over files with range deletions may skip a file that it could not
// read, and report no error (fixed upstream in 8.6). For a memory-only read, that includes a file
// whose block is not in the cache. So if a block was missed during a step, a cursor distrusts its
// iterator, and answers "would block".
//
// A miss is taken back if the same thread inserts the block, which RocksDB does only after it has
// read and verified it. That is built for version 7. With a later one, the next attempt finds it.
#pragma once

#include <atomic>
#include <thread>

#include <rocksdb/cache.h>
#include <rocksdb/version.h>
#if ROCKSDB_MAJOR >= 8
#include <rocksdb/advanced_cache.h>
#endif

#include "base/prelude.h"

namespace distkv::rocks_engine {

#if ROCKSDB_MAJOR >= 8
using rocksdb::CacheWrapper;
#else
// Forwards all but lookups and inserts to another cache.
class CacheWrapper : public rocksdb::Cache {
public:
    explicit CacheWrapper(std::shared_ptr<rocksdb::Cache> target) : target_(std::move(target)) {}

    bool Ref(Handle* handle) override { return target_->Ref(handle); }
    bool Release(Handle* handle, bool erase) override { return target_->Release(handle, erase); }
    bool Release(Handle* handle, bool useful, bool erase) override {
        return target_->Release(handle, useful, erase);
    }
    void* Value(Handle* handle) override { return target_->Value(handle); }
    void Erase(const rocksdb::Slice& key) override { target_->Erase(key); }
    std::uint64_t NewId() override { return target_->NewId(); }
    void SetCapacity(std::size_t capacity) override { target_->SetCapacity(capacity); }
    void SetStrictCapacityLimit(bool strict) override { target_->SetStrictCapacityLimit(strict); }
    bool HasStrictCapacityLimit() const override { return target_->HasStrictCapacityLimit(); }
    std::size_t GetCapacity() const override { return target_->GetCapacity(); }
    std::size_t GetUsage() const override { return target_->GetUsage(); }
    std::size_t GetUsage(Handle* handle) const override { return target_->GetUsage(handle); }
    std::size_t GetOccupancyCount() const override { return target_->GetOccupancyCount(); }
    std::size_t GetTableAddressCount() const override { return target_->GetTableAddressCount(); }
    std::size_t GetPinnedUsage() const override { return target_->GetPinnedUsage(); }
    std::size_t GetCharge(Handle* handle) const override { return target_->GetCharge(handle); }
    DeleterFn GetDeleter(Handle* handle) const override { return target_->GetDeleter(handle); }
    void ApplyToAllEntries(const std::function<void(const rocksdb::Slice& key, void* value,
                                                    std::size_t charge, DeleterFn deleter)>& act,
                           const ApplyToAllEntriesOptions& options) override {
        target_->ApplyToAllEntries(act, options);
    }
    void EraseUnRefEntries() override { target_->EraseUnRefEntries(); }
    std::string GetPrintableOptions() const override { return target_->GetPrintableOptions(); }
    void DisownData() override { target_->DisownData(); }
    bool IsReady(Handle* handle) override { return target_->IsReady(handle); }
    void Wait(Handle* handle) override { target_->Wait(handle); }
    void WaitAll(std::vector<Handle*>& handles) override { target_->WaitAll(handles); }

protected:
    std::shared_ptr<rocksdb::Cache> target_;
};
#endif

class WatchedCache : public CacheWrapper {
public:
    explicit WatchedCache(std::shared_ptr<rocksdb::Cache> cache)
        : CacheWrapper(std::move(cache)), capacity_(target_->GetCapacity()) {}

    // From now on counts for the calling thread, and only for it.
    void watch_this_thread() { watched_ = std::this_thread::get_id(); }

    // Only the watched thread may call this. Only a difference has a meaning.
    [[nodiscard]] std::uint64_t misses() const { return misses_; }

    // Grows the cache if pinned blocks fill it. Otherwise every index and filter would be evicted
    // right after use, and be missing again.
    void leave_room_beside_pins() {
        target_->SetCapacity(std::max(capacity_, target_->GetPinnedUsage() + capacity_ / 2));
    }

#if ROCKSDB_MAJOR >= 8
    Handle* Lookup(const rocksdb::Slice& key, const CacheItemHelper* helper, CreateContext* create,
                   Priority priority, rocksdb::Statistics* stats) override {
        return counted(target_->Lookup(key, helper, create, priority, stats));
    }
#else
    Handle* Lookup(const rocksdb::Slice& key, rocksdb::Statistics* stats) override {
        return counted(target_->Lookup(key, stats));
    }
    Handle* Lookup(const rocksdb::Slice& key, const CacheItemHelper* helper,
                   const CreateCallback& create, Priority priority, bool wait,
                   rocksdb::Statistics* stats) override {
        return counted(target_->Lookup(key, helper, create, priority, wait, stats));
    }
    rocksdb::Status Insert(const rocksdb::Slice& key, void* value, std::size_t charge,
                           DeleterFn deleter, Handle** handle, Priority priority) override {
        return counted(target_->Insert(key, value, charge, deleter, handle, priority));
    }
    rocksdb::Status Insert(const rocksdb::Slice& key, void* value, const CacheItemHelper* helper,
                           std::size_t charge, Handle** handle, Priority priority) override {
        return counted(target_->Insert(key, value, helper, charge, handle, priority));
    }
#endif

    const char* Name() const override { return "WatchedCache"; }

private:
    Handle* counted(Handle* found) {
        if (found == nullptr && std::this_thread::get_id() == watched_.load()) {
            ++misses_;
        }
        return found;
    }
    rocksdb::Status counted(rocksdb::Status inserted) {
        if (inserted.ok() && std::this_thread::get_id() == watched_.load()) {
            --misses_;
        }
        return inserted;
    }

    std::size_t capacity_;  // The original capacity.
    std::atomic<std::thread::id> watched_;
    std::uint64_t misses_ = 0;  // Touched by the watched thread only.
};

}  // namespace distkv::rocks_engine
