// Task<T>: a coroutine that waits on the world, so that asynchronous code reads top to bottom.
//
//     Task<Result<Bytes>> fetch(World& world, ...) {
//         CO_TRY(co_await file.sync());
//         co_await world.sleep_for(5ms);
//         co_return answer;
//     }
//
// A task is lazy: it starts when it is awaited (by exactly one task, on the same reactor) or
// spawned into a Scope. Dropping a task cancels it: its frame and everything in it is destroyed at
// the point where it waits, innermost first, and no code of it runs again. So every resource must
// be held by an object with a destructor, and state shared with others must be sound at every
// co_await.
//
// Parameters: a coroutine copies or moves its by-value parameters into its frame; a reference must
// outlive the task.
//
// One frame never resumes another. It tells the scheduler which is next, and returns. C++ also lets
// await_suspend return the next frame, but GCC makes a jump of that only when it optimises, and a
// loop over tasks that finish at once would otherwise overflow the stack.
#pragma once

#include <coroutine>
#include <expected>

#include "base/prelude.h"

namespace distkv::world {

class Root;
// Names the frame of this task that runs as soon as the present one has suspended. A null frame
// says that the task has finished.
void continue_with(Root& root, std::coroutine_handle<> frame);  // scheduler.cc

struct PromiseBase {
    std::coroutine_handle<> continuation;  // The awaiting frame; null for the outermost frame.
    Root* root = nullptr;                  // The spawned task that we are part of.

    void finish() const { continue_with(*root, continuation); }

    struct Final : std::suspend_always {
        template <class Promise>
        void await_suspend(std::coroutine_handle<Promise> done) noexcept {
            done.promise().finish();
        }
    };

    static std::suspend_always initial_suspend() noexcept { return {}; }
    static Final final_suspend() noexcept { return {}; }
    // Only the few files that call a throwing library are compiled with exceptions.
    [[noreturn]] static void unhandled_exception() {
        base::check_failed("no exception leaves a task", "our code never throws", __FILE__,
                           __LINE__);
    }
};

template <class T>
struct Promise;

template <class T>
class [[nodiscard]] Task {
public:
    using promise_type = Promise<T>;
    using Handle = std::coroutine_handle<Promise<T>>;

    explicit Task(Handle handle) : handle_(handle) {}
    Task(Task&& other) noexcept : handle_(std::exchange(other.handle_, {})) {}
    Task& operator=(Task&& other) noexcept {
        if (this != &other) {
            drop();
            handle_ = std::exchange(other.handle_, {});
        }
        return *this;
    }
    ~Task() { drop(); }

    struct Awaiter {
        Task& task;

        static bool await_ready() noexcept { return false; }
        template <class P>
        void await_suspend(std::coroutine_handle<P> parent) noexcept {
            task.start(parent);
        }
        T await_resume() { return task.take(); }
    };

    // `co_await std::move(task)` or `co_await make_task()`: a task is awaited once.
    Awaiter operator co_await() && {
        CHECK(handle_ && !handle_.promise().root);
        return Awaiter{*this};
    }

    // For awaiters that race a task against something else.
    template <class P>
    void start(std::coroutine_handle<P> parent) noexcept {
        handle_.promise().continuation = parent;
        handle_.promise().root = parent.promise().root;
        continue_with(*parent.promise().root, handle_);
    }
    [[nodiscard]] bool has_result() const { return handle_.promise().value.has_value(); }
    T take() {
        if constexpr (!std::is_void_v<T>) {
            CHECK(has_result());
            T result = std::move(*handle_.promise().value);
            // A task that a CO_TRY has ended still has its locals. They must go before the caller
            // goes on, as they would have at a co_return.
            if (!handle_.done()) [[unlikely]] {
                drop();
            }
            return result;
        }
    }
    [[nodiscard]] Handle handle() const { return handle_; }

    // Destroys the frame where it waits. It must not be the one that is running.
    void drop() {
        if (handle_) {
            std::exchange(handle_, {}).destroy();
        }
    }

private:
    Handle handle_;
};

template <class T>
struct Promise : PromiseBase {
    std::optional<T> value;

    Task<T> get_return_object() { return Task<T>(Task<T>::Handle::from_promise(*this)); }
    template <class U>
    void return_value(U&& result) {
        value.emplace(std::forward<U>(result));
    }
};

template <>
struct Promise<void> : PromiseBase {
    Task<void> get_return_object() { return Task<void>(Task<void>::Handle::from_promise(*this)); }
    static void return_void() {}
};

// What CO_TRY awaits. A value passes without waiting. An error becomes the result of the task,
// which is never resumed.
template <class R>
struct Unwrap {
    R& result;

    [[nodiscard]] bool await_ready() const { return result.has_value(); }
    template <class T>
    [[gnu::cold]] void await_suspend(std::coroutine_handle<Promise<T>> task) {
        task.promise().return_value(std::unexpected(std::move(result).error()));
        task.promise().finish();
    }
    auto await_resume() { return *std::move(result); }
};

template <class R>
Unwrap<std::remove_reference_t<R>> unwrap(R&& result) {
    return {result};
}

}  // namespace distkv::world

// Every coroutine returns one, so all modules write it without its namespace.
namespace distkv {
using world::Task;
}  // namespace distkv

// Unwraps a Result, or ends this task with its error: the TRY of a coroutine.
#define CO_TRY(expr) (co_await ::distkv::world::unwrap(expr))
