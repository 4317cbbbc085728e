// One client's connection over HTTP/1.1, from its first byte to its last: answers every request in
// it, in order, one at a time, and sends answers together when requests came together.
//
// The head of a request is checked before its body is read. A request that is refused there ends
// the connection: otherwise the body would have to be read to find the next request. Nothing
// depends on how the bytes were split into reads.
//
// The memory per client is bounded: one request (its target, fields and body), its answer, and
// kRepliesBytesMax of earlier answers. Nothing is read while answers wait to be sent.
#pragma once

#include "http/caller.h"
#include "http/route_table.h"
#include "service/server.h"
#include "service/service.h"
#include "wire/http/http_message.h"

namespace distkv::http {

class HttpSession final : public service::Session {
public:
    // Beyond this, answers are sent before the next request is looked at.
    static constexpr std::size_t kRepliesBytesMax = std::size_t{64} << 10;
    static constexpr std::size_t kReadBytes = std::size_t{64} << 10;

    // The arguments must outlive the session. All sessions of a server share `unchecked`.
    HttpSession(service::Service& service, const HttpRoutes& routes, world::Stream& stream,
                world::Tally unchecked);

    Task<void> run() override;
    [[nodiscard]] bool is_idle() const override { return idle_; }
    // The next answer is the last, and says so; a request that has begun to arrive gets it.
    void leave() override { leaving_ = true; }

private:
    Task<bool> answer_all();
    bool keep_unfinished();
    Task<bool> take_in(const wire::HttpRequest& head);
    Task<bool> answer(const wire::HttpRequest& request);
    std::optional<HttpReply> find_route(const wire::HttpRequest& head);
    Task<std::optional<HttpReply>> judge(const wire::HttpRequest& head);
    Task<void> stream(HttpReply reply, wire::HttpManner manner);
    void limit_reply(HttpReply& reply);
    void append(const HttpReply& reply, const wire::HttpManner& manner);
    Task<bool> send();

    service::Service& service_;
    const HttpRoutes& routes_;
    world::Stream& stream_;
    const std::string peer_;
    HttpCaller caller_;
    wire::HttpRequestDecoder decoder_;
    service::UncheckedBytes unchecked_;
    Bytes replies_;
    service::Stopwatch stopwatch_;
    // These three belong to the request that was judged last.
    wire::HttpTarget target_;
    const HttpRoute* route_ = nullptr;
    std::uint64_t rights_version_ = 0;
    bool awaits_body_ = false;
    bool idle_ = false;
    bool leaving_ = false;
};

}  // namespace distkv::http
