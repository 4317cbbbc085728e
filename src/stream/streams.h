// Streams between regions: what the partitions that this node leads have committed goes to the
// branches that follow them, in the order of the log; and what comes from elsewhere is taken over.
//
//     home's leader ── parcel: entries, "that is all", echo of your clock ──► branch's leader
//                   ◄── receipt: taken over up to, expected next, my clock ──  one entry of its log
//
// A branch that has nothing yet, or was away for longer than the log reaches back, gets a copy of
// all there is first, piece by piece.
//
// Nothing is durable here. After a crash on either side, or a change of a leader, the branch is
// asked how far it has come, and the stream goes on from there; what comes twice changes nothing.
//
// What the branch has is as old as the last reading of its own clock that came back with "that is
// all": no clocks are compared.
#pragma once

#include <map>
#include <optional>

#include "stream/parcel.h"
#include "stream/relay.h"
#include "stream/trail.h"
#include "world/scope.h"

namespace distkv::stream {

class Streams {
public:
    explicit Streams(Parts parts);

    // Until it is ended. Also asks elsewhere where the home is silent (relay.h).
    world::Task<void> run();

    // Of a branch that follows a group led here; nullopt for any other.
    [[nodiscard]] std::optional<partition::Progress> progress_of(base::GroupId follower) const;
    // The same, as if the branch had taken back its writes above `cut`; nullopt if that is unknown.
    [[nodiscard]] std::optional<partition::Progress> progress_of(base::GroupId follower,
                                                                 time::Hlc cut) const;

private:
    // To one branch, since this node leads what it follows.
    struct Feed {
        base::GroupId source;
        std::uint64_t term = 0;
        std::uint64_t life = 0;
        std::uint64_t epoch = 0;
        time::MonoTime current_at{};  // See partition::Progress.
        bool caught_up = false;
        time::Hlc closed;
        bool is_standby = false;
        time::Hlc acknowledged;  // As it was told last.
        base::NodeId leader;     // Of the branch, as far as is known; 0: nobody is.
        base::NodeId refused;    // Says that it does not lead the branch, though others say so,
        base::NodeId led_by;     // but this one.
        std::optional<std::uint64_t> has;    // For good, as it has said last.
        std::optional<std::uint64_t> taken;  // What is behind this must stay in the log.
        std::optional<std::uint64_t> sent;   // Nothing: it must be asked first.
        bool asks = false;                   // It is being asked.
        bool copies = false;                 // It gets a copy.
        std::uint64_t round = 0;   // Of `sent`: what was sent before it went back is void.
        time::MonoTime again{};    // Not before.
        time::MonoTime said_at{};  // Something, last.
    };
    struct Way {  // To a node.
        int under_way = 0;
        std::size_t bytes = 0;  // Under way.
        time::MonoTime sent_at{};
        Moment said;
    };
    struct Sent {  // A part, for when the receipt comes.
        base::NodeId to;
        base::GroupId group;
        base::GroupId source;
        std::uint64_t until = 0;
        std::uint64_t round = 0;
        std::uint64_t epoch = 0;
        time::MonoTime at{};
        bool is_last = false;  // Nothing more was committed then.
        time::Hlc closed;
    };

    world::Task<base::Result<base::Bytes>> serve(base::Bytes parcel);
    world::Task<base::Result<partition::Standing>> take_part(Part part, Moment echo);
    [[nodiscard]] NotTaken not_taken(base::GroupId group) const;
    world::Task<base::Result<base::Bytes>> serve_copy(base::Bytes piece);
    world::Task<bool> round();
    world::Task<base::Result<void>> something_new();
    void look_again();
    [[nodiscard]] std::map<base::NodeId, std::vector<base::GroupId>> due();
    void look_who_leads(base::GroupId follower, Feed& feed) const;
    struct Packed {
        Parcel parcel;
        std::vector<Sent> sent;  // Of each part.
        std::size_t bytes = 0;
    };
    world::Task<std::vector<Packed>> pack(base::NodeId node,
                                          const std::vector<base::GroupId>& followers);
    world::Task<std::optional<Part>> next_part(base::GroupId follower, std::size_t bytes_max);
    [[nodiscard]] bool vouch(Part& part);
    world::Task<void> deliver(base::NodeId node, Packed packed);
    void take(const Sent& sent, const Taken& taken);
    void note_progress(const Sent& sent, const partition::Standing& standing, Feed& feed);
    void go_back(const Sent& sent, const NotTaken& why, Feed& feed);
    void keep_logs();

    // copy.cc
    void begin_copies();
    world::Task<void> copy(base::GroupId follower, Feed began);
    world::Task<base::Result<std::uint64_t>> copy_all(base::GroupId follower, const Feed& began);
    world::Task<base::Result<void>> send(Piece piece);

    Parts parts_;
    std::map<base::GroupId, Feed> feeds_;    // By the group that follows.
    std::map<base::GroupId, Trail> trails_;  // By the home.
    std::map<base::NodeId, Way> ways_;
    int copying_ = 0;
    Packer packer_;
    Relay relay_;
    world::Scope under_way_;  // End first.
};

}  // namespace distkv::stream
