// GET and SET over RESP, answered in the order in which they were asked.
#pragma once

#include <cstddef>
#include <deque>

#include "load/conversation.h"
#include "wire/resp/resp_skim.h"

namespace distkv::load {

class RespConversation final : public Conversation {
public:
    // With `any_replica`, a replica that lags may answer reads.
    explicit RespConversation(bool any_replica = false) : any_replica_(any_replica) {}

    void begin(base::Bytes& out) override;
    void ask(const Request& request, Ticket ticket, base::Bytes& out) override;
    base::Result<std::optional<Answer>> hear(base::ByteView& in, base::Bytes& out) override;

private:
    wire::RespSkimmer replies_;
    std::deque<Ticket> asked_;  // Requests without an answer, oldest first.
    bool any_replica_;
    bool is_greeted_ = true;  // False while the answer to READONLY is still to come.
};

}  // namespace distkv::load
