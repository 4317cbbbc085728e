// What the voters of a large cluster pass on about the nodes that are not on a node's panel. Pure.
// Each voter numbers the changes that it sees, and the others ask for those after the last they
// have. So while nothing changes, an answer has the same size in any cluster.
//
// The question, over peer::Calls (Service::kHearsay):
//     byte    version, 1
//     8 bytes the voter's incarnation, varint number of the last change
// The answer begins the same way. Then:
//     varint  count, then of each node, ascending: varint node, and its Sighting in the order of
//             the list in hearsay.cc
#pragma once

#include "control/probes/address_gossip.h"

namespace distkv::control {

// What a voter knows of one node.
struct Sighting {
    bool is_heard = false;  // Its probes arrive.
    bool answers = false;
    bool clock_is_off = false;
    bool lacks_clock_bound = false;
    std::set<GroupId> leads = {};
    Conditions conditions = {};
    StampsAhead ahead = {};
    std::optional<DiskUse> disk = {};

    bool operator==(const Sighting&) const = default;
};

struct HearsayCursor {
    std::uint64_t incarnation = 0;  // The numbers begin again with each.
    std::uint64_t change = 0;

    bool operator==(const HearsayCursor&) const = default;
};

struct Sightings {
    HearsayCursor until;
    std::map<NodeId, Sighting> changed;

    bool operator==(const Sightings&) const = default;
};

Bytes encode(const HearsayCursor& cursor);
Result<HearsayCursor> decode_hearsay_cursor(ByteView bytes);
Bytes encode(const Sightings& sightings);
Result<Sightings> decode_sightings(ByteView bytes);

using IsGone = std::function<bool(NodeId)>;

// A voter's side.
class SightingLog {
public:
    explicit SightingLog(std::uint64_t incarnation) : last_{.incarnation = incarnation} {}

    // The sizes of a disk count as changed only once they differ by a few percent.
    void note(NodeId node, Sighting sighting);
    void forget(const IsGone& is_gone);
    // Returns everything if the cursor is of another incarnation.
    [[nodiscard]] Sightings after(HearsayCursor cursor) const;

private:
    struct Noted {
        std::uint64_t change = 0;
        Sighting sighting;
    };

    HearsayCursor last_;
    std::map<NodeId, Noted> noted_;
};

// The side of the other nodes. Silence of the voters says nothing about anybody else, so their last
// word holds until one of them speaks again.
class Hearsay {
public:
    [[nodiscard]] HearsayCursor cursor_for(NodeId voter) const;

    // Takes the answer to a question with that cursor. Drops the word of voters that have been
    // silent since `stale`. Returns the nodes of which find() may now say something else.
    std::set<NodeId> take(NodeId voter, HearsayCursor asked, Sightings answer, MonoTime now,
                          MonoTime stale);
    void forget(const IsGone& is_gone);

    // A voter that hears the node counts before one that does not. Null: none has spoken of it.
    [[nodiscard]] const Sighting* find(NodeId node) const;
    [[nodiscard]] bool has_news_since(MonoTime at) const;

private:
    struct Word {
        Sightings all;
        MonoTime at{};
    };

    std::map<NodeId, Word> words_;  // By voter.
};

}  // namespace distkv::control
