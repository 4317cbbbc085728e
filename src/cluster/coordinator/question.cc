#include "coordinator/question.h"

namespace distkv::coordinator {

using base::Like;

// A query or its answer takes up the rest of the call, in its own format.
template <class T>
void call_part(auto& f, T& part) {
    constexpr std::tuple kDecoders{
        &model::decode_reply,         &model::decode_scan,         &model::decode_scan_page,
        &model::decode_past_query,    &model::decode_past_page,    &model::decode_event_query,
        &model::decode_event_page,    &partition::decode_txn_call, &partition::decode_txn_reply,
        &model::decode_journal_query, &model::decode_journal_page};
    f.tail(part, std::get<Result<std::remove_const_t<T>> (*)(ByteView)>(kDecoders));
}

// A question that is encoded where it lies, because its bytes may be many.
struct QuestionView {
    const GroupId& group;
    const Asked& asked;
};

template <class Q>
    requires Like<Q, Question> || Like<Q, QuestionView>
void fields(auto& f, Q& question, model::Explanation* explanation) {
    f.version(1);
    f(question.group);
    f.variant(question.asked, 1, "kind of question", [&]<class T>(auto& f, T& asked) {
        if constexpr (Like<T, model::Request>) {
            f.tail(asked,
                   [&](ByteView bytes) { return model::decode_request(bytes, explanation); });
        } else {
            call_part(f, asked);
        }
    });
}

void fields(auto& f, Like<Answer> auto& answer) {
    constexpr std::size_t kWhyBytesMax = 4096;
    f.version(1);
    f.variant(answer, 1, "kind of answer", []<class T>(auto& f, T& one) {
        if constexpr (Like<T, Elsewhere>) {
            f(one.node);
            f.clipped(one.why, kWhyBytesMax);
        } else if constexpr (Like<T, Explained>) {
            f.nested(one.how, base::limits::kFrameBytesMax, model::decode_explanation);
            call_part(f, one.reply);
        } else {
            call_part(f, one);
        }
    });
}

Bytes encode(GroupId group, const Asked& asked) {
    return base::to_bytes(QuestionView{group, asked}, base::fields_with(nullptr));
}

Result<Question> decode_question(ByteView bytes, model::Explanation* explanation) {
    return base::from_bytes<Question>(bytes, {}, base::fields_with(explanation));
}

Bytes encode(const Answer& answer) {
    return base::to_bytes(answer);
}

Result<Answer> decode_answer(ByteView bytes) {
    return base::from_bytes<Answer>(bytes);
}

}  // namespace distkv::coordinator
