#include "load/resp_conversation.h"

namespace distkv::load {
namespace {

// "$5\r\nbytes\r\n"
void append_bulk(Bytes& out, ByteView bytes) {
    char header[32];
    header[0] = '$';
    char* end = std::to_chars(header + 1, header + sizeof header, bytes.size()).ptr;
    *end++ = '\r';
    *end++ = '\n';
    out.append(header, end).append(bytes).append("\r\n", 2);
}

}  // namespace

void RespConversation::begin(Bytes& out) {
    if (!login_.empty()) {
        out.append(login_);
        greetings_.emplace_back("AUTH");
    }
    if (any_replica_) {
        out.append("*1\r\n$8\r\nREADONLY\r\n");
        greetings_.emplace_back("READONLY");
    }
}

void RespConversation::ask(const Request& request, Ticket ticket, Bytes& out) {
    asked_.push_back(ticket);
    if (request.verb == Request::Verb::kGet) {
        out.append("*2\r\n$3\r\nGET\r\n");
        append_bulk(out, request.key);
        return;
    }
    out.append("*3\r\n$3\r\nSET\r\n");
    append_bulk(out, request.key);
    append_bulk(out, request.value);
}

Result<std::optional<Answer>> RespConversation::hear(ByteView& in, Bytes&) {
    auto reply = TRY(replies_.next(in));
    for (; reply && !greetings_.empty(); greetings_.pop_front()) {
        if (reply->type == '-') {
            return fail(Errc::kInvalid, Bytes(greetings_.front()) + ": " + Bytes(reply->line));
        }
        reply = TRY(replies_.next(in));
    }
    if (!reply) {
        return std::nullopt;
    }
    if (asked_.empty()) {
        return fail(Errc::kCorrupt, "a reply arrived without a request");
    }
    Answer answer{.ticket = asked_.front(), .kind = Answer::Kind::kDone, .error = {}};
    asked_.pop_front();
    if (reply->type == '-') {
        answer.kind = Answer::Kind::kError;
        answer.error = reply->line;
    } else if (reply->is_null) {
        answer.kind = Answer::Kind::kNothing;
    }
    return answer;
}

}  // namespace distkv::load
