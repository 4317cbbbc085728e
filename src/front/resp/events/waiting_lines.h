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
#pragma once

#include <list>

#include "service/event_watch.h"

namespace distkv::resp {

class WaitingLines final : service::EventWatch::Listener {
public:
    class Ticket;
    enum class Kind : std::uint8_t { kList, kSortedSet, kStream };
    struct Wanted {
        KeyspaceId keyspace;
        std::vector<Bytes> keys;
        Kind kind = Kind::kList;
    };

    // A long line, or a partition without a leader, delays the answer to a write no longer.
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
    // Leaves the lines. Unless it `took_the_last` element, its offers stay open until its end.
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
    std::optional<std::uint64_t> first_offer_;  // It gets those made since it began to wait.
    std::set<std::uint64_t> offers_next_;       // They need an attempt that has not begun yet.
    std::set<std::uint64_t> offers_tried_;      // The attempt under way answers them.
};

}  // namespace distkv::resp
