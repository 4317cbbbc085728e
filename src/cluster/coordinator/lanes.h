// Carries the first attempts of pipelines to the reactor of this node that has their replica,
// without encoding them. The tasks of a pass share one message to each other reactor.
//
// A write joins the next batch there. A read that cannot be answered at once comes back as kRetry,
// and then goes the way of a request to another node.
#pragma once

#include <list>
#include <memory>
#include <vector>

#include "partition/partitions.h"
#include "world/counterparts.h"

namespace distkv::coordinator {

class Lanes {
public:
    // It returns to the reactor that sent it, which uses its memory again.
    struct Trip {
        base::GroupId group;
        model::Request request;  // Its context points to nothing.
        base::Result<model::Reply> reply;
        time::MonoTime due;        // The sender waits no longer.
        std::uint64_t sender = 0;  // Sender::number().
        std::size_t part = 0;      // For the sender.
    };

    // Gets its trips back, unless it has ended. It must not wait.
    struct Sender : world::PendingCalls::Call {
        Sender(world::World& world, std::function<void(Trip&)> its_take)
            : Call(world.pending_calls()), take(std::move(its_take)) {}
        std::function<void(Trip&)> take;
    };

    Lanes(world::World& world, partition::Partitions& partitions);

    // Its fields still have the values of an earlier trip.
    std::unique_ptr<Trip> new_trip();
    void send(base::ReactorId to, std::unique_ptr<Trip> trip);

    // Cancels the writes that this reactor has enqueued. Their senders get no answer, and so time
    // out. A write may wait in the driver of transactions, which calls this before it ends.
    void cancel_writes() { writing_.clear(); }

    // These two count only what goes to other reactors.
    [[nodiscard]] std::uint64_t trips() const { return trips_; }
    [[nodiscard]] std::uint64_t messages() const { return messages_; }

private:
    using Trips = std::vector<std::unique_ptr<Trip>>;
    struct Lane {
        Trips out;
        Trips back;
        std::size_t under_way = 0;  // Sent there, and not back yet.
    };

    struct Writing {
        base::ReactorId from;
        std::unique_ptr<Trip> trip;
        std::optional<partition::QueuedWrite> write = {};
    };

    world::Task<void> post_all();
    void arrive(base::ReactorId from, Trips asked, Trips answered);
    void serve(base::ReactorId from, std::unique_ptr<Trip> trip);
    void end_write(std::list<Writing>::iterator writing, base::Result<model::Reply>&& reply);
    world::Task<void> end_late_writes();
    void send_back(base::ReactorId to, std::unique_ptr<Trip> trip);
    void end(std::unique_ptr<Trip> trip);

    world::World& world_;
    partition::Partitions& partitions_;
    std::vector<Lane> lanes_;  // By reactor.
    Trips spare_;
    std::list<Writing> writing_;  // The trips that this reactor has enqueued.
    world::Signal has_writes_{world_.scheduler()};
    std::uint64_t trips_ = 0;
    std::uint64_t messages_ = 0;
    world::Signal has_trips_{world_.scheduler()};
    world::Scope tasks_{world_.scheduler()};
    world::Counterparts<Lanes> others_{world_, *this};
};

}  // namespace distkv::coordinator
