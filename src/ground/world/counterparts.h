// Connects an object with the objects of its class on the other reactors of the node.
//
//     Counterparts<Cache> caches_{world, *this};
//     caches_.tell_others([key](Cache& there) { there.erase(key); });
//     const auto sizes = co_await caches_.ask_all([](Cache& there) { return there.size(); });
//
// Work must own all that it uses, and so must its result. All that one reactor sends to another
// arrives in order, answers too. Work for this reactor runs at once.
#pragma once

#include "world/deadline.h"
#include "world/off_reactor.h"
#include "world/reactors.h"
#include "world/scope.h"
#include "world/signal.h"
#include "world/task.h"
#include "world/world.h"

namespace distkv::world {

// Runs a function on another reactor of the same node and waits for what it returns.

// Where the answer to a call goes. Send exactly one.
template <class T>
struct ReplyTo {
    void send(World& here, Result<T> value) const {
        here.reactors().answer(reactor,
                               [to = number, value = std::move(value)](World& there) mutable {
                                   Awaited<Result<T>>::deliver(there, to, std::move(value));
                               });
    }
    static Task<void> await(ReplyTo asker, World& here, Task<Result<T>> work) {
        asker.send(here, co_await std::move(work));
    }

    base::ReactorId reactor;
    std::uint64_t number = 0;
};

// `work(World& there, ReplyTo<T>)` runs on that reactor and must not wait. Fails with kRetry if its
// inbox was full; nothing has happened then. Cancelling the caller does not stop the work.
template <class T, class Work>
Task<Result<T>> call_with_reply(World& here, base::ReactorId to, Work work) {
    Awaited<Result<T>> answer(here);
    auto sent = [asker = ReplyTo<T>{here.reactor(), answer.number()},
                 work = std::move(work)](World& there) mutable { work(there, asker); };
    if (!here.reactors().post(to, std::move(sent))) {
        co_return fail(Errc::kRetry, "reactor " + to_string(to) + " has no room for more messages");
    }
    while (!answer.value) {
        co_await answer.changed.wait();
    }
    co_return std::move(*answer.value);
}

// The same for `work(World& there)` that returns its answer.
template <class Work, class T = std::invoke_result_t<Work, World&>>
Task<Result<T>> call(World& here, base::ReactorId to, Work work) {
    return call_with_reply<T>(here, to,
                              [work = std::move(work)](World& there, ReplyTo<T> asker) mutable {
                                  asker.send(there, work(there));
                              });
}

// What becomes of work for a reactor that has fallen far behind. Keep only what is bounded.
enum class IfFull : std::uint8_t { kKeep, kDrop };

template <class T>
T answer_type_of(T);
template <class T>
T answer_type_of(Task<Result<T>>);

// Declare it after the members that work may use: its end cancels the work that runs here.
template <class Object>
class Counterparts {
public:
    // Work returns a value, or a task with the Result of one.
    template <class Work>
    using AnswerOf = decltype(answer_type_of(std::declval<Work&>()(std::declval<Object&>())));

    // `number` tells several objects of the class on one reactor apart.
    Counterparts(World& world, Object& here, std::uint64_t number = 0)
        : world_(world), here_(here), number_(number) {
        CHECK(is_alone() || world.reactors().objects.try_emplace({&kTag, number}, this).second);
    }
    ~Counterparts() {
        if (!is_alone()) {
            world_.reactors().objects.erase({&kTag, number_});
        }
    }
    Counterparts(const Counterparts&) = delete;
    Counterparts& operator=(const Counterparts&) = delete;

    [[nodiscard]] bool is_alone() const { return world_.reactor_count() == 1; }

    // Returns false if the work was dropped here. It is also dropped if there is no object there.
    template <class Work>
    bool tell(base::ReactorId to, Work work, IfFull if_full = IfFull::kKeep) {
        if (to == world_.reactor()) {
            work(here_);
            return true;
        }
        Reactors::Work sent = [number = number_, work = std::move(work)](World& there) mutable {
            if (Counterparts* const found = find(there, number)) {
                work(found->here_);
            }
        };
        if (if_full == IfFull::kDrop) {
            return world_.reactors().post(to, std::move(sent));
        }
        world_.reactors().answer(to, std::move(sent));
        return true;
    }

    void tell_others(const auto& work, IfFull if_full = IfFull::kKeep) {
        for (base::ReactorId to; to.value < world_.reactor_count(); ++to.value) {
            if (to != world_.reactor()) {
                tell(to, work, if_full);
            }
        }
    }
    void tell_all(const auto& work, IfFull if_full = IfFull::kKeep) {
        tell_others(work, if_full);
        work(here_);
    }

    // kRetry: that reactor is full, or has no such object. Cancelling the caller does not stop work
    // on another reactor, so work that waits needs a deadline of its own.
    template <class Work, class T = AnswerOf<Work>>
    Task<Result<T>> ask(base::ReactorId to, Work work) {
        if (to == world_.reactor()) {
            return run<T>(std::move(work));
        }
        return call_with_reply<T>(
            world_, to,
            [number = number_, work = std::move(work)](World& there, ReplyTo<T> asker) mutable {
                if (Counterparts* const found = find(there, number)) {
                    found->serving_.spawn(
                        "counterpart",
                        ReplyTo<T>::await(asker, there, found->run<T>(std::move(work))));
                } else {
                    asker.send(there, fail(Errc::kRetry, "a reactor is not running"));
                }
            });
    }

    // Asks all reactors side by side, this one too. Returns the answers of those that succeed,
    // with this one's first. The others must do so within `timeout`.
    template <class Work, class T = AnswerOf<Work>>
    Task<std::vector<T>> ask_all(Work work, Duration timeout = kAnswersWithin) {
        std::vector<T> answers;
        Scope asking(world_.scheduler());
        for (base::ReactorId to; to.value < world_.reactor_count(); ++to.value) {
            if (to != world_.reactor()) {
                asking.spawn("ask", collect(ask(to, work), timeout, answers));
            }
        }
        if (Result<T> own = co_await run<T>(std::move(work))) {
            answers.insert(answers.begin(), *std::move(own));
        }
        co_await asking.join();
        co_return answers;
    }

private:
    static constexpr Duration kAnswersWithin = std::chrono::milliseconds(500);
    static constexpr char kTag = 0;  // Its address names the class.

    static Counterparts* find(World& there, std::uint64_t number) {
        const auto& objects = there.reactors().objects;
        const auto found = objects.find({&kTag, number});
        return found == objects.end() ? nullptr : static_cast<Counterparts*>(found->second);
    }

    template <class T, class Work>
    Task<Result<T>> run(Work work) {
        if constexpr (std::same_as<std::invoke_result_t<Work&, Object&>, Task<Result<T>>>) {
            co_return co_await work(here_);
        } else {
            co_return work(here_);
        }
    }

    template <class T>
    Task<void> collect(Task<Result<T>> asked, Duration timeout, std::vector<T>& into) {
        if (Result<T> answer = co_await with_deadline(
                world_.scheduler(), world_.mono_now() + timeout, std::move(asked))) {
            into.push_back(*std::move(answer));
        }
    }

    World& world_;
    Object& here_;
    std::uint64_t number_;
    Scope serving_{world_.scheduler()};
};

}  // namespace distkv::world
