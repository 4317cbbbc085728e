// One reactor of a simulated node: the world that its tasks see, and the loop that runs them. A
// reactor runs in no virtual time; whatever it asks for (a timer, a disk, a frame) takes some.
// In some weather it is busy for a while after each pass, so that requests meet in the next one.
#pragma once

#include "sim/disk.h"
#include "sim/fabric.h"
#include "sim/stage.h"
#include "sim/streams.h"
#include "world/world.h"

namespace distkv::sim {

class Node;

class SimNetwork : public world::Network {
public:
    SimNetwork(Stage& stage, Fabric& fabric, World& world, world::Address self);

    Result<void> introduce(world::Address peer, std::string endpoint) override;
    Result<void> send(world::Address to, Bytes payload) override;
    Task<void> room(world::Address to) override;

    // Returns false if the inbox is full.
    bool deliver(const world::Frame& frame);

private:
    Stage& stage_;
    Fabric& fabric_;
    World& world_;
    world::Address self_;
    std::set<NodeId> introduced_;
};

class Reactor : public World, private world::Reactors {
public:
    Reactor(Node& node, std::size_t index, std::uint64_t seed);
    ~Reactor() override;

    [[nodiscard]] MonoTime mono_now() override;
    [[nodiscard]] WallTime wall_now() override;
    [[nodiscard]] world::Network& network() override { return network_; }
    [[nodiscard]] world::Streams& streams() override { return streams_; }
    [[nodiscard]] world::Disk& disk() override { return disk_; }
    [[nodiscard]] world::Reactors& reactors() override { return *this; }
    void start_blocking(BlockingWork work) override;

    void spawn_program();

    // Runs everything that is ready; called at the end of every event that touched this reactor.
    void run();
    // Runs nothing for that long, while the other reactors go on.
    void stall(Duration length) { busy_until_ = std::max(busy_until_, stage_.now() + length); }

private:
    // world::Reactors
    [[nodiscard]] world::Tally tally(const std::string& name) override;

    [[nodiscard]] bool post(base::ReactorId to, Work work) override;
    void answer(base::ReactorId to, Work work) override;

    Task<void> run_program();
    void send_to(base::ReactorId to, Work work);
    void take_messages();
    void schedule_wake();
    void wake_at(TrueTime at);

    // Events outlive reactors, so an event holds its reactor by a Ref, and does nothing once the
    // reactor is gone.
    struct Ref {
        Node& node;
        std::uint64_t start;
        std::size_t index;

        [[nodiscard]] Reactor* find() const;
    };
    [[nodiscard]] Ref ref() const { return {node_, start_, index_}; }

    Node& node_;
    Stage& stage_;
    std::uint64_t start_;  // Which start of the node this reactor belongs to.
    std::size_t index_;
    SimNetwork network_;
    SimStreams streams_;
    Disk disk_;
    world::Scope scope_;
    std::deque<Work> messages_;
    std::size_t messages_on_the_way_ = 0;
    std::vector<TrueTime> last_message_at_;  // To each sibling; keeps order.
    std::optional<TrueTime> wake_at_;
    TrueTime busy_until_{};
    bool program_ended_ = false;
};

}  // namespace distkv::sim
