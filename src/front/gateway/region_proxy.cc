#include "gateway/region_proxy.h"

#include "admin/http_call.h"
#include "http/problem.h"
#include "http/server.h"
#include "service/copies.h"
#include "service/server.h"
#include "wire/http/http_message.h"
#include "wire/http/http_writer.h"
#include "world/deadline.h"
#include "world/scope.h"

namespace distkv::gateway {

using http::Problem;
using wire::HttpRequest;
using wire::HttpRequestDecoder;

namespace {

constexpr std::size_t kReadBytes = std::size_t{64} << 10;
constexpr int kWrongNodeStatus = 421;  // The node has done nothing, and another one can do it.

// The router knows no users, so all requests and answers count. Seven of the largest fit.
constexpr service::UncheckedBytes::Budget kRoutedRequests{
    .name = "the requests and answers in the router",
    .free_bytes = access::kSmallBytes,
    .bytes_max = std::size_t{128} << 20};

// A machine that is gone does not refuse a connection. This allows for one lost packet.
constexpr Duration kConnectsWithin = 2s;
constexpr Duration kHealthWithin = 2s;
constexpr Duration kWatchEvery = 500ms;
// Longer than the resolver's own timeouts, or else abandoned lookups would pile up in its queue.
constexpr Duration kResolvesWithin = 10min;

// Each proxy adds this field to a request. That ends a loop, as when a proxy is its own node.
constexpr wire::HttpField kVia{"Via", "1.1 distkv"};
constexpr std::ptrdiff_t kHopsMax = 3;

// Returns the nodes that are ready before the others, and each kind nearest first.
std::vector<const WatchedNode*> in_order(const std::vector<WatchedNode>& nodes,
                                         const std::optional<geo::Coordinates>& here) {
    std::multimap<std::pair<bool, double>, const WatchedNode*> ranked;
    for (const WatchedNode& node : nodes) {
        ranked.emplace(std::pair(!node.is_ready, here ? geo::geodesic_metres(*here, node.at) : 0),
                       &node);
    }
    std::vector<const WatchedNode*> ordered;
    for (const auto& [rank, node] : ranked) {
        ordered.push_back(node);
    }
    return ordered;
}

// The region of a node needs no well-known name.
Result<geo::Coordinates> place_of(const std::vector<WatchedNode>& nodes, std::string_view region) {
    const auto node = std::ranges::find(nodes, geo::spelled(region), &WatchedNode::region);
    return node != nodes.end() ? Result<geo::Coordinates>(node->at) : geo::locate(region);
}

// Resolves the node's name periodically. Lookups wait for each other, and that of a stopped
// container may take many seconds, so no request resolves a name itself. A node that is ready keeps
// its address while its name fails to resolve.
Task<void> follow_name(World& world, WatchedNode& node) {
    for (;; co_await world.sleep_for(kWatchEvery)) {
        const auto stream =
            co_await world::with_deadline(world.scheduler(), world.mono_now() + kResolvesWithin,
                                          world.streams().connect(node.endpoint));
        if (stream) {
            node.address = (*stream)->peer();
        } else if (!node.is_ready) {
            node.address.clear();
        }
    }
}

Task<Result<admin::HttpCallResult>> call_node(World& world, const WatchedNode& node,
                                              admin::HttpQuestion question, Duration within,
                                              admin::HangsUp hangs_up = {}) {
    if (node.address.empty()) {
        co_return fail(Errc::kRetry, node.endpoint + " cannot be reached");
    }
    question.endpoint = node.tls_host.empty()
                            ? node.address
                            : std::string(admin::kTlsScheme) + node.tls_host + "@" + node.address;
    question.host = question.host.empty() ? node.address : question.host;
    question.connects_within = kConnectsWithin;
    auto said = co_await admin::http_call(world, std::move(question),
                                          time::Budget::starting(world.mono_now(), within),
                                          std::move(hangs_up));
    if (!said) {
        // kInvalid means that the handshake has failed, or that the port does not speak HTTP. No
        // node has then seen the request, so it is safe to retry. After any other error the outcome
        // is unknown.
        Errc& code = said.error().code;
        code = code == Errc::kRetry || code == Errc::kInvalid ? Errc::kRetry : Errc::kUnknown;
    }
    co_return said;
}

// A new error is logged too: a node that was down may return with a wrong certificate.
Task<void> follow_health(World& world, WatchedNode& node) {
    for (std::string last_error;;) {
        co_await world.sleep_for(kWatchEvery);
        const auto said =
            co_await call_node(world, node, {.endpoint = {}, .target = "/health"}, kHealthWithin);
        const bool is_ready = said && said->status == 200;
        const std::string error = said ? "" : said.error().detail;
        if (is_ready && !node.is_ready) {
            world.log().info("node_ready", {{"region", node.region}, {"at", node.address}});
        } else if (!is_ready && (node.is_ready || error != last_error)) {
            world.log().warn("node_not_ready",
                             {{"region", node.region}, {"why", said ? said->problem() : error}});
        }
        last_error = error;
        node.is_ready = is_ready;
    }
}

// Whether a header field is forwarded. Framing fields hold for one connection, and are set again
// for the next. So is X-Region, because the node does not see the client's address.
bool travels(ByteView field) {
    constexpr ByteView kStay[] = {"Connection",        "Content-Length", "Expect", "Host",
                                  "Transfer-Encoding", "Keep-Alive",     "TE",     "X-Region"};
    return std::ranges::none_of(kStay,
                                [field](ByteView name) { return wire::same_name(name, field); });
}

// One client's connection. A request is held until all of it has come.
class ProxySession final : public service::Session {
public:
    ProxySession(World& world, const std::vector<WatchedNode>& nodes,
                 const std::function<bool()>& is_ready, std::string_view region_by_address,
                 world::Stream& stream, world::Tally unchecked)
        : world_(world),
          nodes_(nodes),
          is_ready_(is_ready),
          stream_(stream),
          unchecked_(std::move(unchecked), kRoutedRequests) {
        if (const auto place = place_of(nodes, region_by_address)) {
            place_by_address_ = *place;
        }
    }

