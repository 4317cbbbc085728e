// The clients of this reactor that are blocked on keys (commands/blocking.h).
//
// Clients must be woken in the order in which they blocked, whichever reactor serves them. So the
// first reactor keeps the lines of the whole node (WaitingLines). Each Waiter has a Ticket there,
// reports its attempts to it, and is called back when its turn comes. Every reactor knows which
// keys are awaited, so writes to other keys cost no message.
#pragma once

#include <list>

#include "service/event_watch.h"
#include "world/counterparts.h"

namespace distkv::resp {

// The order in which the blocked clients of this node are woken (waiters.h).
//
// A key has a line of waiters for each type. A change of the key wakes the longest waiter of each
// line that is not awake yet. If that one takes something, the key changes again and the next one
// wakes. If it leaves otherwise, it passes its turn on. Readers of streams take nothing away from
// each other, so all of them wake.
//
// A client of this node that adds to such a key also makes an *offer*, before it is answered. The
// offer goes down the line until a waiter finds nothing. So the waiters come before all that the
// client does next, as in Redis. An offer carries no element: a waiter takes only by its own
// request, so an offer that is given up or repeated loses and duplicates nothing.

class WaitingLines final : service::EventWatch::Listener {
public:
    class Ticket;
    enum class Kind : std::uint8_t { kList, kSortedSet, kStream };
    struct Wanted {
        KeyspaceId keyspace;
        std::vector<Bytes> keys;
        Kind kind = Kind::kList;
    };

    // The longest that an offer delays the reply to a write, for example while a partition has no
    // leader.
    static constexpr Duration kOfferedFor = std::chrono::seconds(1);

    WaitingLines(World& world, service::Cluster& cluster)
        : world_(world), watch_(world, cluster, model::Topic::kChanges, *this) {}

    // Returns false if the waiters have not all had their turn within kOfferedFor.
    Task<Result<bool>> offer(KeyspaceId keyspace, std::vector<Bytes> keys);

private:
    class Offer;
    using Line = std::list<Ticket*>;
    using Lines = std::map<Bytes, std::array<Line, 3>, std::less<>>;  // One for each Kind.

    [[nodiscard]] bool wants(KeyspaceId keyspace) const override;
    void hear(KeyspaceId keyspace, const model::Event& event) override;
    void miss(KeyspaceId keyspace, model::SlotRange slots) override;
    [[nodiscard]] std::span<const Line> lines_of(KeyspaceId keyspace, ByteView key) const;
    static void wake_next(const Line& line);
    void hand_on(const Line& line, std::uint64_t offer);
    void give_back(std::set<std::uint64_t>& offers);

    World& world_;
    std::map<KeyspaceId, Lines> lines_;
    std::uint64_t last_offer_ = 0;
    std::map<std::uint64_t, Offer*> offers_;  // Those whose clients still wait.
    service::EventWatch watch_;
};

// A waiter is in line from before its first attempt, so that it misses no change.
class WaitingLines::Ticket {
public:
    // Tells the waiter that it is to try again, after the attempt of that number.
    using Call = std::function<void(std::uint64_t attempt)>;

    Ticket(WaitingLines& all, const Wanted& wanted, Call call);
    ~Ticket();
    Ticket(const Ticket&) = delete;
    Ticket& operator=(const Ticket&) = delete;

    // Returns the stamp of the last change that has been heard. The attempt must see it.
    Hlc begin_attempt(std::uint64_t number);
    void found_nothing();
    void take_offers() { first_offer_ = all_.last_offer_ + 1; }
    // Leaves the lines. Unless the waiter `took_the_last` element, its offers pass to the next
    // waiter, and stay open until the ticket is destroyed.
    void served(bool took_the_last);

private:
    friend class WaitingLines;
    [[nodiscard]] bool shares() const { return kind_ == Kind::kStream; }
    void wake();
    void leave();

    WaitingLines& all_;
    Call call_;
    KeyspaceId keyspace_;
    std::set<SlotId> slots_;
    Kind kind_;
    std::uint64_t attempt_ = 0;
    std::vector<std::pair<Lines::iterator, Line::iterator>> positions_;
    bool is_woken_ = false;
    bool has_turn_ = false;  // It was woken, and its attempt has not succeeded yet.
    std::optional<std::uint64_t> first_offer_;  // The waiter gets the offers from this number on.
    std::set<std::uint64_t> offers_next_;       // They need an attempt that has not begun yet.
    std::set<std::uint64_t> offers_tried_;      // The attempt under way answers them.
};

class Waiters {
public:
    class Waiter;

    Waiters(World& world, service::Cluster& cluster) : world_(world), lines_(world, cluster) {}
    // A destroyed ticket calls the next one through `reactors_`, so tickets go first.
    ~Waiters() { tickets_.clear(); }
    Waiters(const Waiters&) = delete;
    Waiters& operator=(const Waiters&) = delete;

    // Returns the client's waiter if an attempt has found nothing, even during a retry; otherwise
    // null.
    [[nodiscard]] Waiter* find(std::uint64_t client) const;
    [[nodiscard]] std::size_t size() const { return waiters_.size(); }

    // Appends to `keys` each key that the operations may add to and on which a client is blocked.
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
    WaitingLines lines_;                                     // Only the first reactor uses this.
    std::map<std::uint64_t, WaitingLines::Ticket> tickets_;  // In those lines, by their clients.
    world::Counterparts<Waiters> reactors_{world_, *this};
};

// One blocked command. A client has at most one at a time.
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
