#include "load/etcd_conversation.h"

#include "load/etcd_message.h"

namespace distkv::load {

namespace {

// The tag of a call is its ticket, with this bit if it is a read.
constexpr std::uint64_t kReadTag = std::uint64_t{1} << 32U;

}  // namespace

void EtcdConversation::ask(const Request& request, Ticket ticket, Bytes& out) {
    CHECK(request.value.size() <= kEtcdValueBytesMax);
    if (request.verb == Request::Verb::kGet) {
        grpc_.call("/etcdserverpb.KV/Range", encode_range(request.key), ticket | kReadTag);
    } else {
        grpc_.call("/etcdserverpb.KV/Put", encode_put(request.key, request.value), ticket);
    }
    grpc_.flush(out);
}

Result<std::optional<Answer>> EtcdConversation::hear(ByteView& in, Bytes& out) {
    std::optional<GrpcReply> reply = TRY(grpc_.hear(in, out));
    if (!reply) {
        return std::nullopt;
    }
    Answer answer{
        .ticket = static_cast<Ticket>(reply->tag), .kind = Answer::Kind::kDone, .error = {}};
    if (!reply->is_ok()) {
        error_ = std::move(reply->status);
        answer.kind = Answer::Kind::kError;
        answer.error = error_;
    } else if ((reply->tag & kReadTag) != 0 && !TRY(has_found(reply->message))) {
        answer.kind = Answer::Kind::kNothing;
    }
    return answer;
}

}  // namespace distkv::load
