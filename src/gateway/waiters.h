// The clients of this node that are blocked on keys (commands/blocking.h).
//
// A change of a key wakes the longest waiter that is not awake yet. If that one takes something,
// the key changes again and the next one wakes. If it leaves otherwise, it passes its turn on.
// Readers of streams take nothing away from each other, so all of them wake.
#pragma once

#include <list>
#include <map>
#include <vector>

#include "gateway/feeds.h"

namespace distkv::gateway {

class Waiters final : Feeds::Listener {
public:
    class Waiter;

    Waiters(world::World& world, Cluster& cluster)
        : world_(world), feeds_(world, cluster, model::Topic::kChanges, *this) {}

    // Returns the client's waiter if it has found nothing and is blocked; else null.
    [[nodiscard]] Waiter* find(std::uint64_t client) const;
    [[nodiscard]] std::size_t size() const { return blocked_.size(); }

private:
    using Line = std::list<Waiter*>;
    using Lines = std::map<base::Bytes, Line, std::less<>>;

    [[nodiscard]] bool wants(model::KeyspaceId keyspace) const override;
    void hear(model::KeyspaceId keyspace, const model::Event& event) override;
    void miss(model::KeyspaceId keyspace, model::SlotRange slots) override;
    static void wake_next(const Line& line);

    world::World& world_;
    std::map<model::KeyspaceId, Lines> lines_;
    std::map<std::uint64_t, Waiter*> blocked_;
    Feeds feeds_;
};

// A waiter is in line from before its first attempt, so that it misses no change.
class Waiters::Waiter {
public:
    struct Options {
        std::uint64_t client = 0;
        model::KeyspaceId keyspace;
        std::vector<base::ByteView> keys;  // All in one partition.
        bool shares = false;               // It takes nothing away from other waiters.
    };
    Waiter(Waiters& all, const Options& options);
    ~Waiter();
    Waiter(const Waiter&) = delete;
    Waiter& operator=(const Waiter&) = delete;

    // Makes the attempt see every change that has been heard.
    void begin_attempt(model::Context& context);
    void found_nothing();
    void served();

    // Returns when a key may have changed, or the waiter is released. Never fails.
    world::Task<base::Result<void>> wait();

    enum class Release : std::uint8_t { kNo, kAsTimeout, kAsError, kClientIsGone };
    void release(Release how);
    [[nodiscard]] Release released() const { return released_; }

private:
    friend class Waiters;
    void wake();

    Waiters& all_;
    std::uint64_t client_;
    model::KeyspaceId keyspace_;
    model::SlotId slot_;
    bool shares_;
    std::vector<std::pair<Lines::iterator, Line::iterator>> places_;
    bool is_woken_ = false;
    bool has_turn_ = false;  // It was woken, and its attempt has not succeeded yet.
    Release released_ = Release::kNo;
    world::Signal woken_;
};

}  // namespace distkv::gateway
