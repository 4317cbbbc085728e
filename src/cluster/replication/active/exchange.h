// Replication between the branches of active keyspaces. Each leader offers each peer the writes of
// its own region, unless the peer's last status covers them. If the peer gets no closer for half a
// second, the leader also *relays* the other writes in its log. So a write gets around a cut link.
//
// A peer that answers, and still gets no closer to this branch, lacks something that the log cannot
// give. It gets a difference (partition/active/merger.h).
//
// Nothing is durable here. A new leader asks each peer, and reads its own log from the beginning.
#pragma once

#include "partition/partitions.h"
#include "replication/packer.h"
#include "replication/parts.h"
#include "world/scope.h"

namespace distkv::replication {

// What the leaders of active branches send each other. One call carries the offers of all branches
// between two nodes, packed (packer.h). exchange.cc lists the fields.
struct Offer {
    model::Origin from;
    GroupId to;
    partition::PeerStatus status;
    std::vector<Bytes> entries = {};  // Writes of any origin, in the order of the sender's log.

    bool operator==(const Offer&) const = default;
};

struct OfferReply {
    std::optional<partition::PeerStatus> status;  // nullopt: the branch is busy, or not led there.
    bool is_taken = false;
    bool is_outdated = false;  // The sender is.

    bool operator==(const OfferReply&) const = default;
};

struct DifferencePiece {
    model::Origin from;
    GroupId to;
    partition::BacklogPiece piece;

    bool operator==(const DifferencePiece&) const = default;
};

Bytes encode(const std::vector<Offer>& offers);
Result<std::vector<Offer>> decode_offers(ByteView bytes);
Bytes encode(const std::vector<OfferReply>& replies);
Result<std::vector<OfferReply>> decode_offer_replies(ByteView bytes);
Bytes encode(const DifferencePiece& sent);
Result<DifferencePiece> decode_difference_piece(ByteView bytes);

class Exchange {
public:
    explicit Exchange(const Parts& parts);  // `parts` must outlive it.

    // Call it regularly. It starts the work once the cluster has an active keyspace.
    void tick();

    // Returns how many entries of a branch that is led here a peer lacks at most.
    [[nodiscard]] std::optional<std::uint64_t> behind(GroupId source, GroupId peer) const;

private:
    struct Way {
        GroupId source;
        model::Origin peer;
        std::uint64_t life = 0;  // These two are the leader's tenure.
        std::uint64_t term = 0;

        auto operator<=>(const Way&) const = default;
    };
    struct Stream {
        std::optional<partition::PeerStatus> status;  // nullopt: ask before sending.
        // Positions in the source's log. Invariant: taken <= sent.
        std::uint64_t taken = 0;
        std::uint64_t sent = 0;
        // `taken` reaches each position when the peer has those writes.
        std::deque<std::pair<std::uint64_t, model::VersionVector>> unconfirmed;
        std::uint64_t round = 0;  // Grows when `sent` is reset, which voids the offers in flight.
        MonoTime said_at{};
        MonoTime heard_at{};
        model::VersionVector owed;  // What the source had some time ago,
        model::VersionVector paid;  // how much of it the peer has,
        MonoTime paid_at{};         // and when that last grew.
        MonoTime relays_until{};
        bool sends_difference = false;

        void resume_at(std::uint64_t index);
        void confirm(const partition::Record& source, MonoTime now);
        void relay_if_stuck(const partition::Record& source, const model::Origin& peer,
                            MonoTime now);
    };
    struct OfferBatch {
        std::vector<Offer> offers;
        std::vector<std::pair<Way, std::uint64_t>> rounds;  // One for each offer.
        std::size_t bytes = 0;
    };
    struct Window {  // What is in flight to one node.
        std::size_t calls = 0;
        std::size_t bytes = 0;
    };

    Task<void> run();
    void find_streams();
    [[nodiscard]] Stream* find(const Way& way);
    Task<bool> round();
    Task<Result<std::vector<Bytes>>> next_entries(Way way);
    void send(world::Address at, OfferBatch batch);
    Task<void> deliver(world::Address at, OfferBatch batch);
    void take(const Way& way, std::uint64_t round, OfferReply reply, MonoTime asked_at);
    Task<void> send_difference(Way way, model::VersionVector since);
    Task<void> drain(GroupId group);
    Task<Result<Bytes>> serve(Bytes bytes);
    Task<Result<Bytes>> serve_piece(Bytes bytes);

    const Parts& parts_;
    partition::Merger& merger_ = parts_.partitions.merger;
    bool is_running_ = false;
    MonoTime saves_directory_at_{};
    std::map<Way, Stream> streams_;
    std::map<world::Address, Window> windows_;
    std::set<GroupId> draining_;
    int differences_ = 0;
    Packer packer_;
    world::Scope tasks_;  // Declared last, so its tasks end before the members they use.
};

}  // namespace distkv::replication
