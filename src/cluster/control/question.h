// What nodes ask each other about the directory, over peer::Calls (Service::kDirectory).
//
// A question:
//     byte    version: 2 for a probe with stamps that are ahead (feature level 2), else 1
//     byte    1: a command for the leader
//       the command (directory/command.h): the rest
//     byte    2: a periodic probe to all nodes
//       varint revision of the copy that the sender has
//       varint count, then of each group that it leads, ascending:
//              varint group, varint requests a second
//       varint conditions (probes/conditions.h)
//       in version 2: 8 bytes stamp of the clock, varint group, 8 bytes stamp of that group
// A reply:
//     byte    version, 1
//     varint  node to be asked instead; 0: this is the answer
//     byte    1 when the directory has changed, else 0
//     varint  node, keyspace, replica, number (of the answer)
//     varint  count, then of each seat: varint node, replica in the directory's group, bytes
//             endpoint
//     byte    1 or 2 for a probe, else 0. Then 8 bytes incarnation, and the clocks when the probe
//             came, in nanoseconds: 8 bytes monotonic, 8 bytes wall, 8 bytes how far apart they
//             were read. 1: the node goes by its wall, as a majority agreed. 2: there are also 8
//             bytes what it goes by minus its wall, and a byte standing (time/agreed_time.h)
#pragma once

#include "control/probes/conditions.h"
#include "directory/command.h"
#include "time/agreed_time.h"

namespace distkv::control {

// Where a node is, and which replica of the directory's group it has.
struct Seat {
    NodeId node;
    raft::ReplicaId replica;
    std::string endpoint;
    Hlc said;  // When the node itself reported this. Zero: unknown. Not sent in a Reply.

    bool operator==(const Seat&) const = default;
};

// Every node has a seat in the directory's group, and so do those that are leaving.
inline constexpr std::uint64_t kSeatsMax = 2 * raft::kMembersMax;

struct Submit {
    directory::Command command;
    bool operator==(const Submit&) const = default;
};
struct Led {
    GroupId group;
    std::uint64_t requests_per_s = 0;
    bool operator==(const Led&) const = default;
};
// The stamps on a node that are ahead of the time (clock::kAheadFrom); zero where none is.
struct StampsAhead {
    Hlc of_clock = {};
    GroupId group = {};  // The node leads this group, and none that is further ahead.
    Hlc of_group = {};

    void join(const StampsAhead& other);
    bool operator==(const StampsAhead&) const = default;
};
struct Probe {
    std::uint64_t revision = 0;
    std::vector<Led> leads;
    Conditions conditions = {};
    StampsAhead ahead = {};
    bool operator==(const Probe&) const = default;
};
using Question = std::variant<Submit, Probe>;

struct ClockFacts {
    std::uint64_t incarnation = 0;  // The incarnation of the node's clocks.
    time::ClockReading reading;
    Duration goes_by{};  // The time that the node goes by, minus its wall.
    time::Standing standing = time::Standing::kAgreed;

    bool operator==(const ClockFacts&) const = default;
};

struct Reply {
    NodeId ask_instead;
    directory::Answer answer;
    std::vector<Seat> seats;  // For an asker that may know fewer of them.
    std::optional<ClockFacts> clocks;

    bool operator==(const Reply&) const = default;
};

Bytes encode(const Question& question);
Result<Question> decode_question(ByteView bytes);
Bytes encode(const Reply& reply);
Result<Reply> decode_reply(ByteView bytes);

}  // namespace distkv::control
