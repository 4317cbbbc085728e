// The events that a replica has applied lately, in memory, for listeners (model/event.h).
//
// Messages are always kept, so that a listener can go on here when the leader dies. Changes are
// kept only while a listener asks for them: their loss costs only a retry, or a flushed cache.
#pragma once

#include "model/event.h"
#include "time/instant.h"
#include "world/signal.h"

namespace distkv::partition {

class RecentEvents {
public:
    RecentEvents(world::Scheduler& scheduler, std::size_t bytes_max)
        : bytes_max_(bytes_max), added_(scheduler) {}

    // Stamps must ascend.
    void add(Hlc at, MonoTime now, model::Event event);
    // Drops the events up to that stamp; has_gap() reports them as missing.
    void forget_until(Hlc stamp);
    void forget_old(MonoTime now);

    [[nodiscard]] bool has_gap(Hlc after) const { return after < complete_after_; }
    // Returns the stamp of the first event after that one; zero if there is none.
    [[nodiscard]] Hlc next(Hlc after) const;
    // Returns a page that ends at `until` or before. It never cuts the events of one stamp.
    [[nodiscard]] model::EventPage page(Hlc after, Hlc until) const;

    [[nodiscard]] world::Signal& added() { return added_; }

private:
    struct Kept {
        Hlc at;
        MonoTime since;
        model::Event event;

        [[nodiscard]] std::size_t bytes() const {
            return sizeof(Kept) + event.name.size() + event.text.size();
        }
    };

    std::deque<Kept> kept_;
    std::size_t bytes_ = 0;
    std::size_t bytes_max_;
    Hlc complete_after_;
    world::Signal added_;
};

// The events of one group on this node. They outlive its replica, because listeners wait on them.
struct GroupEvents {
    explicit GroupEvents(world::Scheduler& scheduler)
        : changes(scheduler, std::size_t{2} << 20),
          messages(scheduler, 2 * base::limits::kValueBytesMax) {}

    // Call this with the replica's newest stamp. If the stamp has changed other than through add(),
    // such as by a restart or a snapshot, the events in between are missing.
    void stands_at(Hlc stamp);

    RecentEvents changes;
    RecentEvents messages;
    Hlc newest;
    std::optional<MonoTime> changes_asked;  // Last request; nullopt: no changes are kept.
};

}  // namespace distkv::partition
