#include "admin/http_call.h"

#include "service/copies.h"
#include "wire/http/http_message.h"
#include "wire/http/http_writer.h"
#include "wire/json.h"
#include "world/deadline.h"
#include "world/scope.h"

namespace distkv::admin {

namespace {

constexpr std::size_t kReadBytes = std::size_t{16} << 10;

Bytes encode(const HttpQuestion& question) {
    std::vector<wire::HttpField> fields;
    if (question.is_json) {
        fields.push_back({"Content-Type", "application/json"});
    }
    for (const HttpText& field : question.fields) {
        fields.push_back({field.name, field.value});
    }
    ByteView host = question.host.empty() ? question.endpoint : question.host;
    host.remove_prefix(host.starts_with(kTlsScheme) ? kTlsScheme.size() : 0);
    Bytes out;
    wire::append_http_ask(out, {.method = question.method,
                                .target = question.target,
                                .host = host,
                                .fields = fields,
                                .body = question.body});
    return out;
}

HttpCallResult said_in(const wire::HttpResponse& response) {
    HttpCallResult said{.status = response.status, .body = Bytes(response.body)};
    for (const wire::HttpField& field : response.fields) {
        said.fields.push_back({std::string(field.name), std::string(field.value)});
    }
    return said;
}

// Explains the error if the first bytes of the answer show a wrong port. Users often mix up the
// ports, and the error of the HTTP decoder would not tell them so.
Error explain(const Bytes& begin, Error error) {
    if (ByteView("HTTP/").starts_with(begin.substr(0, 5))) {
        return error;
    }
    const bool redis = std::string_view("-+$*:%").contains(begin.front());
    return {Errc::kInvalid, redis ? "this is a port for Redis clients; use the node's HTTP port"
                                  : "this port does not speak HTTP; use the node's HTTP port"};
}

Task<void> pass_on_hang_up(const HangsUp& hangs_up, world::Stream& stream) {
    if (co_await hangs_up()) {
        static_cast<void>(co_await stream.finish());
    }
}

Task<Result<HttpCallResult>> exchange(World& world, std::unique_ptr<world::Stream> stream,
                                      Bytes request, const HangsUp& hangs_up) {
    CO_TRY(co_await stream->write(std::move(request)));
    world::Scope watching(world.scheduler());
    if (hangs_up) {
        watching.spawn("pass_on_hang_up", pass_on_hang_up(hangs_up, *stream));
    }
    wire::HttpResponseDecoder decoder({.body_bytes_max = service::kCopyBytesMax});
    Bytes begin;
    for (;;) {
        const auto response = decoder.next();
        if (!response) {
            co_return std::unexpected(explain(begin, response.error()));
        }
        if (*response) {
            co_return said_in(**response);
        }
        const Bytes bytes = CO_TRY(co_await stream->read(kReadBytes));
        if (bytes.empty()) {
            decoder.close();
            const auto last = decoder.next();
            if (!last) {
                co_return std::unexpected(explain(begin, {Errc::kUnknown, last.error().detail}));
            }
            if (*last) {
                co_return said_in(**last);
            }
            co_return fail(Errc::kUnknown, "the server closed the connection without an answer");
        }
        begin = begin.empty() ? bytes.substr(0, 8) : begin;
        decoder.feed(bytes);
    }
}

}  // namespace

std::string HttpCallResult::problem() const {
    const auto json = wire::parse_json(body);
    const wire::Json* detail = json ? json->find("detail") : nullptr;
    const wire::Json* title = json ? json->find("title") : nullptr;
    if (detail != nullptr && detail->text() != nullptr) {
        // Callers do not show the title, and the detail of an unknown outcome gives only its cause.
        const bool lacks_verdict =
            is_problem(http::Problem::kUnknownOutcome) && !detail->text()->starts_with("UNKNOWN ");
        return *detail->text() + (lacks_verdict ? "; it may have taken effect" : "");
    }
    return title != nullptr && title->text() != nullptr ? *title->text()
                                                        : "status " + std::to_string(status);
}

bool HttpCallResult::is_problem(http::Problem kind) const {
    const auto json = wire::parse_json(body);
    const wire::Json* const type = json ? json->find("type") : nullptr;
    return type != nullptr && type->text() != nullptr &&
           type->text()->ends_with(http::problem_kinds()[std::to_underlying(kind)].name);
}

Task<Result<HttpCallResult>> http_call(World& world, HttpQuestion question, time::Budget budget,
                                       HangsUp hangs_up) {
    Bytes request = encode(question);
    const MonoTime now = world.mono_now();
    const MonoTime connected_by = now + std::min(question.connects_within, budget.left(now));
    auto stream = co_await world::with_deadline(world.scheduler(), connected_by,
                                                world.streams().connect(question.endpoint));
    if (!stream) {
        co_return fail(stream.error().code == Errc::kInvalid ? Errc::kInvalid : Errc::kRetry,
                       question.endpoint + ": " + stream.error().detail);
    }
    auto said = co_await world::with_deadline(
        world.scheduler(), budget.deadline(),
        exchange(world, *std::move(stream), std::move(request), hangs_up));
    if (!said) {
        said.error().detail.insert(0, question.endpoint + ": ");
    }
    co_return said;
}

}  // namespace distkv::admin
