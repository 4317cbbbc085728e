// One host, and a stranger on another node who says to it whatever a test likes: for what is easier
// to state at one host's door than in a swarm.
#pragma once

#include <gtest/gtest.h>

#include "multiraft/blob_machine.h"
#include "multiraft/group.h"
#include "sim/one_node.h"
#include "world/switchboard.h"

namespace distkv::multiraft::rig {

inline constexpr GroupId kGroup{1};
inline constexpr raft::ReplicaId kOne{1};
inline constexpr raft::ReplicaId kTwo{2};
inline constexpr raft::ReplicaId kThree{3};
inline constexpr world::Address kStranger{NodeId{2}, {}};

class Blob : public BlobMachine {
public:
    Blob(
        World& world, std::string path, std::function<void()> destroyed = [] {})
        : BlobMachine(world, std::move(path)), destroyed_(std::move(destroyed)) {}

    Task<Result<void>> destroy() override {
        const Result<void> done = co_await BlobMachine::destroy();
        destroyed_();
        co_return done;
    }

    Task<Result<Mark>> flush() override {
        if (flushes_to_refuse > 0) {
            --flushes_to_refuse;
            co_return fail(Errc::kFull, "the disk is full");
        }
        co_return co_await BlobMachine::flush();
    }

    int flushes_to_refuse = 0;

protected:
    void clear() override {}
    void apply_one(const raft::Entry&) override {}
    [[nodiscard]] Bytes encode() const override { return "state"; }
    Result<void> decode(ByteView) override { return {}; }

private:
    std::function<void()> destroyed_;
};

inline raft::Membership three_voters() {
    return {.voters = {{.id = kOne}, {.id = kTwo}, {.id = kThree}}};
}

inline Mark mark_at(std::uint64_t index) {
    return {.at = {index, 1}, .membership = three_voters()};
}

inline Task<void> run_host(Host& host) {
    static_cast<void>(co_await host.run());
}

// For tests without a Rig. Replica N is on node N.
inline HostServices plain_services(World& world) {
    return {.address_of = [](GroupId, raft::ReplicaId replica) -> std::optional<world::Address> {
                return world::Address{{replica.value}, {0}};
            },
            .make_machine =
                [&world](GroupId group, raft::ReplicaId) {
                    return std::make_unique<Blob>(world, "groups/" + to_string(group));
                }};
}

inline const Group& inside(const Host& host) {
    return static_cast<const Group&>(*host.find(kGroup));
}

inline sim::PlanetOptions two_nodes(Duration length) {
    sim::PlanetOptions options = sim::one_calm_node(length);
    options.sites.push_back({"there", {}});
    options.heal_percent = 99;
    return options;
}

inline Task<void> read_into(Host& host, ReadKind kind,
                            std::optional<Result<std::uint64_t>>& outcome) {
    outcome = co_await host.read(kGroup, kind);
}

class Rig {
public:
    using Script = std::function<Task<void>(Rig& rig, World& world, Host& host)>;

    // Before the host opens.
    std::function<Task<void>(World& world)> prepare{};
    std::map<raft::ReplicaId, world::Address> addresses{{kTwo, kStranger}};
    std::function<void()> destroyed = [] {};
    std::vector<raft::Message> sent{};
    // What the stranger claims to hold when a quorum is asked.
    std::optional<std::uint64_t> says_of_itself{};
    std::vector<PulseAnswer> heard{};
    Hlc ceiling_max = time::kHlcMax;
    time::Span distance{};  // Of everybody else.
    HostOptions options{};

    // A host that has the group as its first replica, until the script has ended.
    void run(Script script) {
        sim::Planet planet(two_nodes(10s), [this, &script](World& world) {
            return world.node() == NodeId{1} ? serve(world, script) : speak(world);
        });
        planet_ = &planet;
        planet.run([this] { return ended_; });
        EXPECT_TRUE(ended_) << "the script waits for ever";
    }

    // In one frame.
    void say(const std::vector<Item>& items) {
        base::Encoder frame;
        frame.fixed(kFrameVersion);
        for (const Item& item : items) {
            encode(item, frame);
        }
        frames_.push_back(std::move(frame).take());
    }
    void say(const Item& item) { say(std::vector<Item>{item}); }

