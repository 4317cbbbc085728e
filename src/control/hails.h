// What nodes say of themselves to all others, now and then; and who has been heard lately. So
// whoever comes to lead the directory knows already who is up, and who leads what.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "control/directory_client.h"
#include "control/grapevine.h"
#include "control/light_watch.h"
#include "control/peer_clocks.h"
#include "partition/partitions.h"
#include "world/scope.h"

namespace distkv::control {

class Hails {
public:
    Hails(world::World& world, shard::Host& host, const partition::Partitions& partitions,
          clock::DurableClock& clock, peer::Calls& calls, AddressBook& addresses)
        : world_(world),
          host_(host),
          partitions_(partitions),
          clocks_(world, clock),
          light_(world),
          grapevine_(world, calls, addresses, [this] { return hears(); }),
          began_(world.mono_now()),
          news_(world.scheduler()),
          under_way_(world.scheduler()) {}

    // Hails all others, until it is ended.
    world::Task<void> run(DirectoryClient& client);

    void take(base::NodeId from, const Hail& hail);

    // This node had better not lead; or the reason has gone. All others are told at once.
    void excuse(Excuse why, bool holds);
    [[nodiscard]] Excuses excuses_of(base::NodeId node) const;

    // Whether what is written to the group now finds room on the disks of a majority.
    [[nodiscard]] bool has_room(base::GroupId group, const AddressBook& addresses) const;

    [[nodiscard]] bool is_up(base::NodeId node) const;
    [[nodiscard]] base::NodeId here() const { return world_.node(); }
    [[nodiscard]] time::MonoTime now() const { return world_.mono_now(); }

    // How long ago this node heard of it; nothing: never since it was started.
    [[nodiscard]] std::optional<time::Duration> heard_ago(base::NodeId node) const;

    // How long a node has answered no hail, directly or by a detour. Nodes get some time to start.
    [[nodiscard]] time::Duration silence_of(base::NodeId node) const;

    // All others that are up and heard without a detour, ascending.
    [[nodiscard]] std::vector<base::NodeId> hears() const;

    // Who says that it leads that group; kNoNode: nobody who is up.
    [[nodiscard]] base::NodeId leader_of(base::GroupId group) const;

    // How often its leader is asked; nothing: nobody is known to lead.
    [[nodiscard]] std::optional<std::uint64_t> requests_per_s(base::GroupId group) const;

    [[nodiscard]] const PeerClocks& clocks() const { return clocks_; }
    [[nodiscard]] const LightWatch& light() const { return light_; }
    [[nodiscard]] const Grapevine& grapevine() const { return grapevine_; }
    [[nodiscard]] Grapevine& grapevine() { return grapevine_; }

private:
    struct Heard {
        time::MonoTime at{};
        std::map<base::GroupId, std::uint64_t> leads;  // With the requests a second.
        Excuses excuses;
    };
    // Of a group that is led here.
    struct Rate {
        std::uint64_t requests = 0;  // In all, when last looked at.
        std::uint64_t per_s = 0;     // Smoothed.
    };

    world::Task<void> hail(DirectoryClient& client, base::NodeId node);
    world::Task<void> heed_elections();
    void judge_clocks(DirectoryClient& client);
    void count(bool is_due);
    void note_room(base::NodeId node, Excuses excuses);
    [[nodiscard]] std::map<base::NodeId, Heard>::const_iterator last_leader(
        base::GroupId group) const;

    world::World& world_;
    shard::Host& host_;
    const partition::Partitions& partitions_;
    PeerClocks clocks_;
    LightWatch light_;
    Grapevine grapevine_;
    time::MonoTime began_;
    std::map<base::GroupId, Rate> led_here_;
    std::map<base::NodeId, Heard> heard_;
    std::map<base::NodeId, time::MonoTime> answered_;
    std::set<base::NodeId> asked_;  // Has not answered yet.
    Excuses excuses_;               // Of this node.
    std::set<base::NodeId> full_;   // Whose disk has no room.
    world::Signal news_;            // Others are to be told now.
    world::Scope under_way_;        // End first.
};

}  // namespace distkv::control
