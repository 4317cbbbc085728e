#include "rocks_engine/memtable.h"

#include <atomic>
#include <cstring>
#include <new>

#include "base/rng.h"

namespace distkv::rocks_engine {

using rocksdb::Slice;

namespace {

constexpr std::size_t kLevelsMax = 12;  // One row in four goes a level up: enough for 16 million.

// Decodes the length-prefixed key of a row. (RocksDB's own function cannot be inlined here.)
Slice key_of(const char* row) {
    std::uint32_t bytes = 0;
    for (unsigned shift = 0;; shift += 7) {
        const auto next = static_cast<std::uint8_t>(*row++);
        bytes |= (next & 0x7fU) << shift;
        if (next < 0x80U) {
            return {row, bytes};
        }
    }
}

// The lowest link of a row. The links of its higher levels precede it, and RocksDB's data for the
// row follows it:
//
//     link of the highest level, ..., link of level 0
//     varint length, then so many bytes: the key, and 8 bytes that say when it was written
//     the value
struct Link {
    std::atomic<Link*> next = nullptr;

    [[nodiscard]] std::atomic<Link*>& at(std::size_t level) { return (this - level)->next; }
    [[nodiscard]] const char* row() const { return reinterpret_cast<const char*>(this + 1); }
    [[nodiscard]] Slice key() const { return key_of(row()); }
};

// Fetches the links and the key of a row into the processor's cache. The row may be null.
void prefetch(const Link* row) {
    constexpr std::uintptr_t kCacheLineBytes = 64;
    const auto address = reinterpret_cast<std::uintptr_t>(row);
    __builtin_prefetch(row);
    // NOLINTNEXTLINE(performance-no-int-to-ptr): arithmetic on a null pointer is undefined.
    __builtin_prefetch(reinterpret_cast<const void*>(address + kCacheLineBytes));
}

std::uint64_t written(const Slice& key) {
    static_assert(std::endian::native == std::endian::little, "as RocksDB writes it");
    std::uint64_t when = 0;
    std::memcpy(&when, key.data() + key.size() - sizeof(when), sizeof(when));
    return when;
}

// Orders by key, and the versions of one key newest first.
bool comes_before(const Slice& a, const Slice& b) {
    const std::size_t a_bytes = a.size() - sizeof(std::uint64_t);
    const std::size_t b_bytes = b.size() - sizeof(std::uint64_t);
    const int order = std::memcmp(a.data(), b.data(), std::min(a_bytes, b_bytes));
    return order != 0           ? order < 0
           : a_bytes != b_bytes ? a_bytes < b_bytes
                                : written(a) > written(b);
}

class Rows {
public:
    using Before = std::array<Link*, kLevelsMax>;  // On each level, the last row before a key.

    // Returns the first row that does not come before the key; null if there is none.
    Link* find(const Slice& key, Before& before) {
        return descend(key, kLevelsMax, head(), nullptr, before);
    }

    // Links from the lowest level up, so a reader that sees the row on one level finds it below.
    void insert(Link* row, std::size_t levels) {
        move_finger_to(row->key());
        for (std::size_t level = 0; level < levels; ++level) {
            std::atomic<Link*>& link = std::exchange(finger_[level], row)->at(level);
            row->at(level).store(link.load(std::memory_order_relaxed), std::memory_order_relaxed);
            link.store(row, std::memory_order_release);
        }
    }

    Link* first() { return head()->next.load(std::memory_order_acquire); }

    Link* last() {
        Link* last = head();
        for (std::size_t level = kLevelsMax; level-- > 0;) {
            while (Link* const next = last->at(level).load(std::memory_order_acquire)) {
                last = next;
            }
        }
        return unless_head(last);
    }

    Link* before(const Slice& key) {
        Before before;
        find(key, before);
        return unless_head(before.front());
    }

private:
    // Searches the levels below `levels` from `last`. `found` is known not to come before the key.
    static Link* descend(const Slice& key, std::size_t levels, Link* last, Link* found,
                         Before& before) {
        for (std::size_t level = levels; level-- > 0;) {
            Link* next = last->at(level).load(std::memory_order_acquire);
            // A row found on one level is on all below, so its key need not be compared again.
            // While one is compared, the processor fetches the row that is next if it comes later.
            while (next != found) {
                prefetch(next);
                if (level > 0) {
                    prefetch(last->at(level - 1).load(std::memory_order_relaxed));
                }
                if (!comes_before(next->key(), key)) {
                    break;
                }
                last = next;
                next = last->at(level).load(std::memory_order_acquire);
            }
            before[level] = last;
            found = next;
        }
        return found;
    }

    // Rows come in sorted batches, so the next one belongs shortly after the last. The search
    // climbs from there only as high as it must.
    void move_finger_to(const Slice& key) {
        if (finger_[0] == nullptr || !comes_before(finger_[0]->key(), key)) {
            find(key, finger_);
            return;
        }
        std::size_t level = 0;
        Link* last = nullptr;  // Comes before the key, on the level below.
        Link* next = nullptr;
        for (; level < kLevelsMax; ++level) {
            next = finger_[level]->at(level).load(std::memory_order_relaxed);
            if (next == nullptr || (next != last && !comes_before(next->key(), key))) {
                break;
            }
            last = next;
        }
        descend(key, level, last, level < kLevelsMax ? next : nullptr, finger_);
    }

