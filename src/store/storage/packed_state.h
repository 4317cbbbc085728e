// The cells of a part as the buffer pool keeps them: packed into bytes, a third of the size of a
// KeyState. All cells of a part have the same element, which is left out. The format never leaves
// the process, so it has no versions. Equal cells have equal bytes.
#pragma once

#include <new>

#include "crdt/key_state.h"
#include "model/op.h"
#include "storage/buffer_pool.h"
#include "storage/change_set.h"

namespace distkv::storage {

inline constexpr ByteView kNoCells{"\0", 1};

// These two take the summary along, but not `whole`. `into` must be new.
void pack(const crdt::KeyState& state, base::Encoder& out);
void unpack(ByteView packed, ByteView element, crdt::KeyState& into);

// These three write the cells as they are after a change. The first two return false, and write
// nothing, if the change leaves them as they are.
bool put_if_newer(ByteView packed, const RowName& row, ByteView cell, base::Encoder& out);
bool drop(ByteView packed, const RowName& row, base::Encoder& out);
void put_summary(ByteView packed, ByteView summary, base::Encoder& out);

// Returns the value if its cell is the only one, as in most strings and elements; else nullopt.
// Such a string is visible at any time.
std::optional<model::ValueView> lone_value(ByteView packed);

// One version of a part, as it lies in the memory of the buffer pool; internal to this module.

// Beside its name and its cells a part costs its head, its places in the table and the ring, and an
// allocation.
inline constexpr std::size_t kPartBytes = 112;
inline constexpr std::size_t kCacheLineBytes = 64;

// The name and the cells follow this struct in memory, so that a lookup misses the processor's
// cache twice, not three times.
struct PartVersion {
    // Each core that enters the cache gets a new number, and its elements have the same. They count
    // only while it is here, so forgetting a core forgets the whole key.
    std::uint64_t core = 0;
    std::uint32_t in_ring = 0;
    std::uint32_t space = 0;
    std::uint32_t key_bytes = 0;
    std::uint32_t element_bytes = 0;
    std::uint32_t cells_bytes = 0;
    std::uint16_t slot = 0;
    crdt::Tag tag{};
    bool asked_for : 1 = false;
    bool is_loaded_late : 1 = false;  // A version was pending already, and does not build on it.

    [[nodiscard]] const char* data() const { return reinterpret_cast<const char*>(this + 1); }
    [[nodiscard]] PartName name() const {
        return {{space}, {slot}, {data(), key_bytes}, tag, {data() + key_bytes, element_bytes}};
    }
    [[nodiscard]] ByteView cells() const {
        return {data() + key_bytes + element_bytes, cells_bytes};
    }
    [[nodiscard]] std::size_t bytes() const {
        return std::size_t{key_bytes} + element_bytes + cells_bytes;
    }
    [[nodiscard]] std::size_t cost() const { return kPartBytes + bytes(); }

    // Asks the processor for as much as a typical version has. It must not read the real size.
    void prefetch() const {
        for (std::size_t line = 0; line < 4; ++line) {
            __builtin_prefetch(reinterpret_cast<const char*>(this) + (line * kCacheLineBytes));
        }
    }

    // Returns false if they do not have the same size. An old version lies in memory that has long
    // been unused, and so do its neighbours. Freeing it, and allocating there again, is slower than
    // this copy, after which the new version is freed instead.
    bool take_cells_of(const PartVersion& newer) {
        if (newer.cells_bytes != cells_bytes) {
            return false;
        }
        newer.cells().copy(reinterpret_cast<char*>(this + 1) + key_bytes + element_bytes,
                           cells_bytes);
        is_loaded_late = newer.is_loaded_late;
        return true;
    }

    struct Free {
        void operator()(PartVersion* one) const {
            ::operator delete(one, sizeof *one + one->bytes());
        }
    };
};
using OwnedVersion = std::unique_ptr<PartVersion, PartVersion::Free>;

inline OwnedVersion make_version(const PartName& name, ByteView cells) {
    const PartVersion head{.space = static_cast<std::uint32_t>(name.space.value),
                           .key_bytes = static_cast<std::uint32_t>(name.key.size()),
                           .element_bytes = static_cast<std::uint32_t>(name.element.size()),
                           .cells_bytes = static_cast<std::uint32_t>(cells.size()),
                           .slot = static_cast<std::uint16_t>(name.slot.value),
                           .tag = name.tag};
    OwnedVersion version(new (::operator new(sizeof head + head.bytes())) PartVersion(head));
    char* next = reinterpret_cast<char*>(version.get() + 1);
    for (const ByteView piece : {name.key, name.element, cells}) {
        next += piece.copy(next, piece.size());
    }
    return version;
}

}  // namespace distkv::storage
