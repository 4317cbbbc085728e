#include <string>
#include <utility>

#include "base/limits.h"
#include "model/fields.h"
#include "model/request.h"

namespace distkv::model {

using base::Bytes;
using base::Errc;
using base::fail;
using base::Result;
namespace limits = base::limits;

namespace {

constexpr std::uint8_t kVersion = 3;

enum class AnswerKind : std::uint8_t {
    kNothing = 0,
    kBytes = 1,
    kNumber = 2,
    kKeyInfo = 3,
    kError = 4
};

void encode_kind(base::Encoder& out, AnswerKind kind) {
    out.fixed(static_cast<std::uint8_t>(kind));
}

class AnswerEncoder {
public:
    explicit AnswerEncoder(base::Encoder& out) : out_(out) {}

    void operator()(const MaybeBytes& answer) {
        encode_kind(out_, answer ? AnswerKind::kBytes : AnswerKind::kNothing);
        if (answer) {
            out_.bytes(*answer);
        }
    }
    void operator()(std::int64_t answer) {
        encode_kind(out_, AnswerKind::kNumber);
        out_.signed_varint(answer);
    }
    void operator()(const KeyInfo& answer) {
        encode_kind(out_, AnswerKind::kKeyInfo);
        out_.fixed(answer.type);
        out_.fixed(static_cast<std::uint8_t>(answer.expires_ms.has_value()));
        if (answer.expires_ms) {
            out_.signed_varint(*answer.expires_ms);
        }
    }
    void operator()(const base::Error& answer) {
        encode_kind(out_, AnswerKind::kError);
        out_.fixed(static_cast<std::uint8_t>(answer.code));
        out_.bytes(base::ByteView(answer.detail).substr(0, limits::kErrorTextBytesMax));
    }

private:
    base::Encoder& out_;
};

Result<KeyInfo> decode_key_info(Fields& in) {
    KeyInfo info{.type = TRY(in.byte("type", UINT8_MAX)), .expires_ms = {}};
    if (TRY(in.flag("expires"))) {
        info.expires_ms = TRY(in.signed_varint("expiry"));
    }
    return info;
}

Result<decltype(OpReply::answer)> decode_answer(Fields& in) {
    switch (TRY(in.choice("kind", AnswerKind::kError))) {
        case AnswerKind::kNothing:
            return MaybeBytes();
        case AnswerKind::kBytes:
            return MaybeBytes(TRY(in.bytes("bytes", limits::kValueBytesMax)));
        case AnswerKind::kNumber:
            return TRY(in.signed_varint("number"));
        case AnswerKind::kKeyInfo:
            return TRY(decode_key_info(in));
        case AnswerKind::kError:
            break;
    }
    const Errc code = TRY(in.choice("code", Errc::kFull));
    return base::Error{code, TRY(in.bytes("text", limits::kErrorTextBytesMax))};
}

Result<OpReply> decode_op_reply(Fields& in) {
    return OpReply{.answer = TRY(decode_answer(in)),
                   .version = TRY(in.dot("version")),
                   .did_nothing = TRY(in.flag("did nothing"))};
}

Result<Reply> decode_whole(base::ByteView bytes) {
    if (bytes.size() > limits::kRequestBytesMax) {
        return fail(Errc::kCorrupt, std::to_string(bytes.size()) + " bytes; at most " +
                                        std::to_string(limits::kRequestBytesMax) + " are allowed");
    }
    base::Decoder decoder(bytes);
    const std::uint8_t version = TRY(decoder.version(kVersion));
    Fields in(decoder);
    Reply reply;
    if (version == 2) {
        reply.age_us = TRY(in.varint("age"));
    } else if (version == 3) {
        reply.replicated_to = TRY(in.varint("replicated to"));
        if (reply.replicated_to == 0) {
            return fail(Errc::kCorrupt, "version 3 names no region");
        }
    }
    reply.watched_changed = TRY(in.flag("watched changed"));
    reply.at = TRY(time::Hlc::decode(decoder));
    const std::uint64_t answers = TRY(in.count("answers", limits::kCommandElementsMax));
    if (reply.watched_changed && answers > 0) {
        return fail(Errc::kCorrupt, "answers although a watched key changed");
    }
    for (std::uint64_t i = 0; i < answers; ++i) {
        auto each = decode_op_reply(in);
        if (!each) {
            return error_in("answer", i, std::move(each).error());
        }
        reply.answers.push_back(*std::move(each));
    }
    TRY(decoder.finish());
    return reply;
}

}  // namespace

std::size_t bytes_max_of(const OpReply& answer) {
    constexpr std::size_t kHeadBytesMax = 64;  // Kind, length, version, flag.
    if (const auto* const bytes = std::get_if<MaybeBytes>(&answer.answer)) {
        return kHeadBytesMax + (*bytes ? (*bytes)->size() : 0);
    }
    if (const auto* const error = std::get_if<base::Error>(&answer.answer)) {
        return kHeadBytesMax + error->detail.size();
    }
    return kHeadBytesMax;
}

Bytes encode(const Reply& reply) {
    constexpr std::size_t kPartBytes = 16;  // The head, or an answer without a value.
    base::Encoder out(kPartBytes * (1 + reply.answers.size()));
    const std::uint8_t version = reply.age_us ? 2 : reply.replicated_to != 0 ? 3 : 1;
    out.fixed(version);
    if (version > 1) {
        out.varint(reply.age_us.value_or(reply.replicated_to));
    }
    out.fixed(static_cast<std::uint8_t>(reply.watched_changed));
    reply.at.encode(out);
    out.varint(reply.answers.size());
    for (const OpReply& each : reply.answers) {
        std::visit(AnswerEncoder(out), each.answer);
        each.version.encode(out);
        out.fixed(static_cast<std::uint8_t>(each.did_nothing));
    }
    return std::move(out).take();
}

Result<Reply> decode_reply(base::ByteView bytes) {
    auto reply = decode_whole(bytes);
    if (!reply) {
        reply.error().detail.insert(0, "a reply: ");
    }
    return reply;
}

}  // namespace distkv::model
