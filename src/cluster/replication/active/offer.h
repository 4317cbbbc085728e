// What the leaders of active branches send each other. One call carries the offers of all branches
// between two nodes, packed (packer.h). offer.cc lists the fields.
#pragma once

#include "partition/partitions.h"

namespace distkv::replication {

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

}  // namespace distkv::replication
