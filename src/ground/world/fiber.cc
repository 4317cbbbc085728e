#include "world/fiber.h"

#include <ucontext.h>

#if __has_feature(address_sanitizer)
#include <sanitizer/common_interface_defs.h>
#endif

namespace distkv::world {

struct Fiber::Stacks {
    // As much as a thread has. Only the pages in use take memory.
    static constexpr std::size_t kBytes = std::size_t{8} << 20;

    struct Side {
        ucontext_t registers{};
        // AddressSanitizer must know on which stack the thread is.
        const void* bottom = nullptr;
        std::size_t bytes = 0;
        void* frames = nullptr;
    };

    static void go(Side& from, Side& to, [[maybe_unused]] bool is_for_good = false) {
#if __has_feature(address_sanitizer)
        __sanitizer_start_switch_fiber(is_for_good ? nullptr : &from.frames, to.bottom, to.bytes);
#endif
        CHECK(::swapcontext(&from.registers, &to.registers) == 0);
        arrive(from, to);
    }
    static void arrive([[maybe_unused]] Side& here, [[maybe_unused]] Side& other) {
#if __has_feature(address_sanitizer)
        __sanitizer_finish_switch_fiber(here.frames, &other.bottom, &other.bytes);
#endif
    }

    std::unique_ptr<char[]> memory = std::make_unique_for_overwrite<char[]>(kBytes);
    Side inside{.bottom = memory.get(), .bytes = kBytes};
    Side outside;
};

// makecontext() passes only ints, so the fiber's address goes in two halves.
Fiber::Fiber(Body body) : body_(std::move(body)), stacks_(std::make_unique<Stacks>()) {
    ucontext_t& registers = stacks_->inside.registers;
    CHECK(::getcontext(&registers) == 0);
    registers.uc_stack = {.ss_sp = stacks_->memory.get(), .ss_size = Stacks::kBytes};
    const auto address = std::bit_cast<std::uint64_t>(this);
    ::makecontext(&registers, reinterpret_cast<void (*)()>(begin), 2,
                  static_cast<unsigned>(address >> 32U), static_cast<unsigned>(address));
}

void Fiber::begin(unsigned high, unsigned low) {
    Fiber& fiber = *std::bit_cast<Fiber*>(std::uint64_t{high} << 32U | low);
    Stacks::arrive(fiber.stacks_->inside, fiber.stacks_->outside);
    fiber.body_(fiber);
    fiber.has_ended_ = true;
    Stacks::go(fiber.stacks_->inside, fiber.stacks_->outside, true);
}

Fiber::~Fiber() {
    if (!has_ended_) {
        is_cancelled_ = true;
        Stacks::go(stacks_->outside, stacks_->inside);
        CHECK(has_ended_);
    }
}

Task<void> Fiber::run(Body body) {
    for (Fiber fiber(std::move(body));;) {
        Stacks::go(fiber.stacks_->outside, fiber.stacks_->inside);
        if (fiber.has_ended_) {
            co_return;
        }
        Task<void> awaited = *std::exchange(fiber.awaited_, std::nullopt);
        co_await std::move(awaited);
    }
}

bool Fiber::await(Task<void> task) {
    if (!is_cancelled_) {
        awaited_ = std::move(task);
        Stacks::go(stacks_->inside, stacks_->outside);
    }
    return !is_cancelled_;
}

}  // namespace distkv::world
