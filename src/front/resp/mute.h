// CLIENT REPLY. Commands write their replies as always, and the session takes them back.
#pragma once

#include "base/prelude.h"

namespace distkv::resp {

class Mute {
public:
    enum class Replies : std::uint8_t { kOn, kOff, kSkipNext, kSkipThis };

    void ask_for(Replies replies) {
        mode_ = replies == Replies::kSkipNext && mode_ == Replies::kOff ? mode_ : replies;
    }

    [[nodiscard]] bool is_on() const { return kept_.has_value(); }
    // The present command must not share a pipeline: the next one is answered again.
    [[nodiscard]] bool skips_one() const { return mode_ == Replies::kSkipThis; }

    // Removes what was written since the client stopped listening, or since keep().
    void drop(Bytes& replies) const {
        if (kept_) {
            replies.resize(*kept_);
        }
    }
    // Call it after adding a push, and after sending.
    void keep(const Bytes& replies) {
        if (kept_) {
            kept_ = replies.size();
        }
    }

    // Call it after each command that has run outside a pipeline.
    void end_command(Bytes& replies) {
        if (mode_ != Replies::kOn) {
            drop(replies);
            mode_ = mode_ == Replies::kSkipNext ? Replies::kSkipThis
                    : skips_one()               ? Replies::kOn
                                                : mode_;
        }
        kept_ = mode_ == Replies::kOn ? std::nullopt : std::optional(replies.size());
    }

private:
    Replies mode_ = Replies::kOn;
    std::optional<std::size_t> kept_;  // Invariant: at most the bytes that wait to be sent.
};

}  // namespace distkv::resp
