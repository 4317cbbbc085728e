#include "replication/active/offer.h"

#include "base/fields.h"
#include "directory/contents.h"

namespace distkv::replication {

using base::limits::kFrameBytesMax;

void fields(auto& f, base::Like<std::vector<Offer>> auto& offers) {
    f.version(1);
    f.list(offers, directory::kPartitionsMax, "offer", [](auto& f, auto& offer) {
        f(offer.from, offer.to, offer.status);
        f.list(offer.entries, base::kUnbounded, "entry", base::BytesUpTo{kFrameBytesMax});
    });
}

void fields(auto& f, base::Like<std::vector<OfferReply>> auto& replies) {
    f.version(1);
    f.list(replies, directory::kPartitionsMax, "reply", [](auto& f, auto& reply) {
        f.maybe(reply.status, "has a status");
        f.bits(reply.is_taken, reply.is_outdated);
    });
}

void fields(auto& f, base::Like<DifferencePiece> auto& sent) {
    auto& piece = sent.piece;
    f.version(1);
    f(sent.from, sent.to, piece.attempt, piece.number, piece.since, piece.until, piece.is_last);
    f(piece.causes);
    f.bytes(piece.cells, kFrameBytesMax);
}

Bytes encode(const std::vector<Offer>& offers) {
    return base::to_bytes(offers);
}

Result<std::vector<Offer>> decode_offers(ByteView bytes) {
    return base::from_bytes<std::vector<Offer>>(bytes);
}

Bytes encode(const std::vector<OfferReply>& replies) {
    return base::to_bytes(replies);
}

Result<std::vector<OfferReply>> decode_offer_replies(ByteView bytes) {
    return base::from_bytes<std::vector<OfferReply>>(bytes);
}

Bytes encode(const DifferencePiece& sent) {
    return base::to_bytes(sent);
}

Result<DifferencePiece> decode_difference_piece(ByteView bytes) {
    return base::from_bytes<DifferencePiece>(bytes);
}

}  // namespace distkv::replication
