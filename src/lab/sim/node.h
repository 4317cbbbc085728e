// One machine of the planet: a clock and a disk that outlive the program, and the program itself,
// running on one or more reactors.
//
//           start()                 pause()
//     down ─────────► running ◄───────────────► paused
//       ▲               │  │       resume()        │
//       └───────────────┘  └─ stop() ─► stopping ──┘   the program ends by itself, or is ended
//        crash(), kill()
#pragma once

#include "geo/geography.h"
#include "sim/clock.h"
#include "sim/disk.h"
#include "sim/exchange.h"
#include "sim/fabric.h"
#include "sim/stage.h"
#include "world/world.h"

namespace distkv::sim {

// What a node runs, once per reactor.
using Program = std::function<Task<void>(World& world)>;

class Reactor;

class Node {
public:
    struct Options {
        NodeId id;
        std::string name;
        geo::Coordinates place;
        std::size_t reactors = 1;
        Clock::Options clock;
    };
    Node(Stage& stage, Fabric& fabric, Exchange& exchange, Options options, Program program);
    ~Node();
    Node(const Node&) = delete;
    Node& operator=(const Node&) = delete;

    void start();
    // Call it while the node is down.
    void set_reactors(std::size_t count) { options_.reactors = count; }
    void stall(base::ReactorId reactor, Duration length);
    void crash();  // The power fails. Nothing survives but what the disk had made durable.
    void kill();   // The program dies; what it wrote stays, synced or not.
    void pause();
    void resume();
    void stop();  // Asks the program to stop, and kills it after the grace period.

    [[nodiscard]] bool up() const { return !reactors_.empty(); }
    [[nodiscard]] bool paused() const { return paused_; }
    [[nodiscard]] bool stopping() const { return stopping_; }
    [[nodiscard]] const Options& options() const { return options_; }
    [[nodiscard]] NodeId id() const { return options_.id; }
    [[nodiscard]] Clock& clock() { return clock_; }
    [[nodiscard]] const Clock& clock() const { return clock_; }
    [[nodiscard]] DiskImage& disk() { return disk_; }
    [[nodiscard]] const DiskImage& disk() const { return disk_; }
    [[nodiscard]] std::uint64_t starts() const { return starts_; }

private:
    friend class Reactor;

    Stage& stage_;
    Fabric& fabric_;
    Exchange& exchange_;
    Options options_;
    Program program_;
    world::Tallies tallies_;
    Clock clock_;
    DiskImage disk_;
    std::vector<std::unique_ptr<Reactor>> reactors_;
    bool paused_ = false;
    bool stopping_ = false;
    std::uint64_t starts_ = 0;
};

}  // namespace distkv::sim