    Task<void> run() override {
        while (co_await go_on()) {
        }
        idle_ = true;
        decoder_ = HttpRequestDecoder();
        unchecked_.release();
        co_await service::send_away(world_, stream_);
    }
    [[nodiscard]] bool is_idle() const override { return idle_; }
    void leave() override { leaving_ = true; }

private:
    // Returns false when the connection is finished.
    Task<bool> go_on() {
        HttpRequest request;
        switch (decoder_.find(request)) {
            case HttpRequestDecoder::Found::kError:
                co_await refuse(http::http_problem(decoder_.error()), {.keep_alive = false});
                co_return false;
            case HttpRequestDecoder::Found::kHead:
                if (!request.waits) {
                    co_return true;
                }
                co_return co_await send(Bytes(wire::kHttpContinue));
            case HttpRequestDecoder::Found::kRequest:
                request.manner.keep_alive = request.manner.keep_alive && !leaving_;
                co_return co_await pass_on(request) && request.manner.keep_alive;
            case HttpRequestDecoder::Found::kNothingYet:
                if (leaving_ && decoder_.pending() == 0) {
                    co_return false;
                }
                co_return co_await hear();
        }
        std::unreachable();
    }

    Task<bool> hear() {
        decoder_.shrink();
        if (const auto held = unchecked_.hold(decoder_.pending()); !held) {
            co_await refuse(http::http_problem(held.error(), false), {.keep_alive = false});
            co_return false;
        }
        if (!early_.empty()) {
            decoder_.feed(std::exchange(early_, {}));
            co_return true;
        }
        idle_ = decoder_.pending() == 0;
        begin_waiting();
        const auto received = co_await stream_.read(kReadBytes);
        end_waiting();
        idle_ = false;
        if (!received || received->empty()) {
            co_return false;
        }
        decoder_.feed(*received);
        co_return true;
    }