    Link* head() { return &head_.back(); }
    Link* unless_head(Link* link) { return link == head() ? nullptr : link; }

    std::array<Link, kLevelsMax> head_;
    Before finger_{};  // On each level, the last row up to the newest one. Only the writer uses it.
};

class Walk : public rocksdb::MemTableRep::Iterator {
public:
    explicit Walk(Rows& rows) : rows_(rows) {}

    [[nodiscard]] bool Valid() const override { return at_ != nullptr; }
    [[nodiscard]] const char* key() const override { return at_->row(); }
    void Next() override { at_ = at_->next.load(std::memory_order_acquire); }
    void Prev() override { at_ = rows_.before(at_->key()); }
    void Seek(const Slice& key, const char* /*row*/) override {
        Rows::Before before;
        at_ = rows_.find(key, before);
    }
    void SeekForPrev(const Slice& key, const char* row) override {
        Seek(key, row);
        if (at_ == nullptr || comes_before(key, at_->key())) {
            at_ = rows_.before(key);
        }
    }
    void SeekToFirst() override { at_ = rows_.first(); }
    void SeekToLast() override { at_ = rows_.last(); }

private:
    Rows& rows_;
    Link* at_ = nullptr;
};

// Only MemTableRep can use two RocksDB types that have no public header: the key of a lookup, and
// an arena. Look is a temporary MemTableRep for such a use.
class Look final : public rocksdb::MemTableRep {
public:
    Look(Rows& rows, rocksdb::Arena* arena)
        : MemTableRep(reinterpret_cast<rocksdb::Allocator*>(arena)),  // Its only base.
          walk_(rows) {}

    // Get() asks for an iterator, and does not free it.
    Iterator* GetIterator(rocksdb::Arena* /*arena*/) override { return &walk_; }

    void Insert(rocksdb::KeyHandle /*row*/) override { CHECK(false, "rows come to a Memtable"); }
    bool Contains(const char* /*row*/) const override { return false; }
    size_t ApproximateMemoryUsage() override { return 0; }

private:
    Walk walk_;
};

// Allocates aligned room for a T from the table's allocator.
template <class T>
T* allocate(rocksdb::MemTableRep& from, std::size_t bytes) {
    char* room = nullptr;
    from.MemTableRep::Allocate(bytes + alignof(T) - 1, &room);
    const auto address = reinterpret_cast<std::uintptr_t>(room);
    return reinterpret_cast<T*>(room + (-address & (alignof(T) - 1)));
}

class Memtable final : public rocksdb::MemTableRep {
public:
    explicit Memtable(rocksdb::Allocator* allocator) : MemTableRep(allocator) {}

    rocksdb::KeyHandle Allocate(const size_t bytes, char** row) override {
        levels_ = std::min<std::size_t>(kLevelsMax, 1 + std::countr_zero(rng_.next()) / 2);
        Link* const links = allocate<Link>(*this, levels_ * sizeof(Link) + bytes);
        std::uninitialized_default_construct_n(links, levels_);
        allocated_ = links + levels_ - 1;
        *row = reinterpret_cast<char*>(allocated_ + 1);
        return allocated_;
    }
    void Insert(rocksdb::KeyHandle row) override {
        CHECK(row == allocated_, "one thread writes, a row at a time");
        rows_.insert(allocated_, levels_);
    }

    bool Contains(const char* row) const override {
        Walk walk(rows_);
        const Slice key = key_of(row);
        walk.Seek(key, row);
        return walk.Valid() && !comes_before(key, key_of(walk.key()));
    }
    void Get(const rocksdb::LookupKey& key, void* arguments,
             bool (*take)(void* arguments, const char* row)) override {
        Look(rows_, nullptr).MemTableRep::Get(key, arguments, take);
    }
    Iterator* GetIterator(rocksdb::Arena* arena) override {
        if (arena == nullptr) {
            return new Walk(rows_);
        }
        Look look(rows_, arena);
        return new (allocate<Walk>(look, sizeof(Walk))) Walk(rows_);
    }
    size_t ApproximateMemoryUsage() override { return 0; }  // Apart from its allocator's memory.

private:
    mutable Rows rows_;
    base::Rng rng_{0};
    Link* allocated_ = nullptr;  // The row to be inserted next.
    std::size_t levels_ = 0;     // Its number of levels.
};

class Memtables : public rocksdb::MemTableRepFactory {
public:
    const char* Name() const override { return "distkv.Memtable"; }
    rocksdb::MemTableRep* CreateMemTableRep(const rocksdb::MemTableRep::KeyComparator& /*order*/,
                                            rocksdb::Allocator* allocator,
                                            const rocksdb::SliceTransform* /*prefix*/,
                                            rocksdb::Logger* /*log*/) override {
        return new Memtable(allocator);
    }
    using MemTableRepFactory::CreateMemTableRep;
};

}  // namespace

std::unique_ptr<rocksdb::MemTableRepFactory> make_memtables() {
    return std::make_unique<Memtables>();
}

}  // namespace distkv::rocks_engine
