// Any bytes are decoded or refused, without a crash. What is decoded encodes to the same bytes.
#include "coordinator/question.h"

#include "coordinator/polls.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace distkv;
    const ByteView bytes(reinterpret_cast<const char*>(data), size);
    if (const auto question = coordinator::decode_question(bytes)) {
        const auto again =
            coordinator::decode_question(coordinator::encode(question->group, question->asked));
        CHECK(again.has_value() && *again == *question);
    }
    if (const auto answer = coordinator::decode_answer(bytes)) {
        const auto again = coordinator::decode_answer(coordinator::encode(*answer));
        CHECK(again.has_value() && *again == *answer);
    }
    if (const auto groups = coordinator::decode_poll(bytes)) {
        CHECK(coordinator::decode_poll(coordinator::encode_poll(*groups)).value() == *groups);
    }
    if (const auto reports = coordinator::decode_freshness_reports(bytes)) {
        CHECK(coordinator::decode_freshness_reports(coordinator::encode_freshness_reports(*reports))
                  .value() == *reports);
    }
    return 0;
}
