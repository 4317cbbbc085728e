#include "storage_rocksdb/memtable.h"

#include <xxhash.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cstring>
#include <new>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/rng.h"
#include "storage/version_key.h"

namespace distkv::storage_rocksdb {

using rocksdb::Slice;

namespace {

constexpr std::size_t kLevelsMax = 12;  // One row in four reaches the next one: for 16 million.

// What a length stands before. (RocksDB's own function for it cannot be inlined here.)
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

// The lowest link of a row. Those of its higher levels stand before it, what RocksDB has written of
// the row behind it:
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

std::uint64_t written(const Slice& key) {
    static_assert(std::endian::native == std::endian::little, "as RocksDB writes it");
    std::uint64_t when = 0;
    std::memcpy(&when, key.data() + key.size() - sizeof(when), sizeof(when));
    return when;
}

// Of one key the newest comes first.
bool comes_before(const Slice& a, const Slice& b) {
    const std::size_t a_bytes = a.size() - sizeof(std::uint64_t);
    const std::size_t b_bytes = b.size() - sizeof(std::uint64_t);
    const int order = std::memcmp(a.data(), b.data(), std::min(a_bytes, b_bytes));
    return order != 0           ? order < 0
           : a_bytes != b_bytes ? a_bytes < b_bytes
                                : written(a) > written(b);
}

// All versions of a cell have the same hash.
std::uint64_t hash_of_cell(const Slice& key) {
    const base::ByteView name(key.data(), key.size() - sizeof(std::uint64_t));
    const auto extents = storage::extents_of(name);
    return XXH3_64bits(name.data(), extents ? extents->field : name.size());
}

bool is_removal(const Slice& key) {
    return (written(key) & 0xffU) == 0;
}

class Rows {
public:
    using Before = std::array<Link*, kLevelsMax>;  // On each level the last one before a key.

    // The first row that does not come before the key; null: there is none.
    Link* find(const Slice& key, Before& before) {
        Link* last = head();
        // What was found on one level is on all below, so its key need not be looked at again.
        Link* found = nullptr;
        for (std::size_t level = kLevelsMax; level-- > 0;) {
            Link* next = last->at(level).load(std::memory_order_acquire);
            while (next != found && comes_before(next->key(), key)) {
                last = next;
                next = last->at(level).load(std::memory_order_acquire);
            }
            before[level] = last;
            found = next;
        }
        return found;
    }

    // From the lowest level on, so that whoever sees it on one level finds it on those below.
    void insert(Link* row, std::size_t levels) {
        const Before before = place_for(row->key(), levels);
        for (std::size_t level = 0; level < levels; ++level) {
            std::atomic<Link*>& link = before[level]->at(level);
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
    static constexpr std::size_t kHints = std::size_t{1} << 16;  // 2 MiB.
    static constexpr int kStepsFromHintMax = 8;

    // Where the newest version of a cell was inserted, on the lowest levels. The next one belongs
    // there too, and a search from the top would miss the processor's cache at most steps.
    struct Hint {
        std::uint64_t cell = 0;
        std::array<Link*, 3> before{};
    };

    Before place_for(const Slice& key, std::size_t levels) {
        const std::uint64_t cell = hash_of_cell(key);
        Hint& hint = hints_[cell % kHints];
        Before before;
        std::ranges::copy(hint.before, before.begin());
        if (hint.cell != cell || levels > hint.before.size() || !walk_on(key, levels, before)) {
            find(key, before);
        }
        if (!is_removal(key)) {  // Old versions are removed. They stand behind the newest.
            hint.cell = cell;
            std::copy_n(before.begin(), hint.before.size(), hint.before.begin());
        }
        return before;
    }

    // Moves `before` up to the key on the lowest levels. Returns false if the key is not just
    // ahead.
    bool walk_on(const Slice& key, std::size_t levels, Before& before) {
        // On higher levels, `before` is never further than on the lowest.
        if (before[0] == nullptr || (before[0] != head() && !comes_before(before[0]->key(), key))) {
            return false;
        }
        int steps = 0;
        for (std::size_t level = 0; level < levels; ++level) {
            Link* next = before[level]->at(level).load(std::memory_order_relaxed);
            while (next != nullptr && comes_before(next->key(), key)) {
                if (++steps > kStepsFromHintMax) {
                    return false;
                }
                before[level] =
                    std::exchange(next, next->at(level).load(std::memory_order_relaxed));
            }
        }
        return true;
    }

    Link* head() { return &head_.back(); }
    Link* unless_head(Link* link) { return link == head() ? nullptr : link; }

    std::array<Link, kLevelsMax> head_;
    std::vector<Hint> hints_ = std::vector<Hint>(kHints);  // Only the writer uses them.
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

// Two types of RocksDB that have no public header can be used by MemTableRep alone: the key of a
// lookup, and an arena. This is one for the time of such a use.
class Look final : public rocksdb::MemTableRep {
public:
    Look(Rows& rows, rocksdb::Arena* arena)
        : MemTableRep(reinterpret_cast<rocksdb::Allocator*>(arena)),  // Its only base.
          walk_(rows) {}

    // Get() asks for one and leaves it to us.
    Iterator* GetIterator(rocksdb::Arena* /*arena*/) override { return &walk_; }

    void Insert(rocksdb::KeyHandle /*row*/) override { CHECK(false, "rows come to a Memtable"); }
    bool Contains(const char* /*row*/) const override { return false; }
    size_t ApproximateMemoryUsage() override { return 0; }

private:
    Walk walk_;
};

// Room for a T in what the table allocates.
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
    size_t ApproximateMemoryUsage() override { return 0; }  // Beyond what it has allocated.

private:
    mutable Rows rows_;
    base::Rng rng_{0};
    Link* allocated_ = nullptr;  // The row that comes next,
    std::size_t levels_ = 0;     // and on how many levels.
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

}  // namespace distkv::storage_rocksdb
