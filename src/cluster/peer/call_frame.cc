#include "peer/call_frame.h"

#include "world/switchboard.h"

namespace distkv::peer {

using base::Like;

namespace {

constexpr std::uint8_t kVersion = 1;
enum class Kind : std::uint8_t { kQuestion = 1, kAnswer = 2 };

// Longer than any real timeout; a larger value is an error.
constexpr std::uint64_t kTimeoutMicrosMax = std::uint64_t{24} * 3600 * 1'000'000;
constexpr std::size_t kDetailBytesMax = 4096;

// 0 stands for success.
std::uint8_t number_of(Errc code) {
    return static_cast<std::uint8_t>(static_cast<int>(code) + 1);
}

Result<Errc> code_of(std::uint8_t number) {
    if (number == 0 || number > number_of(Errc::kSessionLost)) {
        return fail(Errc::kCorrupt, "unknown error code {}", number);
    }
    return static_cast<Errc>(number - 1);
}

base::Encoder begin(Kind kind) {
    base::Encoder out;
    out.fixed(static_cast<std::uint8_t>(world::FrameFormat::kCalls));
    out.fixed(kVersion);
    out.fixed(static_cast<std::uint8_t>(kind));
    return out;
}

void service_field(auto& f, auto& service) {
    f.choice(service, Service{1}, Service{kServices - 1}, "service");
}

Result<CallFrame> decode_answer(base::Decoder& in) {
    const std::uint64_t number = TRY(in.varint());
    const std::uint8_t error = TRY(in.fixed<std::uint8_t>());
    if (error == 0) {
        return Answer{number, Bytes(in.rest())};
    }
    const Errc code = TRY(code_of(error));
    if (in.rest().size() > kDetailBytesMax) {
        return fail(Errc::kCorrupt, "the error text is too long");
    }
    return Answer{number, fail(code, std::string(in.rest()))};
}

}  // namespace

void fields(auto& f, Like<Question> auto& question) {
    f(question.number);
    service_field(f, question.service);
    auto timeout = std::chrono::duration_cast<std::chrono::microseconds>(question.timeout);
    f.number(timeout, kTimeoutMicrosMax, "timeout");
    f.derive(question.timeout, timeout);
    f.rest(question.body);
}

void fields(auto& f, Like<RelayedCall> auto& relayed) {
    f(relayed.other.node, relayed.other.reactor);
    service_field(f, relayed.service);
    f.check(relayed.service != Service::kPassOn && relayed.service != Service::kForAnother,
            "a call is relayed at most once");
    f.rest(relayed.body);
}

Bytes encode(const Question& question) {
    base::Encoder out = begin(Kind::kQuestion);
    base::write_fields(out, question);
    return std::move(out).take();
}

Bytes encode(const Answer& answer) {
    base::Encoder out = begin(Kind::kAnswer);
    out.varint(answer.number);
    if (answer.outcome) {
        out.fixed(std::uint8_t{0});
        out.raw(*answer.outcome);
    } else {
        out.fixed(number_of(answer.outcome.error().code));
        out.raw(ByteView(answer.outcome.error().detail).substr(0, kDetailBytesMax));
    }
    return std::move(out).take();
}

Bytes encode(const RelayedCall& relayed) {
    return base::to_bytes(relayed);
}

Result<RelayedCall> decode_relayed_call(ByteView body) {
    return base::from_bytes<RelayedCall>(body);
}

Result<CallFrame> decode_call(ByteView frame) {
    base::Decoder in(frame);
    const std::uint8_t format = TRY(in.fixed<std::uint8_t>());
    if (format != static_cast<std::uint8_t>(world::FrameFormat::kCalls)) {
        return fail(Errc::kCorrupt,
                    "a frame of format " + std::to_string(format) + " is not a call");
    }
    static_cast<void>(TRY(in.version(kVersion)));
    const std::uint8_t kind = TRY(in.fixed<std::uint8_t>());
    switch (static_cast<Kind>(kind)) {
        case Kind::kQuestion:
            return TRY(base::read_fields<Question>(in));
        case Kind::kAnswer:
            return decode_answer(in);
    }
    return fail(Errc::kCorrupt, "unknown kind of call frame: " + std::to_string(kind));
}

}  // namespace distkv::peer