    Task<bool> pass_on(const HttpRequest& request) {
        if (request.target.substr(0, request.target.find('?')) == "/health" && !is_ready_()) {
            co_return co_await refuse(
                http::http_problem(Problem::kNotReady, "the cluster is still forming"),
                request.manner);
        }
        if (std::ranges::count(request.fields, kVia.value, &wire::HttpField::value) >= kHopsMax) {
            co_return co_await refuse(
                http::http_problem(Problem::kWrongNode,
                                   "routers pass this request in a loop; give them only nodes"),
                request.manner);
        }
        std::optional<geo::Coordinates> here = place_by_address_;
        if (const auto said = wire::find_field(request.fields, "X-Region")) {
            const auto place = place_of(nodes_, *said);
            if (!place) {
                co_return co_await refuse(
                    http::http_problem(Problem::kMalformed, "X-Region: " + place.error().detail),
                    request.manner);
            }
            here = *place;
        }
        const bool writes = request.method != "GET" && request.method != "HEAD";
        Result<admin::HttpCallResult> said = fail(Errc::kRetry, "there are no nodes");
        for (const WatchedNode* node : in_order(nodes_, here)) {
            said = co_await ask(*node, request);
            if (said ? said->status != kWrongNodeStatus
                     : said.error().code != Errc::kRetry && writes) {
                break;  // A node has answered, or the write may have happened.
            }
        }
        if (!said) {
            co_return co_await refuse(http::http_problem(said.error(), writes), request.manner);
        }
        std::vector<wire::HttpField> fields;
        for (const admin::HttpText& field : said->fields) {
            if (travels(field.name)) {
                fields.push_back({field.name, field.value});
            }
        }
        Bytes out;
        wire::append_http_answer(out, {.status = said->status,
                                       .fields = fields,
                                       .body = said->body,
                                       .manner = request.manner});
        // A client may never read its answer. That of a write is sent even without room.
        if (const auto held = unchecked_.hold(request.body.size() + out.size()); !held && !writes) {
            co_return co_await refuse(http::http_problem(held.error(), false), request.manner);
        }
        co_return co_await send(std::move(out));
    }

    Task<Result<admin::HttpCallResult>> ask(const WatchedNode& node, const HttpRequest& request) {
        admin::HttpQuestion question{
            .endpoint = {},
            // For HEAD, only the length of the body is passed on.
            .method = std::string(request.method == "HEAD" ? "GET" : request.method),
            .target = std::string(request.target),
            .body = std::string(request.body)};
        for (const wire::HttpField& field : request.fields) {
            if (travels(field.name)) {
                question.fields.push_back({std::string(field.name), std::string(field.value)});
            }
        }
        question.fields.push_back({"X-Region", node.region});
        question.fields.push_back({std::string(kVia.name), std::string(kVia.value)});
        question.host = wire::find_field(request.fields, "Host").value_or("");
        // A blocking command must take no element for a client that has gone.
        return call_node(world_, node, std::move(question), time::kDefaultTimeout,
                         [this] { return service::hangs_up(stream_, early_); });
    }

    Task<bool> refuse(const http::HttpReply& reply, const wire::HttpManner& manner) {
        Bytes out;
        http::append_http_reply(out, reply, manner, world_.wall_now());
        return send(std::move(out));
    }
    Task<bool> send(Bytes bytes) {
        begin_waiting();
        const auto sent = co_await stream_.write(std::move(bytes));
        end_waiting();
        co_return sent.has_value();
    }

    World& world_;
    const std::vector<WatchedNode>& nodes_;
    const std::function<bool()>& is_ready_;
    world::Stream& stream_;
    std::optional<geo::Coordinates> place_by_address_;
    HttpRequestDecoder decoder_{{.body_bytes_max = service::kCopyBytesMax}};
    service::UncheckedBytes unchecked_;
    Bytes early_;  // Received while a request, which is in the decoder, was passed on.
    bool idle_ = false;
    bool leaving_ = false;
};

}  // namespace

RegionProxy::RegionProxy(World& world, service::Server::Options options,
                         const std::vector<ProxiedNode>& nodes, ClientNetworks networks,
                         std::function<bool()> is_ready)
    : world_(world),
      networks_(std::move(networks)),
      is_ready_(std::move(is_ready)),
      server_(world, std::move(options),
              {.name = "door",
               .counters = counters_,
               .refusal = [&world] { return http::too_many_clients(world); },
               .begin =
                   [this, &world, unchecked = world::Tally()](world::Stream& stream,
                                                              std::uint64_t /*id*/) {
                       return std::make_unique<ProxySession>(
                           world, nodes_, is_ready_, region_of_client(networks_, stream.peer()),
                           stream, unchecked);
                   }}) {
    for (const ProxiedNode& node : nodes) {
        nodes_.push_back({node, node.endpoint});
    }
}

Task<void> RegionProxy::watch() {
    world::Scope watching(world_.scheduler());
    for (WatchedNode& node : nodes_) {
        node.address.clear();
        watching.spawn("follow_name", follow_name(world_, node));
        watching.spawn("follow_health", follow_health(world_, node));
    }
    co_await watching.join();
}

}  // namespace distkv::gateway
