#include "coordinator/shard_call.h"

#include "base/codec.h"
#include "base/limits.h"

namespace distkv::coordinator {

using base::Errc;
using base::Result;

namespace {

constexpr std::uint8_t kVersion = 1;
constexpr std::size_t kWhyBytesMax = 4096;
enum class QuestionKind : std::uint8_t { kRequest = 1, kScan = 2, kPast = 3, kEvents = 4 };
enum class Kind : std::uint8_t {
    kReply = 1,
    kElsewhere = 2,
    kPage = 3,
    kPast = 4,
    kExplained = 5,
    kEvents = 6
};

template <class Kind>
void add_part(base::Encoder& out, Kind kind, base::ByteView part) {
    out.fixed(static_cast<std::uint8_t>(kind));
    out.raw(part);
}

}  // namespace

base::Bytes encode(const ShardQuestion& question, std::uint8_t request_version) {
    base::Encoder out;
    out.fixed(kVersion);
    out.varint(question.group.value);
    if (const auto* request = std::get_if<model::Request>(&question.asked)) {
        add_part(out, QuestionKind::kRequest, model::encode(*request, request_version));
    } else if (const auto* scan = std::get_if<model::Scan>(&question.asked)) {
        add_part(out, QuestionKind::kScan, model::encode(*scan));
    } else if (const auto* events = std::get_if<model::EventQuery>(&question.asked)) {
        add_part(out, QuestionKind::kEvents, model::encode(*events));
    } else {
        add_part(out, QuestionKind::kPast,
                 model::encode(std::get<model::PastQuery>(question.asked)));
    }
    return std::move(out).take();
}

Result<ShardQuestion> decode_shard_question(base::ByteView bytes, model::Explanation* explanation) {
    base::Decoder in(bytes);
    static_cast<void>(TRY(in.version(kVersion)));
    ShardQuestion question;
    question.group.value = TRY(in.varint());
    const std::uint8_t kind = TRY(in.fixed<std::uint8_t>());
    switch (static_cast<QuestionKind>(kind)) {
        case QuestionKind::kRequest:
            question.asked = TRY(model::decode_request(in.rest(), explanation));
            return question;
        case QuestionKind::kScan:
            question.asked = TRY(model::decode_scan(in.rest()));
            return question;
        case QuestionKind::kEvents:
            question.asked = TRY(model::decode_event_query(in.rest()));
            return question;
        case QuestionKind::kPast:
            question.asked = TRY(model::decode_past_query(in.rest()));
            return question;
    }
    return base::fail(Errc::kCorrupt, "no question of a shard is of kind " + std::to_string(kind));
}

base::Bytes encode(const ShardAnswer& answer) {
    base::Encoder out;
    out.fixed(kVersion);
    if (const auto* reply = std::get_if<model::Reply>(&answer)) {
        add_part(out, Kind::kReply, model::encode(*reply));
    } else if (const auto* page = std::get_if<model::ScanPage>(&answer)) {
        add_part(out, Kind::kPage, model::encode(*page));
    } else if (const auto* past = std::get_if<model::PastPage>(&answer)) {
        add_part(out, Kind::kPast, model::encode(*past));
    } else if (const auto* events = std::get_if<model::EventPage>(&answer)) {
        add_part(out, Kind::kEvents, model::encode(*events));
    } else if (const auto* explained = std::get_if<Explained>(&answer)) {
        out.fixed(static_cast<std::uint8_t>(Kind::kExplained));
        out.bytes(model::encode(explained->how));
        out.raw(model::encode(explained->reply));
    } else {
        const auto& elsewhere = std::get<Elsewhere>(answer);
        out.fixed(static_cast<std::uint8_t>(Kind::kElsewhere));
        out.varint(elsewhere.node.value);
        out.bytes(base::ByteView(elsewhere.why).substr(0, kWhyBytesMax));
    }
    return std::move(out).take();
}

Result<ShardAnswer> decode_shard_answer(base::ByteView bytes) {
    base::Decoder in(bytes);
    static_cast<void>(TRY(in.version(kVersion)));
    const std::uint8_t kind = TRY(in.fixed<std::uint8_t>());
    switch (static_cast<Kind>(kind)) {
        case Kind::kReply:
            return TRY(model::decode_reply(in.rest()));
        case Kind::kPage:
            return TRY(model::decode_scan_page(in.rest()));
        case Kind::kEvents:
            return TRY(model::decode_event_page(in.rest()));
        case Kind::kPast:
            return TRY(model::decode_past_page(in.rest()));
        case Kind::kExplained: {
            Explained explained{
                .how = TRY(model::decode_explanation(TRY(in.bytes(base::limits::kFrameBytesMax)))),
                .reply = {}};
            explained.reply = TRY(model::decode_reply(in.rest()));
            return explained;
        }
        case Kind::kElsewhere: {
            Elsewhere elsewhere;
            elsewhere.node.value = TRY(in.varint());
            elsewhere.why = std::string(TRY(in.bytes(kWhyBytesMax)));
            TRY(in.finish());
            return elsewhere;
        }
    }
    return base::fail(Errc::kCorrupt, "no answer of a shard is of kind " + std::to_string(kind));
}

}  // namespace distkv::coordinator
