// The clients of this reactor that are blocked on keys (commands/blocking.h).
//
// The first reactor keeps the lines of the whole node (waiting_lines.h), so that its clients are
// woken in one order. A waiter tells its ticket there what it does, and is called when its turn
// comes. Every reactor knows the keys that are awaited, so other writes cost no message.
#pragma once

#include "resp/events/waiting_lines.h"
#include "world/counterparts.h"

namespace distkv::resp {

class Waiters {
public:
    class Waiter;

    Waiters(World& world, service::Cluster& cluster) : world_(world), lines_(world, cluster) {}
    ~Waiters() { tickets_.clear(); }  // A ticket that leaves calls the next, through `reactors_`.
    Waiters(const Waiters&) = delete;
    Waiters& operator=(const Waiters&) = delete;

    // Returns the client's waiter once it has found nothing, even while it looks again; else null.
    [[nodiscard]] Waiter* find(std::uint64_t client) const;
    [[nodiscard]] std::size_t size() const { return waiters_.size(); }

    // Adds to `keys` those that the operations may add to, and that a client waits to take from.
    void note_awaited(KeyspaceId keyspace, std::span<const model::Op> ops,
                      std::vector<Bytes>& keys) const {
        if (!awaited_.empty()) {
            find_awaited(keyspace, ops, keys);
        }
    }
    // Returns when the waiters have had their turn, or after a second. A key that is named several
    // times wakes as many waiters at once.
    Task<void> offer(KeyspaceId keyspace, std::vector<Bytes> keys);

private:
    void find_awaited(KeyspaceId keyspace, std::span<const model::Op> ops,
                      std::vector<Bytes>& keys) const;

    World& world_;
    std::map<std::uint64_t, Waiter*> waiters_;  // By their clients.
    std::uint64_t last_attempt_ = 0;
    std::multiset<std::pair<KeyspaceId, Bytes>> awaited_;    // On all reactors.
    WaitingLines lines_;                                     // Empty but on the first reactor.
    std::map<std::uint64_t, WaitingLines::Ticket> tickets_;  // In those lines, by their clients.
    world::Counterparts<Waiters> reactors_{world_, *this};
};

// A client has at most one at a time.
class Waiters::Waiter {
public:
    struct Options {
        std::uint64_t client = 0;
        WaitingLines::Wanted wanted;
        bool takes = true;  // Its attempts write. A mere reader gets no offers.
    };
    Waiter(Waiters& all, Options options);
    ~Waiter();
    Waiter(const Waiter&) = delete;
    Waiter& operator=(const Waiter&) = delete;

    // Makes the attempt see every change that has been heard. kRetry: the first reactor is stuck.
    Task<Result<void>> begin_attempt(model::Context& context);
    void found_nothing();
    void served(bool took_the_last);  // As WaitingLines::Ticket::served().

    // Returns when a key may have changed, or the waiter is released. Never fails.
    Task<Result<void>> wait();

    enum class Release : std::uint8_t { kNo, kAsTimeout, kAsError, kClientIsGone };
    void release(Release how);
    [[nodiscard]] Release released() const { return released_; }

private:
    friend class Waiters;
    void tell_ticket(auto work);
    void set_awaits(bool awaits);

    Waiters& all_;
    Options options_;
    std::uint64_t attempt_ = 0;       // Its last one. The numbers are unique on this reactor.
    std::uint64_t called_after_ = 0;  // A call from before its last attempt does not count.
    bool is_blocked_ = false;
    bool awaits_ = false;  // Its keys are in `awaited_`.
    Release released_ = Release::kNo;
    world::Signal called_;
};

}  // namespace distkv::resp