    static Item message(raft::MessageKind kind, raft::ReplicaId from, std::uint64_t term) {
        raft::Message m;
        m.kind = kind;
        m.from = from;
        m.to = kOne;
        m.term = term;
        return GroupMessage{kGroup, m};
    }
    void say(raft::MessageKind kind, raft::ReplicaId from, std::uint64_t term) {
        say(message(kind, from, term));
    }

    [[nodiscard]] sim::DiskImage& disk() { return planet_->node({1}).disk(); }

private:
    Task<void> serve(World& world, const Script& script) {
        if (prepare) {
            co_await prepare(world);
        }
        auto host = co_await Host::open(
            world, options,
            {.address_of = [this](GroupId, raft::ReplicaId id) -> std::optional<world::Address> {
                 const auto found = addresses.find(id);
                 return found == addresses.end() ? std::nullopt : std::optional(found->second);
             },
             .make_machine =
                 [this, &world](GroupId, raft::ReplicaId) {
                     return std::make_unique<Blob>(world, "groups/1", [this] { destroyed(); });
                 },
             .distance_to = [this](world::Address) { return distance; },
             .ceiling_max = [this](world::Address) { return ceiling_max; },
             .sent = [this](GroupId, const raft::Message& m) { sent.push_back(m); }});
        EXPECT_TRUE(host.has_value());
        if (host) {
            world::Switchboard switchboard(world);
            switchboard.connect(world::FrameFormat::kGroups,
                                [&host](const world::Frame& frame) { (*host)->receive(frame); });
            world::Scope scope(world.scheduler());
            scope.spawn("frames", switchboard.run());
            scope.spawn("host", run_host(**host));
            if (!prepare) {
                const auto created = co_await (*host)->create(spec());
                EXPECT_TRUE(created.has_value());
            }
            co_await script(*this, world, **host);
        }
        ended_ = true;
    }

    Task<void> answer(World& world) {
        for (;;) {
            const world::Frame frame = co_await world.network().receive();
            const auto items = decode_frame(frame.payload);
            for (const Item& item : items ? *items : std::vector<Item>()) {
                const auto* ask = std::get_if<QuorumAsk>(&item);
                if (const auto* pulse = std::get_if<PulseAnswer>(&item)) {
                    heard.push_back(*pulse);
                }
                if (ask != nullptr && says_of_itself) {
                    say(QuorumAnswer{ask->group, kTwo, ask->number, {*says_of_itself, false}});
                }
            }
        }
    }

    Task<void> speak(World& world) {
        world::Scope scope(world.scheduler());
        scope.spawn("answer", answer(world));
        for (;;) {
            while (!frames_.empty()) {
                static_cast<void>(
                    world.network().send({NodeId{1}, {}}, std::move(frames_.front())));
                frames_.pop_front();
            }
            co_await world.sleep_for(1ms);
        }
    }

public:
    static GroupSpec spec() {
        return {.group = kGroup, .replica = kOne, .membership = three_voters()};
    }

private:
    sim::Planet* planet_ = nullptr;
    std::deque<Bytes> frames_;
    bool ended_ = false;
};

// A leader's message with entries that follow the one at `behind`.
inline Item append(raft::ReplicaId from, std::uint64_t term, raft::Position behind,
                   std::vector<raft::Entry> entries, std::uint64_t commit = 0) {
    Item item = Rig::message(raft::MessageKind::kAppend, from, term);
    raft::Message& message = std::get<GroupMessage>(item).message;
    message.at = behind;
    message.entries = std::move(entries);
    message.commit = commit;
    return item;
}

inline std::vector<raft::Entry> proposals(std::uint64_t first, std::uint64_t last) {
    std::vector<raft::Entry> all;
    for (std::uint64_t index = first; index <= last; ++index) {
        all.push_back({index, 1, raft::EntryKind::kNormal, raft::Body("v")});
    }
    return all;
}

inline Task<std::size_t> files_of_snapshots(World& world) {
    const auto names = co_await world.disk().list("snapshots");
    co_return names ? names->size() : 0;
}

inline SnapshotOffer offer_of(std::uint64_t size, std::uint32_t crc = 0) {
    return {.group = kGroup,
            .from = kTwo,
            .to = kOne,
            .term = 1,
            .transfer = 7,
            .size = size,
            .crc = crc,
            .mark = mark_at(100)};
}

}  // namespace distkv::multiraft::rig
