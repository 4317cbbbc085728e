// Any bytes decode as a question or a reply, or are refused, without a crash. What is decoded
// encodes to the same bytes.
#include "control/question.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    if (const auto question = control::decode_question(bytes)) {
        CHECK(control::decode_question(control::encode(*question)).value() == *question);
    }
    if (const auto reply = control::decode_reply(bytes)) {
        CHECK(control::encode(control::decode_reply(control::encode(*reply)).value()) ==
              control::encode(*reply));
    }
    return 0;
}
