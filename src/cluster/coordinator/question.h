// The questions that a coordinator asks a partition's leader, and the answers (the bodies of calls
// to peer::Service::kPartitions).
//
// A question:
//     byte    version, 1
//     varint  group
//     byte    1: the rest is a request (model/request.h); 2: a scan (model/scan.h); 3: a question
//             about the versions of a key (model/past.h); 4: about events (model/event.h); 5: a
//             step of a transaction (partition/txn/messages.h); 6: about the journal
//             (model/journal.h)
// An answer:
//     byte    version, 1
//     byte    1: the rest is the reply (model/request.h); 3: a page (model/scan.h); 4: versions
//             (model/past.h); 6: events (model/event.h); 7: the reply to a step; 8: a page of the
//             journal
//     byte    5: bytes explanation (model/explanation.h), then the reply as in 1
//     byte    2: another node leads: varint node (0: not known), bytes why
#pragma once

#include "consistency/need.h"
#include "model/event.h"
#include "model/journal.h"
#include "model/mode.h"
#include "model/past.h"
#include "model/request.h"
#include "model/scan.h"
#include "partition/txn/messages.h"

namespace distkv::coordinator {

// Each query is paired with the type of its answer.
model::Reply answer_type(const model::Request&);
model::ScanPage answer_type(const model::Scan&);
model::PastPage answer_type(const model::PastQuery&);
model::EventPage answer_type(const model::EventQuery&);
partition::TxnReply answer_type(const partition::TxnCall&);
model::JournalPage answer_type(const model::JournalQuery&);
template <class Query>
using AnswerTo = decltype(answer_type(std::declval<Query>()));

template <class... Queries>
std::variant<AnswerTo<Queries>...> answer_type(const std::variant<Queries...>&);

using Asked = std::variant<model::Request, model::Scan, model::PastQuery, model::EventQuery,
                           partition::TxnCall, model::JournalQuery>;
using Answered = decltype(answer_type(std::declval<Asked>()));

// Returns the context of a question that has a level; else null.
auto* level_context_of(auto& asked) {
    if (auto* const request = std::get_if<model::Request>(&asked)) {
        return &request->context;
    }
    auto* const scan = std::get_if<model::Scan>(&asked);
    auto* const journal = std::get_if<model::JournalQuery>(&asked);
    return scan != nullptr ? &scan->context : journal != nullptr ? &journal->context : nullptr;
}

inline consistency::Need need_of(const Asked& asked) {
    const model::Context* const context = level_context_of(asked);
    return context == nullptr ? consistency::Need() : consistency::need_of(*context);
}

inline model::Explanation* explanation_of(const Asked& asked) {
    const auto* request = std::get_if<model::Request>(&asked);
    return request == nullptr ? nullptr : request->context.explanation;
}

// Says why the first attempt at a request goes where it does.
inline model::Choice choice_for(const consistency::Need& need, model::Mode mode) {
    using enum model::Choice;
    return rules_of(mode).has_peers                         ? kActive
           : need.who == consistency::Answerer::kHomeLeader ? kHomeLeader
           : need.needs_home()                              ? kHomeMajority
                                                            : kNearest;
}

// Unwraps the outcome of a query of that type.
template <class Query>
Result<AnswerTo<Query>> answer_to(Result<Answered>&& outcome) {
    if (!outcome) {
        return std::unexpected(std::move(outcome).error());
    }
    CHECK(std::holds_alternative<AnswerTo<Query>>(*outcome));
    return std::get<AnswerTo<Query>>(*std::move(outcome));
}

struct Question {
    GroupId group;
    Asked asked;

    bool operator==(const Question&) const = default;
};

struct Elsewhere {
    NodeId node;  // 0: not known.
    std::string why;

    bool operator==(const Elsewhere&) const = default;
};
struct Explained {
    model::Explanation how;
    model::Reply reply;

    bool operator==(const Explained&) const = default;
};
using Answer = std::variant<model::Reply, Elsewhere, model::ScanPage, model::PastPage, Explained,
                            model::EventPage, partition::TxnReply, model::JournalPage>;

Bytes encode(GroupId group, const Asked& asked);
// `explanation` is as in model::decode_request().
Result<Question> decode_question(ByteView bytes, model::Explanation* explanation = nullptr);

// Returns the groups whose keys the call may carry. The number of keys may leave a pin.
inline std::span<const GroupId> about(const GroupId& group, const Asked& asked) {
    const auto* const scan = std::get_if<model::Scan>(&asked);
    return {&group, scan != nullptr && scan->keys_min == 0 ? 0U : 1U};
}
Bytes encode(const Answer& answer);
Result<Answer> decode_answer(ByteView bytes);

}  // namespace distkv::coordinator
