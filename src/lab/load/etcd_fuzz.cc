// What a server may say to a client of etcd. The first byte says how the rest is split. Whatever
// comes, only requests that were made get an answer, and each at most once.

#include "load/etcd_conversation.h"

namespace {

using namespace distkv;

void hear_in_pieces(ByteView stream, std::size_t piece) {
    load::EtcdConversation conversation;
    Bytes out;
    std::set<load::Ticket> unanswered = {0, 1, 2, 3};
    for (const load::Ticket ticket : unanswered) {
        conversation.ask(
            {.verb = ticket == 0 ? load::Request::Verb::kSet : load::Request::Verb::kGet,
             .key = "key",
             .value = {}},
            ticket, out);
    }
    for (; !stream.empty(); stream.remove_prefix(std::min(piece, stream.size()))) {
        ByteView in = stream.substr(0, piece);
        for (;;) {
            const auto answer = conversation.hear(in, out);
            if (!answer) {
                return;
            }
            if (!*answer) {
                CHECK(in.empty());
                break;
            }
            CHECK(unanswered.erase((*answer)->ticket) == 1);
        }
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    if (size > 0) {
        hear_in_pieces({reinterpret_cast<const char*>(data) + 1, size - 1},
                       std::size_t{data[0]} + 1);
    }
    return 0;
}
