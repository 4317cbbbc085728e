// A probe is a node's periodic status message to all others. Every node tracks the probes, so a new
// leader of the directory already knows which nodes are up, and which groups they lead. In a large
// cluster that holds for the directory's voters. Other nodes probe only their panel (panel.h), and
// know the rest by hearsay.
//
// Only the first reactor probes. The others send it *reports* of what they lead, and it sends them
// *bulletins* of what it has heard. So all can answer who is up, who leads, and what time it is.
#pragma once

#include "control/directory_client.h"
#include "control/probes/address_gossip.h"
#include "control/probes/hearsay.h"
#include "control/probes/light_watch.h"
#include "control/probes/peer_clocks.h"
#include "control/probes/recent_durations.h"
#include "partition/partitions.h"
#include "world/scope.h"

namespace distkv::control {

class Probes {
public:
    Probes(World& world, multiraft::Host& host, const partition::Partitions& partitions,
           clock::DurableClock& clock, peer::Calls& calls, AddressBook& addresses)
        : world_(world),
          host_(host),
          partitions_(partitions),
          calls_(calls),
          addresses_(addresses),
          clocks_(world, clock),
          light_(world),
          gossip_(world, calls, addresses, panel_, [this] { return hears(); }),
          sightings_(clock.incarnation()),
          began_(world.mono_now()),
          news_(world.scheduler()),
          under_way_(world.scheduler()) {
        serve_hearsay();
    }

    // Probes the other nodes, until it is cancelled.
    Task<void> run(DirectoryClient& client);

    void take(NodeId from, const Probe& probe);
    // Sends a bulletin now, if this is the first reactor.
    void publish();

    // Sets or clears a reason for this node not to lead. All other nodes are told at once. The node
    // has it while any of its reactors does.
    void set_condition(Condition why, bool holds);
    [[nodiscard]] Conditions conditions_of(NodeId node) const;

    // Whether a majority of the group's voters have room on their disks.
    [[nodiscard]] bool has_room(GroupId group, const AddressBook& addresses) const;

    // Whether other nodes have changes of the directory that this copy lacks.
    [[nodiscard]] bool lacks_changes(const directory::State& copy) const;
    // Whether this node's disk is too full to store those.
    [[nodiscard]] bool is_left_behind(const directory::State& copy) const;

    // Whether the node is here or was heard lately, and says so.
    [[nodiscard]] bool reports(NodeId node, Condition why) const;

    // Returns false if full, hanging or lost disks leave the branch no majority that can write.
    // Silence alone does not count: it may be this node that is cut off.
    [[nodiscard]] bool can_write(const directory::Branch& branch) const;

    // Returns the stamps of that node that are ahead of the time. Others tell from level 2 on.
    [[nodiscard]] StampsAhead stamps_ahead_on(NodeId node) const;
    // Whether the node would carry its stamps, which are ahead, into any partition that it writes.
    // False if all nodes would, since none is the better choice then.
    [[nodiscard]] bool runs_ahead(NodeId node) const;
    // Whether the branch has only such nodes to lead it.
    [[nodiscard]] bool runs_ahead(const directory::Branch& branch) const;
    // Whether the node is an active member with a right clock, and nothing bars it from leading.
    [[nodiscard]] bool is_fit_to_lead(const directory::State& state, NodeId node) const;
    // Whether another voter of the group is fit to lead it, or has not had time to say otherwise.
    [[nodiscard]] bool has_other_leader(const directory::State& state, GroupId group) const;

    // Whether another node has said that this one is no member any more.
    [[nodiscard]] bool is_removed() const { return is_removed_; }
    void note_removal(std::string_view told_by);

    // Whether the node was heard lately. Another node whose disk hangs counts as down.
    [[nodiscard]] bool is_up(NodeId node) const;
    [[nodiscard]] NodeId here() const { return world_.node(); }
    [[nodiscard]] MonoTime now() const { return world_.mono_now(); }
    [[nodiscard]] WallTime wall_now() const { return world_.wall_now(); }

    // Returns the time since that node's last probe; nullopt if none came since startup.
    [[nodiscard]] std::optional<Duration> heard_ago(NodeId node) const;

    // How long a node has answered no probe, directly or by a detour. Nodes get some time to start.
    [[nodiscard]] Duration silence_of(NodeId node) const;

    // Returns all other nodes that are up and heard without a detour, ascending.
    [[nodiscard]] std::vector<NodeId> hears() const;

    [[nodiscard]] bool is_large() const { return panel_.has_value(); }
    // Returns the other nodes that this one must probe, ascending: its panel, or all.
    [[nodiscard]] std::vector<NodeId> watched() const { return nodes_to_watch(panel_, addresses_); }
    // Whether all that this node knows of that one is what the voters say.
    [[nodiscard]] bool is_hearsay(NodeId node) const;
    // Like hears(), with the nodes that a voter has lately said it hears.
    [[nodiscard]] std::set<NodeId> hears_of() const;
    // Returns a node of the same region whose round trips are measured.
    [[nodiscard]] std::optional<NodeId> as_far_as(NodeId node) const;

    // Returns the node that claims to lead the group; kNoNode if no node that is up does.
    [[nodiscard]] NodeId leader_of(GroupId group) const;

    // Returns the request rate at the group's leader; nullopt if no leader is known.
    [[nodiscard]] std::optional<std::uint64_t> requests_per_s(GroupId group) const;

