// Sleeping groups, the pulses by which whole hosts vouch for each other, and the timeouts that
// follow from the pulses' round trips.
//
//     awake ── leader: nothing to do for sleep_after, all members' hosts heard ──► asleep
//       ▲                                                                            │
//       └── something is asked or comes; a host is silent; the lists do not agree ◄──┘
//
// A pulse is one heartbeat for all sleeping groups. If the two ends disagree about which groups
// sleep (a message was lost, a replica woke), the followers' end lists its own. The leaders' end
// takes listed groups as vouched for, wakes those missing twice, and rouses the extra ones.
//
// In a large cluster pulses are *spared*: most hosts get none, and others slow ones. A slow pulse
// asks for the same short lease as a fast one, so a sleeping leader mostly has none.
//
// The host makes promises in a group's name only while its core sleeps, and the core learns of
// them before any other input. For that, the loop calls update_core() and after_step().
#pragma once

#include "multiraft/fwd.h"
#include "multiraft/host.h"
#include "multiraft/neighbour.h"
#include "world/network.h"

namespace distkv::multiraft {

class Sleep {
public:
    static constexpr Duration kSlowPulse = 500ms;

    struct Peer {
        world::Address at;
        raft::ReplicaId replica;
    };
    struct TimedFor {  // What Group::timeouts was last computed for.
        raft::ReplicaId leader;
        bool is_leader_found = false;  // Its address is known.
        std::uint64_t membership_index = 0;

        bool operator==(const TimedFor&) const = default;
    };
    struct PerGroup {
        MonoTime last_used_at{};  // Its last request or log write.
        TimedFor timed_for;
        // Whether it is in the lists of the neighbours in `peers`. The rest is valid only then.
        bool is_listed = false;
        MonoTime since{};
        std::uint64_t term = 0;
        bool leads = false;
        std::vector<Peer> peers;  // On the leader: the other members. Else only the leader.
    };

    Sleep(Context& host, Loop& loop);

    void add(Group& group);
    // Stops vouching for the group. Call it before the group is destroyed.
    void unlist(Group& group);
    // The group stays awake for sleep_after from now.
    void keep_awake(Group& group) const;

    // Tells a sleeping core what the host has heard and promised in its name. Call it before the
    // core gets an input, or is asked for its lease.
    void update_core(Group& group);
    void after_step(Group& group);
    void after_tick(Group& group);
    void after_pass(Group& group);

    // Sends the pulses that are due, and notices silent hosts. Call it every pulse_interval().
    void pulse();
    [[nodiscard]] Duration pulse_interval() const;
    void take(world::Address from, Pulse& item);
    void take(world::Address from, PulseAnswer& item);
    void take(world::Address from, Rouse& item);

    // Both make neighbours of the hosts concerned, which get pulses from then on.
    [[nodiscard]] time::Timeouts timeouts_of(const Group& group);
    [[nodiscard]] time::Timeouts timeouts_to(world::Address to) { return neighbour(to).timeouts; }

    // Returns null if that host gets no pulses.
    [[nodiscard]] const Neighbour* find(world::Address address) const;
    // Link::measured takes a sort, so it is set only on request.
    [[nodiscard]] Link link_to(world::Address address, bool measures = false) const;
    void borrow_links(std::map<world::Address, Link> links);
    // See the functions of Host with the same names.
    void spare_pulses(std::optional<std::vector<world::Address>> watched);
    [[nodiscard]] std::optional<world::Address> detour_to(world::Address silent,
                                                          const Host::MayRelay& may_relay);
    [[nodiscard]] Hlc closed(const Group& group) const;
    [[nodiscard]] std::size_t sleeping() const { return listed_; }

private:
    Neighbour& neighbour(world::Address address);
    void renew_timeouts(Neighbour& there);
    void renew_timeouts(Group& group);
    void renew_all_timeouts();
    [[nodiscard]] bool is_due(const Neighbour& there) const;
    void choose_neighbours();
    void send_pulse(world::Address to, Neighbour& there);
    void compare_lists(world::Address from, Neighbour& there, const PulseAnswer& answer);
    void wake_if_silent(Neighbour& there);
    [[nodiscard]] Group& group_of(Sleeper sleeper) const;
    void list(Group& group);
    void wake(Group& group);

    Context& host_;
    Loop& loop_;
    std::map<world::Address, Neighbour> neighbours_;
    std::map<world::Address, Link> borrowed_;
    std::optional<std::vector<world::Address>> watched_;  // Set while pulses are spared.
    MonoTime choose_again_{};
    std::uint64_t first_pulse_;  // Random, so that an answer from before a restart fits no pulse.
    std::size_t listed_ = 0;     // The groups with `is_listed`.
};

}  // namespace distkv::multiraft
