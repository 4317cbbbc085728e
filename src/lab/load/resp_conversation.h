// GET and SET over RESP, answered in the order in which they were asked.
#pragma once

#include <cstddef>
#include <deque>
#include <utility>

#include "load/conversation.h"
#include "wire/resp/resp_skim.h"

namespace distkv::load {

class RespConversation final : public Conversation {
public:
    // With `any_replica`, a replica that lags may answer reads. `login` is an encoded AUTH request.
    explicit RespConversation(bool any_replica = false, base::Bytes login = {})
        : any_replica_(any_replica), login_(std::move(login)) {}

    void begin(base::Bytes& out) override;
    void ask(const Request& request, Ticket ticket, base::Bytes& out) override;
    base::Result<std::optional<Answer>> hear(base::ByteView& in, base::Bytes& out) override;

private:
    wire::RespSkimmer replies_;
    std::deque<Ticket> asked_;  // Requests without an answer, oldest first.
    bool any_replica_;
    base::Bytes login_;
    std::deque<base::ByteView> greetings_;  // The first commands, while their answers are to come.
};

}  // namespace distkv::load
