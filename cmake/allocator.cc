// Configures how mimalloc gets memory from the kernel and returns it, in every program that links
// it. A node allocates all the time (log blocks, frames, memtables). By default mimalloc uses pages
// of 4 KiB and returns them after 25 ms, which took a third of a node's time. Environment variables
// such as MIMALLOC_LARGE_OS_PAGES=0 override these settings.
#include <mimalloc.h>
#include <sys/mman.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <new>

namespace {

[[maybe_unused]] const bool kAsked = [] {
    constexpr long kKeptForMs = 2000;
    mi_option_set_enabled_default(mi_option_large_os_pages, true);
#if MI_MALLOC_VERSION >= 210
    mi_option_set_default(mi_option_purge_delay, kKeptForMs);
    mi_option_set_default(mi_option_arena_purge_mult, 1);  // The default is ten times.
#else
    mi_option_set_default(mi_option_decommit_delay, kKeptForMs);
#endif
    return true;
}();

// mimalloc reuses a freed block only after all other free blocks of its page, and by then it has
// left the processor's cache. Those misses took a tenth of a busy node's time. So each thread keeps
// the small blocks that it has freed last. A thread that ends leaks them, 1 MiB at most.
constexpr std::size_t kSizeStep = 16;
constexpr std::size_t kSmallBytesMax = 1024;
struct WarmBlocks {
    std::size_t count = 0;
    std::array<void*, 31> blocks{};
};
constinit thread_local std::array<WarmBlocks, kSmallBytesMax / kSizeStep + 1> warm_blocks;

std::size_t steps_of(std::size_t bytes) {
    return (bytes + kSizeStep - 1) / kSizeStep;
}

// mimalloc 2.0 never returns memory for which it has asked for huge pages, and a block that another
// thread has freed waits until its own thread allocates again. Each thread would keep room for all
// the large values that it ever held at once. So the huge pages inside a block go back when it is
// freed. Smaller pieces stay: they would split a huge page, and cost a fault for each 4 KiB.
constexpr std::size_t kHugePageBytes = std::size_t{2} << 20;
[[gnu::noinline]] void free_large(void* block) {  // Inlined, it would give each delete a frame.
    const std::size_t bytes = mi_usable_size(block);
    const std::size_t before = -reinterpret_cast<std::uintptr_t>(block) % kHugePageBytes;
    if (bytes >= before + kHugePageBytes) {
        const std::size_t inside = (bytes - before) / kHugePageBytes * kHugePageBytes;
        ::madvise(static_cast<char*>(block) + before, inside, MADV_DONTNEED);
    }
    mi_free(block);
}

// Asking for the size costs as much as freeing, but a large block always begins a page of 4 KiB.
void free_block(void* block) {
    reinterpret_cast<std::uintptr_t>(block) % 4096 == 0 ? free_large(block) : mi_free(block);
}

}  // namespace

// With huge pages, each thread keeps the most memory that it has ever needed at once. A node with a
// small memory.limit cannot afford that (decision 69).
extern "C" void distkv_avoid_huge_pages() {
    mi_option_disable(mi_option_large_os_pages);
}

// Blocks are rounded up so that any of a size class can stand in for any other. The forms of new
// for arrays and for larger alignments stay those of mimalloc.
void* operator new(std::size_t bytes) {
    if (bytes > kSmallBytesMax) {
        return mi_new(bytes);
    }
    WarmBlocks& warm = warm_blocks[steps_of(bytes)];
    return warm.count > 0 ? warm.blocks[--warm.count] : mi_new(steps_of(bytes) * kSizeStep);
}

void* operator new(std::size_t bytes, const std::nothrow_t&) noexcept {
    return mi_new_nothrow(bytes > kSmallBytesMax ? bytes : steps_of(bytes) * kSizeStep);
}

void operator delete(void* block, std::size_t bytes) noexcept {
    if (block != nullptr && bytes <= kSmallBytesMax) {
        WarmBlocks& warm = warm_blocks[steps_of(bytes)];
        if (warm.count < warm.blocks.size()) {
            warm.blocks[warm.count++] = block;
            return;
        }
    }
    free_block(block);
}

void operator delete(void* block) noexcept {
    free_block(block);
}

void operator delete[](void* block) noexcept {
    free_block(block);
}

void operator delete[](void* block, std::size_t) noexcept {
    free_block(block);
}

void operator delete(void* block, std::size_t, std::align_val_t) noexcept {
    free_block(block);
}