    // Returns the directory's group as this node's replica knows it; empty without a replica.
    [[nodiscard]] raft::Membership directory_group() const;

    // Returns the round trips of the probes that a node has answered without a detour.
    [[nodiscard]] std::optional<Percentiles> round_trips_to(NodeId node) const;

    [[nodiscard]] const PeerClocks& clocks() const { return clocks_; }
    [[nodiscard]] const LightWatch& light() const { return light_; }
    [[nodiscard]] LightWatch& light() { return light_; }
    [[nodiscard]] const AddressGossip& gossip() const { return gossip_; }
    [[nodiscard]] AddressGossip& gossip() { return gossip_; }

private:
    // Several probes may be lost in a row.
    static constexpr Duration kUpFor = std::chrono::seconds(4);
    // The others learn by gossip whom this node hears. They must know before their kUpFor is over.
    static constexpr Duration kHeardFor = kUpFor / 2;
    // A node is sent pulses once a call has waited that long for it.
    static constexpr Duration kOverdueAfter = std::chrono::milliseconds(250);

    struct Heard {
        MonoTime at{};  // For hearsay: when its leads or is_vouched last changed.
        std::map<GroupId, std::uint64_t> leads;  // Each with its requests per second.
        Conditions conditions;
        StampsAhead ahead;
        std::uint64_t revision = 0;  // Of its copy of the directory.
        bool is_hearsay = false;
        bool is_vouched = false;  // A voter hears it, or none has said otherwise.
    };
    // The request rate of a group that is led here.
    struct Rate {
        std::uint64_t requests = 0;  // The total at the last sample.
        std::uint64_t per_s = 0;     // Smoothed.
    };

    struct Report {
        std::map<GroupId, std::uint64_t> leads;
        Conditions conditions;
        StampsAhead ahead;
        bool settles_the_time = false;
        bool is_an_active_region = false;
        std::set<NodeId> overdue = {};
        std::uint64_t rounds_old = 0;
    };
    struct Bulletin;

    Task<void> report_to_first(DirectoryClient& client);
    void take(base::ReactorId from, Report report);
    void take(const Bulletin& bulletin);
    void join_conditions();
    [[nodiscard]] bool any_reports(bool Report::* what) const;
    [[nodiscard]] bool has_group_that_settles_the_time() const;
    Task<Result<void>> await_news();
    Task<void> probe(DirectoryClient& client, NodeId node);
    Task<void> watch_elections();
    void judge_clocks(DirectoryClient& client);
    void count(bool is_due);
    void look_at_guards();
    [[nodiscard]] StampsAhead find_ahead() const;
    void note_room(NodeId node, Conditions conditions);
    [[nodiscard]] std::map<NodeId, Heard>::const_iterator last_leader(GroupId group) const;

    // large.cc
    void follow_panel();
    void set_probed(std::set<NodeId> probed);
    void take_first_hand(NodeId node);
    void take_second_hand(NodeId node);
    [[nodiscard]] bool admit(NodeId from, const Probe& probe);
    void choose_pulses();
    void pass_on_or_ask();
    void serve_hearsay();
    Task<void> ask_voter(NodeId voter);

    World& world_;
    multiraft::Host& host_;
    const partition::Partitions& partitions_;
    peer::Calls& calls_;
    AddressBook& addresses_;
    std::optional<Panel> panel_;
    PeerClocks clocks_;
    LightWatch light_;
    AddressGossip gossip_;

    // Only in a large cluster.
    SightingLog sightings_;
    Hearsay hearsay_;
    std::pair<std::uint64_t, std::vector<raft::ReplicaId>> panel_for_;  // A revision, and voters.
    std::set<NodeId> probed_;                                           // The panel and the guests.
    std::map<NodeId, MonoTime> guests_;   // See admit(). Each with its last probe.
    std::map<NodeId, MonoTime> overdue_;  // Each with when a call last waited for it.
    std::map<directory::RegionId, NodeId> measured_in_;
    std::set<NodeId> off_by_hearsay_;
    std::set<NodeId> voters_asked_;  // They have not answered yet.

    MonoTime began_;
    std::map<GroupId, Rate> led_here_;        // On this reactor.
    std::map<GroupId, std::uint64_t> leads_;  // On any, as in Heard.
    std::map<base::ReactorId, Report> reports_;
    StampsAhead ahead_;  // On any reactor.
    bool is_removed_ = false;
    Conditions conditions_here_;  // Of this reactor.
    std::map<NodeId, Heard> heard_;
    std::map<NodeId, MonoTime> answered_;  // max(): it answers, by hearsay.
    std::map<NodeId, RecentDurations> round_trips_;
    std::set<NodeId> asked_;  // Nodes that have not answered yet.
    Conditions conditions_;   // This node's own.
    std::set<NodeId> full_;   // Nodes whose disk has no room.
    world::Signal news_;      // Triggers a round of probes at once.
    world::Counterparts<Probes> reactors_{world_, *this};
    world::Scope under_way_;  // Declared last, so its tasks end before the members they use.
};

// What the tasks that act on the directory and on the probes work with. Each reactor has its own.
struct Parts {
    World& world;
    multiraft::Host& host;
    peer::Calls& calls;
    clock::DurableClock& clock;
    partition::Partitions& partitions;
    DirectoryClient& client;
    const Probes& probes;
};

}  // namespace distkv::control
