// Lets a plain function wait, however deep it is: it runs on a stack of its own. That is for code
// that cannot be a coroutine, such as a command within a Lua script. Everything else uses Task.
//
//     co_await Fiber::run([&](Fiber& fiber) {
//         while (work_a_little() && fiber.await(rest())) {}
//     });
//
// A stack cannot be destroyed where it waits. So if the task is cancelled, await() returns false,
// then and ever after, and the function must return soon. It does so inside the destructor.
#pragma once

#include "world/task.h"

namespace distkv::world {

class Fiber {
public:
    using Body = std::function<void(Fiber&)>;
    static Task<void> run(Body body);

    // Runs the task to its end. Returns false if the fiber was cancelled before that.
    [[nodiscard]] bool await(Task<void> task);

    ~Fiber();
    Fiber(const Fiber&) = delete;
    Fiber& operator=(const Fiber&) = delete;

private:
    struct Stacks;

    explicit Fiber(Body body);
    static void begin(unsigned high, unsigned low);

    Body body_;
    std::unique_ptr<Stacks> stacks_;
    std::optional<Task<void>> awaited_;
    bool has_ended_ = false;
    bool is_cancelled_ = false;
};

}  // namespace distkv::world
