// Carries attempts to the other reactors of this node and back, without encoding them. All that
// the tasks of one pass send to a reactor shares one message.
#pragma once

#include <list>

#include "coordinator/trip.h"
#include "world/counterparts.h"

namespace distkv::coordinator {

class ReactorChannels {
public:
    // Returns the node that leads a group as far as this reactor's replica knows, or else 0.
    using LeaderOf = std::function<NodeId(GroupId)>;

    ReactorChannels(World& world, partition::Partitions& partitions, LeaderOf leader_of);

    // Returns a trip with a request. Its operations may be left from an earlier one, so that
    // assigning new ones allocates nothing.
    std::shared_ptr<Trip> new_trip();
    // Keeps it for new_trip(), unless it is large. No other reactor may still hold it.
    void recycle(std::shared_ptr<Trip> trip);

    // The trip's sender hears when it is back. Returns false, and sends nothing, if that reactor
    // has fallen too far behind.
    [[nodiscard]] bool send(base::ReactorId to, const std::shared_ptr<Trip>& trip);

    // Cancels what this reactor is doing for others. They get no answer, and so time out. A request
    // may wait in the driver of transactions, which calls this before it ends.
    void cancel_guests() { guests_.clear(); }

    [[nodiscard]] std::uint64_t trips() const { return trips_; }
    [[nodiscard]] std::uint64_t messages() const { return messages_; }

private:
    using Trips = std::vector<std::shared_ptr<Trip>>;
    struct Channel {
        Trips out;
        Trips back;
        std::size_t under_way = 0;  // Sent there, and not back yet.
    };

    // The trip of another reactor, while it waits here.
    struct Guest {
        base::ReactorId from;
        std::shared_ptr<Trip> trip;
        MonoTime came;
        std::optional<LocalAttempt> attempt = {};
    };

    Task<void> post_all();
    void arrive(base::ReactorId from, Trips asked, Trips answered);
    void serve(base::ReactorId from, std::shared_ptr<Trip> trip);
    void let_go(std::list<Guest>::iterator guest);
    Task<void> end_late_guests();
    void send_back(base::ReactorId to, std::shared_ptr<Trip> trip, MonoTime came);

    World& world_;
    partition::Partitions& partitions_;
    LeaderOf leader_of_;
    std::vector<Channel> channels_;  // By reactor.
    Trips spare_;
    std::list<Guest> guests_;
    std::list<Guest> leaving_;  // They have their answers, and go back with the next messages.
    std::uint64_t trips_ = 0;
    std::uint64_t messages_ = 0;
    world::Signal has_guests_{world_.scheduler()};
    world::Signal has_trips_{world_.scheduler()};
    world::Scope tasks_{world_.scheduler()};
    world::Counterparts<ReactorChannels> others_{world_, *this};
};

}  // namespace distkv::coordinator
