// GET and SET over RESP, answered in the order in which they were asked.
#pragma once

#include "load/conversation.h"
#include "load/resp_skim.h"

namespace distkv::load {

class RespConversation final : public Conversation {
public:
    // With `any_replica`, a replica that lags may answer reads. `login` is an encoded AUTH request.
    explicit RespConversation(bool any_replica = false, Bytes login = {})
        : any_replica_(any_replica), login_(std::move(login)) {}

    void begin(Bytes& out) override;
    void ask(const Request& request, Ticket ticket, Bytes& out) override;
    Result<std::optional<Answer>> hear(ByteView& in, Bytes& out) override;

private:
    RespSkimmer replies_;
    std::deque<Ticket> asked_;  // Requests without an answer, oldest first.
    bool any_replica_;
    Bytes login_;
    std::deque<ByteView> greetings_;  // The first commands, while their answers are to come.
};

}  // namespace distkv::load
