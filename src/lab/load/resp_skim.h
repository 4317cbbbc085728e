// Skims RESP 2 replies: it reports only how each one begins, and finds its end. For clients that
// ask a million times a second and only need to know whether it went well. A RespReplyDecoder
// builds values from replies, which costs ten times as much.
//
// Nothing is copied but a line that arrives in pieces, however large a reply is.
#pragma once

#include "base/prelude.h"

namespace distkv::load {

class RespSkimmer {
public:
    struct Reply {
        char type;      // '+', '-', ':', '$' or '*'.
        bool is_null;   // For '$' and '*'.
        ByteView line;  // The text of '+', '-' and ':'; valid until the next call.
    };

    // Consumes `in` up to the end of a reply. Returns nullopt if `in` ran out first. Fails with
    // kCorrupt, for good, if this is not RESP 2 or exceeds the bounds of base/limits.h.
    Result<std::optional<Reply>> next(ByteView& in);

private:
    Result<bool> take_line(ByteView& in, ByteView& line);
    Result<void> begin_value(ByteView line);
    Result<bool> take_bulk(ByteView& in);

    Reply reply_{};  // The one that is being read.
    Bytes held_;     // The beginning of a line.
    bool held_is_over_ = false;
    std::size_t missing_ = 0;   // Values of this reply that are still to come.
    std::size_t skipping_ = 0;  // Bytes of a bulk that are still to come, with its end.
    std::size_t items_ = 0;     // Of this reply.
    bool broken_ = false;
};

}  // namespace distkv::load
