// Frames between this reactor and those of other nodes, over TCP: one connection a direction for
// each pair of reactors, and one for large frames where there are any. See outbound.h and
// inbound.h.
#pragma once

#include "os/peers/inbound.h"
#include "os/peers/outbound.h"
#include "os/peers/peering.h"
#include "world/network.h"

namespace distkv::os {

class Network final : public world::Network, private Inbound::Owner {
public:
    Network(Peering peering, Fd listener);
    ~Network() override;

    // Sets the endpoint of a peer's node, which send() needs. Call it again if the node moves.
    void set_peer(const world::Address& peer, Endpoint endpoint);

    Result<void> introduce(world::Address peer, std::string endpoint) override;
    Result<void> send(world::Address to, Bytes payload) override;
    Result<void> send_aside(world::Address to, Bytes payload) override;
    Task<void> room(world::Address to) override;

    // The reactor calls these once a pass: before its tasks run, after they ran, and to learn
    // whether it may sleep.
    void begin_pass(MonoTime now);
    void end_pass();
    [[nodiscard]] bool has_more() const;

    [[nodiscard]] const NetworkCounters& counters() const { return peering_.counters; }
    [[nodiscard]] std::size_t inbound_count() const { return inbounds_.size(); }

private:
    class Listener;

    Outbound* find(const world::Address& peer);
    Result<void> send_by(Outbound* outbound, world::Address to, Bytes payload);
    Result<void> send_to_self(Bytes payload);
    void deliver_to_self();
    void refill();
    void accepted(Fd socket);
    Inbound* add_inbound(std::unique_ptr<Transport> transport);
    void evict_a_stranger();

    world::Inbox& inbox() override { return world::Network::inbox(); }
    void wants_turn(Inbound& connection) override;
    void became_peer(Inbound& connection) override;
    void closed(Inbound& connection) override;
    void pass_on(const wire::Hello& hello, std::unique_ptr<Transport> transport) override;

    Peering peering_;
    MonoTime now_;
    std::map<NodeId, Endpoint> endpoints_;
    std::map<world::Address, std::unique_ptr<Outbound>> outbounds_;
    std::map<world::Address, std::unique_ptr<Outbound>> asides_;  // For send_aside().
    Outbound* last_used_ = nullptr;                               // A cache: frames come in runs.
    std::vector<Outbound*> to_flush_;

    std::deque<Bytes> to_self_;
    std::size_t to_self_bytes_ = 0;
    world::Signal self_room_;

    std::unique_ptr<Listener> listener_;
    std::deque<std::unique_ptr<Inbound>> inbounds_;                // Oldest first.
    std::map<std::pair<world::Address, bool>, Inbound*> callers_;  // Key: peer, is_aside.
    std::deque<Inbound*> turns_;  // Connections that hold frames back, or have more to read.
    std::vector<std::unique_ptr<Inbound>> closed_;
};

}  // namespace distkv::os
