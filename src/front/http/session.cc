#include "http/session.h"

#include "http/context.h"
#include "http/guards.h"
#include "http/problem.h"
#include "http/server.h"
#include "service/copies.h"
#include "time/text.h"
#include "wire/http/http_writer.h"

namespace distkv::http {

using wire::HttpManner;
using wire::HttpRequest;
using wire::HttpRequestDecoder;

namespace {

// ---- Requests that say ?explain=true, or are part of their caller's trace

std::optional<service::TraceParent> parent_of(const service::Service& service,
                                              const HttpTurn& turn) {
    const auto header = service.exports_traces()
                            ? wire::find_field(turn.request.fields, "traceparent")
                            : std::nullopt;
    return header ? service::parse_traceparent(*header) : std::nullopt;
}

// Adds the member "explanation" to a JSON answer, which is an object on one line. Any other body is
// replaced.
void add_explanation(HttpReply& reply, const wire::Json& explanation) {
    const auto type = std::ranges::find(reply.fields, "Content-Type", &HttpReply::Field::name);
    if (type != reply.fields.end() && type->value.ends_with("json")) {
        reply.body.resize(reply.body.rfind('}'));
        reply.body += ',';
    } else {
        std::erase_if(reply.fields, [](const auto& field) {
            return field.name == "Content-Type" || field.name == "ETag";
        });
        reply.fields.push_back({"Content-Type", "application/json"});
        reply.status = reply.status == 201 ? 201 : 200;
        reply.body = "{";
    }
    reply.body += "\"explanation\":" + explanation.line() + "}\n";
}

// Returns the error to record for a reply. A missing key does not count as one.
std::optional<std::string> error_in(const HttpReply& reply) {
    if (reply.status < 400 || reply.status == 404) {
        return std::nullopt;
    }
    const wire::Json problem = wire::parse_json(reply.body).value_or(wire::Json());
    const wire::Json* const detail = problem.find("detail");
    return detail != nullptr && detail->text() != nullptr ? *detail->text()
                                                          : std::to_string(reply.status);
}

// Only routes that take the parameter `explain` are recorded.
bool is_recorded(const service::Service& service, const HttpTurn& turn, const HttpRoute& route) {
    return turn.target.find("explain").value_or("false") != "false" ||
           (parent_of(service, turn) && route.has_parameter(Field::Kind::kQuery, "explain"));
}

// Answers by the route. With ?explain=true, the answer gets the member "explanation".
Task<HttpReply> answer_recorded(service::Service& service, HttpTurn turn, const HttpRoute& route) {
    const Result<bool> is_asked_for = http_flag(turn.target, "explain");
    if (!is_asked_for) {
        co_return http_problem(is_asked_for.error(), false);
    }
    service::Recording recording{.began = service.world().pass_began(),
                                 .is_asked_for = *is_asked_for,
                                 .cache = service::ClientCache::kNone,
                                 .parent = parent_of(service, turn)};
    turn.explanation = &recording.how;
    HttpReply reply = co_await route.answer(turn);
    recording.error = error_in(reply);
    const service::Told told = service.explain(std::move(recording));
    if (*is_asked_for) {
        add_explanation(reply, told.json);
    }
    co_return reply;
}

// ---- The head of a request

// The memory for requests whose user is not known yet. Only a head with a very long key counts, and
// more than a hundred of the longest fit.
constexpr service::UncheckedBytes::Budget kUnfinishedHeads{
    .name = "unfinished requests",
    .free_bytes = base::limits::kRespStrangerBytesMax,
    .bytes_max = std::size_t{32} << 20};

// Guards against cross-site requests. A browser lets any page send requests to whatever it can
// reach, even a database behind a firewall. It only hides the answer, which a write does not need.
// But it sends the page's Origin, and no page can change that. HttpCaller checks Host.
bool is_foreign(const HttpRequest& request) {
    const auto origin = wire::find_field(request.fields, "Origin");
    if (!origin || request.method == "GET" || request.method == "HEAD" ||
        MUTANT(http_trusts_any_page)) {
        return false;
    }
    const std::size_t scheme = origin->find("://");
    const auto host = wire::find_field(request.fields, "Host");
    return scheme == ByteView::npos || !host || !wire::same_name(origin->substr(scheme + 3), *host);
}

// "X-DistKV-Timeout: 250ms": how long the client waits.
Result<Duration> timeout_in(const HttpRequest& request) {
    const auto said = wire::find_field(request.fields, "X-DistKV-Timeout");
    if (!said) {
        return time::kDefaultTimeout;
    }
    const auto timeout = time::parse_duration(*said);
    if (!timeout || *timeout <= Duration::zero() || *timeout > time::kDefaultTimeout) {
        return fail(Errc::kInvalid,
                    "X-DistKV-Timeout must be a duration above 0, at most {}, like 250ms or 1.5s",
                    time::to_text(time::kDefaultTimeout));
    }
    return *timeout;
}

time::Budget budget_of(const HttpRequest& request, service::Service& service) {
    const MonoTime now = service.world().mono_now();
    const Duration left = service.budget().left(now);
    return time::Budget::starting(now, std::min(left, timeout_in(request).value_or(left)));
}

HttpReply too_long(const HttpRoute& route) {
    return http_problem(Problem::kBodyTooLong,
                        route.body_bytes_max == 0
                            ? route.method + " " + route.path + " takes no body"
                            : "at most " + std::to_string(route.body_bytes_max) + " bytes");
}

}  // namespace

HttpSession::HttpSession(service::Service& service, const HttpRoutes& routes, world::Stream& stream,
                         world::Tally unchecked)
    : service_(service),
      routes_(routes),
      stream_(stream),
      peer_(stream.peer()),
      caller_(service, stream),
      decoder_({.body_bytes_max = service::kCopyBytesMax}),
      unchecked_(std::move(unchecked), kUnfinishedHeads) {}

Task<void> HttpSession::run() {
    for (;;) {
        const bool goes_on = co_await answer_all() && keep_unfinished();
        if (!co_await send()) {
            co_return;
        }
        if (!goes_on || (leaving_ && decoder_.pending() == 0)) {
            break;
        }
        idle_ = decoder_.pending() == 0;
        if (idle_ && !awaits_body_) {
            static_cast<void>(caller_.login().hold(0));
        }
        begin_waiting();
        Result<Bytes> received = caller_.take_early();
        if (received->empty()) {
            received = co_await stream_.read(kReadBytes);
        }
        end_waiting();
        idle_ = false;
        if (!received || received->empty()) {
            break;  // A client that has closed only its own side still reads the last answer.
        }
        stopwatch_.received(service_.world());
        decoder_.feed(*received);
    }
    idle_ = true;
    decoder_ = HttpRequestDecoder();
    target_ = {};
    unchecked_.release();
    co_await service::send_away(service_.world(), stream_);
}

// Frees the buffers of answered requests, and charges the unfinished one to the shared budget,
// unless its user is charged for it. Returns false, with an error among the answers, if there is no
// room for it.
bool HttpSession::keep_unfinished() {
    decoder_.shrink();
    if (!awaits_body_) {
        target_ = {};
    }
    const auto held = unchecked_.hold(awaits_body_ && caller_.login() ? 0 : decoder_.pending());
    if (!held) {
        service_.users().overloads.add(1);
        append(http_problem(held.error(), false), {.keep_alive = false});
    }
    return held.has_value();
}

// Returns false if the connection is to be closed.
Task<bool> HttpSession::answer_all() {
    HttpRequest request;
    for (;;) {
        switch (decoder_.find(request)) {
            case HttpRequestDecoder::Found::kNothingYet:
                co_return true;
            case HttpRequestDecoder::Found::kError:
                ++service_.http_counters().protocol_errors;
                append(http_problem(decoder_.error()), {.keep_alive = false});
                co_return false;
            case HttpRequestDecoder::Found::kHead:
                if (!co_await take_in(request)) {
                    co_return false;
                }
                continue;
            case HttpRequestDecoder::Found::kRequest:
                break;
        }
        if (!co_await answer(request)) {
            co_return false;
        }
        if (replies_.size() >= kRepliesBytesMax && !co_await send()) {
            co_return false;
        }
    }
}

// Returns whether the body of the request may be read.
Task<bool> HttpSession::take_in(const HttpRequest& head) {
    if (const auto refusal = co_await judge(head)) {
        ++service_.http_counters().commands;
        HttpManner manner = head.manner;
        manner.keep_alive = false;
        append(*refusal, manner);
        co_return false;
    }
    awaits_body_ = true;
    decoder_.set_body_bytes_max(route_->body_bytes_max);  // Chunks announce no length.
    if (!head.waits) {
        co_return true;
    }
    replies_ += wire::kHttpContinue;
    co_return co_await send();
}

namespace {

// Ends a streamed body when its token has expired or was ended. A check counts as a login, so it
// is made only when the settings have changed, and else every few seconds.
auto while_token_holds(service::Service& service, Bytes token, Bytes peer,
                       decltype(HttpReply::more) more) {
    constexpr Duration kCheckTokenEvery = std::chrono::seconds(10);
    using Moment = std::pair<std::uint64_t, std::int64_t>;
    return [=, &service, checked = Moment()]() mutable -> Task<std::optional<Bytes>> {
        std::optional<Bytes> piece = co_await more();
        const Moment now(service.users().known().settings.version,
                         service.world().mono_now().time_since_epoch() / kCheckTokenEvery);
        if (std::exchange(checked, now) != now) {
            const Result<service::Login> login = service.logins().by_token(token, peer);
            if (!login && login.error().code == Errc::kNotFound) {
                piece.reset();
            }
        }
        co_return piece;
    };
}

}  // namespace

// Returns false if that was the last answer.
Task<bool> HttpSession::answer(const HttpRequest& request) {
    ++service_.http_counters().commands;
    std::optional<HttpReply> reply;
    awaits_body_ = false;
    decoder_.set_body_bytes_max(service::kCopyBytesMax);  // No route takes more.
    // A head is judged before its body comes, and again if its user has changed meanwhile.
    const service::Login& login = caller_.login();
    if (!request.framing.has_body() ||
        (login && (!login.is_valid() || login.rights_version() != rights_version_))) {
        reply = co_await judge(request);
    }
    // The rate is checked only now, when the body has been read, so that the connection can stay
    // open after a refusal.
    if (!reply && login && login.user().limits.requests_per_s != 0 &&
        route_->permission != Permission::kAnyone && route_->permission != Permission::kNode) {
        reply = co_await caller_.check_rate(1, Duration::zero());
    }
    if (!reply) {
        stopwatch_.count(route_->measured);
        const HttpTurn turn{request, target_, budget_of(request, service_), peer_, &caller_};
        const bool reads = route_->method == "GET";
        if (!reads && (route_->permission == Permission::kKeyspaceAdmin ||
                       route_->permission == Permission::kClusterAdmin)) {
            caller_.note_act(request);
        }
        auto answering = is_recorded(service_, turn, *route_)
                             ? answer_recorded(service_, turn, *route_)
                             : route_->answer(turn);
        reply = co_await std::move(answering);
        if (reads && login && route_->permission == Permission::kUser) {
            limit_reply(*reply);
        }
    }
    HttpManner manner = request.manner;
    manner.keep_alive = manner.keep_alive && !leaving_;
    if (reply->more && !manner.head_only) {
        if (caller_.has_token()) {
            const ByteView said = wire::find_field(request.fields, "Authorization").value_or("");
            reply->more = while_token_holds(service_, Bytes(said.substr(said.rfind(' ') + 1)),
                                            peer_, std::move(reply->more));
        }
        co_await stream(*std::move(reply), manner);
        co_return false;
    }
    append(*reply, manner);
    co_return manner.keep_alive;
}

// Sends a streamed body. The stream ends if the user's rights change, so that the client must ask
// again under the new ones.
Task<void> HttpSession::stream(HttpReply reply, HttpManner manner) {
    ++service_.http_counters().answers[reply.status];
    manner.keep_alive = false;
    wire::HttpStreamWriter out;
    append_http_reply(replies_, reply, manner, service_.world().wall_now(), &out);
    service::Login& login = caller_.login();
    const auto may_send = [&](const Bytes& piece) {
        return login.is_valid() && login.rights_version() == rights_version_ &&
               piece.size() <= login.reply_bytes_max() && login.hold(piece.size());
    };
    for (std::optional piece = std::move(reply.body); piece && may_send(*piece);) {
        out.piece(replies_, *piece);
        if (!co_await send() || leaving_) {
            break;
        }
        idle_ = true;
        piece = co_await reply.more();
        idle_ = false;
    }
    out.end(replies_);
}

void HttpSession::limit_reply(HttpReply& reply) {
    const std::size_t most = caller_.login().reply_bytes_max();
    if (reply.body.size() > most) {
        service_.users().overloads.add(1);
        reply = http_problem(Problem::kMalformed, model::reply_too_large(most));
    } else if (const auto held = caller_.login().hold(reply.body.size()); !held) {
        reply = http_problem(held.error(), false);
    }
}

std::optional<HttpReply> HttpSession::find_route(const HttpRequest& head) {
    auto target = wire::parse_http_target(head.target);
    if (!target) {
        return http_problem(Problem::kMalformed, target.error().detail);
    }
    if (const auto timeout = timeout_in(head); !timeout) {
        return http_problem(Problem::kMalformed, timeout.error().detail);
    }
    target_ = *std::move(target);
    auto found = routes_.find(head.method, target_);
    if (!found) {
        return std::move(found).error();
    }
    route_ = *found;
    if (is_foreign(head)) {
        return http_problem(Problem::kForeignOrigin, "Origin must name the same address as Host");
    }
    if (auto refusal = check_guard_headers(head, *route_)) {
        return refusal;
    }
    if (head.framing.length.value_or(0) > route_->body_bytes_max ||
        (head.framing.has_body() && route_->body_bytes_max == 0)) {
        return too_long(*route_);
    }
    return std::nullopt;
}

Task<std::optional<HttpReply>> HttpSession::judge(const HttpRequest& head) {
    if (auto refusal = find_route(head)) {
        co_return refusal;
    }
    if (auto refusal = co_await caller_.admit(head, *route_)) {
        co_return refusal;
    }
    if (service::Login& login = caller_.login()) {
        rights_version_ = login.rights_version();
        limit_silence(std::chrono::seconds(login.user().limits.idle_seconds));
        const std::size_t bytes =
            head.framing.has_body()
                ? head.target.size() + head.framing.length.value_or(route_->body_bytes_max)
                : 0;
        Result<void> held;
        if (login.must_wait(bytes)) {
            held = co_await login.await_room(bytes);
        }
        if (held = held ? login.hold(bytes) : held; !held) {
            co_return http_problem(held.error(), false);
        }
    }
    co_return route_->refuse ? route_->refuse({head, target_, service_.budget(), peer_, &caller_})
                             : std::nullopt;
}

void HttpSession::append(const HttpReply& reply, const HttpManner& manner) {
    service::HttpCounters& counters = service_.http_counters();
    ++counters.answers[reply.status];
    counters.errors += reply.status >= 400 ? 1 : 0;
    append_http_reply(replies_, reply, manner, service_.world().wall_now());
}

// Returns false if the connection is broken.
Task<bool> HttpSession::send() {
    if (replies_.empty()) {
        co_return true;
    }
    stopwatch_.sent(service_.world(), service_.http_counters());
    begin_waiting();
    const auto sent = co_await stream_.write(std::exchange(replies_, {}));
    end_waiting();
    co_return sent.has_value();
}

}  // namespace distkv::http
