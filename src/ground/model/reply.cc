
#include "base/fields.h"
#include "model/request.h"

namespace distkv::model {

using base::Like;
namespace limits = base::limits;

std::size_t bytes_max_of(const OpReply& answer) {
    constexpr std::size_t kHeadBytesMax = 64;  // Kind, length, version, flag.
    if (const auto* const bytes = std::get_if<MaybeBytes>(&answer.answer)) {
        return kHeadBytesMax + (*bytes ? (*bytes)->size() : 0);
    }
    if (const auto* const error = std::get_if<Error>(&answer.answer)) {
        return kHeadBytesMax + error->detail.size();
    }
    return kHeadBytesMax;
}

void answer_fields(auto& f, Like<MaybeBytes> auto& bytes) {
    f.bytes(f.present(bytes), limits::kValueBytesMax, "bytes");
}

void answer_fields(auto& f, Like<std::int64_t> auto& number) {
    f.field(number, "number");
}

void answer_fields(auto& f, Like<KeyInfo> auto& info) {
    f.field(info.type, "type");
    f.maybe(info.expires_ms, "expires");
}

void answer_fields(auto& f, Like<Error> auto& error) {
    f.choice(error.code, Errc::kFull, "code");
    f.clipped(error.detail, limits::kErrorTextBytesMax, "text");
}

// Kind 0 is the answer without bytes. The alternatives of the variant follow from 1 on.
void fields(auto& f, Like<OpReply> auto& reply) {
    const auto* const bytes = std::get_if<MaybeBytes>(&reply.answer);
    std::size_t kind = bytes != nullptr && !*bytes ? 0 : reply.answer.index() + 1;
    f.choice(kind, std::variant_size_v<decltype(OpReply::answer)>, "kind");
    if (kind > 0) {
        f.alternative(reply.answer, kind - 1, [](auto& f, auto& one) { answer_fields(f, one); });
    }
    f.field(reply.version, "version");
    f.flag(reply.did_nothing, "did nothing");
}

void fields(auto& f, Like<Reply> auto& reply) {
    f.version(1);
    bool has_age = reply.age_us.has_value();
    bool has_regions = reply.replicated_to != 0;
    bool is_transacted = reply.transacted != Hlc{};
    bool is_snapshot = reply.holds_until != Hlc{};
    bool has_vector = !reply.vector.empty();
    f.bits(reply.watched_changed, has_age, has_regions, is_transacted, is_snapshot, has_vector,
           reply.has_published);
    if (has_vector) {
        f(reply.vector);
        f.check(!reply.vector.empty(), "a vector is announced, and it is empty");
    }
    if (is_snapshot) {
        f(reply.holds_until);
        f.check(reply.holds_until != Hlc{}, "a timestamp is announced, and it is zero");
    }
    if (has_age) {
        f.field(f.present(reply.age_us), "age");
    }
    if (has_regions) {
        f.field(reply.replicated_to, "replicated to");
        f.check(reply.replicated_to != 0, "regions are announced, and there is none");
    }
    if (is_transacted) {
        f(reply.transacted);
        f.check(reply.transacted != Hlc{}, "a timestamp is announced, and it is zero");
    }
    f(reply.at);
    f.list(reply.answers, limits::kCommandElementsMax, "answer");
    f.check(!reply.watched_changed || reply.answers.empty(),
            "answers although a watched key changed");
}

Bytes encode(const Reply& reply) {
    constexpr std::size_t kPartBytes = 16;  // The head, or an answer without a value.
    base::Encoder out(kPartBytes * (1 + reply.answers.size()));
    base::write_fields(out, reply);
    return std::move(out).take();
}

Result<Reply> decode_reply(ByteView bytes) {
    if (bytes.size() > limits::kRequestBytesMax) {
        return fail(Errc::kCorrupt, "a reply: {} bytes; at most {} are allowed", bytes.size(),
                    limits::kRequestBytesMax);
    }
    return base::from_bytes<Reply>(bytes, "a reply");
}

}  // namespace distkv::model
