// The questions that a coordinator asks a partition's leader, and the answers (the bodies of calls
// to peer::Service::kPartitions).
//
// A question:
//     byte    version, 1
//     varint  group
//     byte    1: the rest is a request (model/request.h); 2: a scan (model/scan.h); 3: a question
//             about the versions of a key (model/past.h); 4: about events (model/event.h)
// An answer:
//     byte    version, 1
//     byte    1: the rest is the reply (model/request.h); 3: a page (model/scan.h); 4: versions
//             (model/past.h); 6: events (model/event.h)
//     byte    5: bytes explanation (model/explanation.h), then the reply as in 1
//     byte    2: another node leads: varint node (0: not known), bytes why
#pragma once

#include <string>
#include <variant>

#include "base/id.h"
#include "model/event.h"
#include "model/past.h"
#include "model/request.h"
#include "model/scan.h"

namespace distkv::coordinator {

using Asked = std::variant<model::Request, model::Scan, model::PastQuery, model::EventQuery>;
using Answered = std::variant<model::Reply, model::ScanPage, model::PastPage, model::EventPage>;

struct Question {
    base::GroupId group;
    Asked asked;

    bool operator==(const Question&) const = default;
};

struct Elsewhere {
    base::NodeId node;  // 0: not known.
    std::string why;

    bool operator==(const Elsewhere&) const = default;
};
struct Explained {
    model::Explanation how;
    model::Reply reply;

    bool operator==(const Explained&) const = default;
};
using Answer = std::variant<model::Reply, Elsewhere, model::ScanPage, model::PastPage, Explained,
                            model::EventPage>;

// Encodes for a node that knows requests up to `request_version`.
base::Bytes encode(const Question& question);
// `explanation` is as in model::decode_request().
base::Result<Question> decode_question(base::ByteView bytes,
                                       model::Explanation* explanation = nullptr);
base::Bytes encode(const Answer& answer);
base::Result<Answer> decode_answer(base::ByteView bytes);

}  // namespace distkv::coordinator
