// The clients of this node that are blocked on keys (commands/blocking.h).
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

#include <array>
#include <list>
#include <map>
#include <set>
#include <span>
#include <vector>

#include "service/event_watch.h"

namespace distkv::resp {

class Waiters final : service::EventWatch::Listener {
public:
    class Waiter;
    enum class Kind : std::uint8_t { kList, kSortedSet, kStream };

    Waiters(world::World& world, service::Cluster& cluster)
        : world_(world), watch_(world, cluster, model::Topic::kChanges, *this) {}

    // Returns the client's waiter if it has found nothing and is blocked; else null.
    [[nodiscard]] Waiter* find(std::uint64_t client) const;
    [[nodiscard]] std::size_t size() const { return blocked_.size(); }

    // Adds to `keys` those that the operations may add to, and that a client waits to take from.
    void note_awaited(model::KeyspaceId keyspace, std::span<const model::Op> ops,
                      std::vector<base::Bytes>& keys) const {
        if (takers_ > 0) {
            find_awaited(keyspace, ops, keys);
        }
    }
    // Returns when the waiters have had their turn, or after a second. A key that is named several
    // times wakes as many waiters at once.
    world::Task<void> offer(model::KeyspaceId keyspace, std::vector<base::Bytes> keys);

private:
    class Offer;
    using Line = std::list<Waiter*>;
    using Lines = std::map<base::Bytes, std::array<Line, 3>, std::less<>>;  // One for each Kind.

    [[nodiscard]] bool wants(model::KeyspaceId keyspace) const override;
    void hear(model::KeyspaceId keyspace, const model::Event& event) override;
    void miss(model::KeyspaceId keyspace, model::SlotRange slots) override;
    [[nodiscard]] std::span<const Line> lines_of(model::KeyspaceId keyspace,
                                                 base::ByteView key) const;
    static void wake_next(const Line& line);
    void find_awaited(model::KeyspaceId keyspace, std::span<const model::Op> ops,
                      std::vector<base::Bytes>& keys) const;
    void hand_on(const Line& line, std::uint64_t offer);
    void give_back(std::set<std::uint64_t>& offers);

    world::World& world_;
    std::map<model::KeyspaceId, Lines> lines_;
    std::map<std::uint64_t, Waiter*> blocked_;
    std::size_t takers_ = 0;  // Waiters that get offers.
    std::uint64_t last_offer_ = 0;
    std::map<std::uint64_t, Offer*> offers_;  // Those whose clients still wait.
    service::EventWatch watch_;
};

// A waiter is in line from before its first attempt, so that it misses no change.
class Waiters::Waiter {
public:
    struct Options {
        std::uint64_t client = 0;
        model::KeyspaceId keyspace;
        std::vector<base::ByteView> keys;
        Kind kind = Kind::kList;
        bool takes = true;  // Its attempts write. A mere reader gets no offers.
    };
    Waiter(Waiters& all, const Options& options);
    ~Waiter();
    Waiter(const Waiter&) = delete;
    Waiter& operator=(const Waiter&) = delete;

    // Makes the attempt see every change that has been heard.
    void begin_attempt(model::Context& context);
    void found_nothing();
    // Leaves the lines. Unless it `took_the_last` element, its offers stay open until its end.
    void served(bool took_the_last);

    // Returns when a key may have changed, or the waiter is released. Never fails.
    world::Task<base::Result<void>> wait();

    enum class Release : std::uint8_t { kNo, kAsTimeout, kAsError, kClientIsGone };
    void release(Release how);
    [[nodiscard]] Release released() const { return released_; }

private:
    friend class Waiters;
    [[nodiscard]] bool shares() const { return kind_ == Kind::kStream; }
    void wake();
    void leave();

    Waiters& all_;
    std::uint64_t client_;
    model::KeyspaceId keyspace_;
    std::set<model::SlotId> slots_;
    Kind kind_;
    bool takes_;
    std::vector<std::pair<Lines::iterator, Line::iterator>> places_;
    bool is_woken_ = false;
    bool has_turn_ = false;  // It was woken, and its attempt has not succeeded yet.
    std::optional<std::uint64_t> first_offer_;  // It gets those made since it began to wait.
    std::set<std::uint64_t> offers_next_;       // They need an attempt that has not begun yet.
    std::set<std::uint64_t> offers_tried_;      // The attempt under way answers them.
    Release released_ = Release::kNo;
    world::Signal woken_;
};

}  // namespace distkv::resp
