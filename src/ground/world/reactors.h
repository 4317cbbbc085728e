// The reactors of one node share nothing; they send each other work. A message is a function that
// runs on the other reactor, between two tasks, with that reactor's world as its argument. Messages
// from one reactor to another arrive in order and are lost only when the node dies.
#pragma once

#include <atomic>

#include "world/scheduler.h"

namespace distkv::world {

// A count that all reactors of a node share, for limits of the whole node. It is the only memory
// that they share. A change is slow beside other cores, so common requests must make none.

// A copy refers to the same count.
class Tally {
public:
    [[nodiscard]] std::uint64_t value() const { return *count_; }
    std::uint64_t add(std::uint64_t amount) { return *count_ += amount; }  // Returns the sum.
    void subtract(std::uint64_t amount) { *count_ -= amount; }
    // Returns false, and changes nothing, unless the count is `expected`.
    bool replace(std::uint64_t expected, std::uint64_t value) {
        return count_->compare_exchange_strong(expected, value);
    }

private:
    friend class Tallies;

    std::shared_ptr<std::atomic<std::uint64_t>> count_ =
        std::make_shared<std::atomic<std::uint64_t>>(0);
};

// The tallies of a node, by name. Its owner does any locking.
class Tallies {
public:
    Tally find_or_add(const std::string& name) {
        if (!all_.contains(name)) {
            std::erase_if(all_, [](const auto& at) {
                return at.second.count_.use_count() == 1 && at.second.value() == 0;
            });
        }
        return all_[name];
    }

private:
    std::map<std::string, Tally> all_;
};

class World;

// It also runs what a node has only once: the directory, probes and planning.
inline constexpr base::ReactorId kFirstReactor{0};

// Returns the prefix of a reactor's files in the data directory.
inline std::string folder_of(base::ReactorId reactor) {
    return reactor == kFirstReactor ? "" : "reactor-" + to_string(reactor) + "/";
}

class Reactors {
public:
    // Must not wait. It must hold values only, never references into the sender's reactor.
    using Work = std::move_only_function<void(World& there)>;

    Reactors() = default;
    virtual ~Reactors() = default;
    Reactors(const Reactors&) = delete;
    Reactors& operator=(const Reactors&) = delete;

    // Returns false, and drops the work, if the target's inbox is full (limits::kReactorInboxMax).
    [[nodiscard]] virtual bool post(base::ReactorId to, Work work) = 0;

    // Posts the answer to work that `to` posted here. It ignores the inbox limit: there are no more
    // answers than calls in flight, and those are bounded where they are made.
    virtual void answer(base::ReactorId to, Work work) = 0;

    [[nodiscard]] virtual Tally tally(const std::string& name) = 0;

    std::map<std::pair<const void*, std::uint64_t>, void*> objects;  // See counterparts.h.
};

// Calls that wait for an answer from another reactor, by number. A number, not a pointer, travels,
// so that a caller that was cancelled in between is simply not found.
class PendingCalls {
public:
    class Call {
    public:
        explicit Call(PendingCalls& calls) : calls_(calls), number_(calls.next_++) {
            calls_.waiting_[number_] = this;
        }
        virtual ~Call() { calls_.waiting_.erase(number_); }
        Call(const Call&) = delete;
        Call& operator=(const Call&) = delete;

        [[nodiscard]] std::uint64_t number() const { return number_; }

    private:
        PendingCalls& calls_;
        std::uint64_t number_;
    };

    [[nodiscard]] Call* find(std::uint64_t number) {
        const auto found = waiting_.find(number);
        return found == waiting_.end() ? nullptr : found->second;
    }
    [[nodiscard]] std::size_t size() const { return waiting_.size(); }

private:
    std::map<std::uint64_t, Call*> waiting_;
    std::uint64_t next_ = 1;
};

}  // namespace distkv::world
