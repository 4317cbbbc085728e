// A client sends arbitrary bytes, in pieces whose size the first byte sets. However the input is
// split, every request gets one valid HTTP answer, and the unsent output stays bounded.
#include "http/session.h"

#include <numeric>

#include "http/routes/routes.h"
#include "memory_cluster/any_cluster_test.h"
#include "wire/http/http_message.h"

namespace distkv::http {
namespace {

// One answer may exceed the limit: the metrics, or a value.
constexpr std::size_t kWriteBytesMax = HttpSession::kRepliesBytesMax + (std::size_t{1} << 20);

// Returns for each request, in order, whether its answer has no body.
std::vector<bool> heads_asked(ByteView input) {
    wire::HttpRequestDecoder decoder;
    decoder.feed(input);
    std::vector<bool> asked;
    wire::HttpRequest request;
    for (bool in_body = false;;) {
        switch (decoder.find(request)) {
            case wire::HttpRequestDecoder::Found::kHead:
                in_body = true;
                asked.push_back(request.manner.head_only);
                break;
            case wire::HttpRequestDecoder::Found::kRequest:
                if (!std::exchange(in_body, false)) {
                    asked.push_back(request.manner.head_only);
                }
                break;
            case wire::HttpRequestDecoder::Found::kError:
                asked.push_back(false);
                return asked;
            case wire::HttpRequestDecoder::Found::kNothingYet:
                return asked;
        }
    }
}

void check_answers(ByteView input, ByteView output, const service::HttpCounters& counters) {
    const std::vector<bool> heads = heads_asked(input);
    wire::HttpResponseDecoder decoder;
    decoder.feed(output);
    std::uint64_t answers = 0;
    for (;; ++answers) {
        if (answers < heads.size() && heads[answers]) {
            decoder.expect_head_only();
        }
        const auto answer = decoder.next();
        CHECK(answer.has_value());
        if (!answer->has_value()) {
            break;
        }
        CHECK(wire::find_field((*answer)->fields, "Date").has_value());
    }
    decoder.close();
    CHECK(decoder.next().has_value());  // Nothing is left of it.
    CHECK(answers <= heads.size());
    CHECK(answers == counters.commands + counters.protocol_errors);
    CHECK(answers ==
          std::accumulate(counters.answers.begin(), counters.answers.end(), std::uint64_t{0},
                          [](std::uint64_t sum, const auto& each) { return sum + each.second; }));
}

Bytes answered(ByteView input, std::size_t piece) {
    memory_cluster::EmptyWorld world;
    memory_cluster::AnyCluster cluster(world);
    service::Service service(world, cluster);
    std::vector<HttpRoute> all = kv_routes(service);
    for (HttpRoute& route : node_routes(service, {})) {
        all.push_back(std::move(route));
    }
    const HttpRoutes routes(std::move(all));
    memory_cluster::Recorded stream(input, piece, kWriteBytesMax);
    HttpSession session(service, routes, stream, {});
    world::Scope scope(world.scheduler());
    scope.spawn("session", session.run());
    world.run();
    CHECK(scope.size() == 0);  // The input ends, so the session must end too.
    check_answers(input, stream.output, service.http_counters());
    return std::move(stream.output);
}

}  // namespace
}  // namespace distkv::http

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    if (size == 0) {
        return 0;
    }
    const distkv::base::ByteView input(reinterpret_cast<const char*>(data) + 1, size - 1);
    const auto whole = distkv::http::answered(input, input.size());
    const auto cut = distkv::http::answered(input, std::size_t{data[0]} + 1);
    // The reported durations depend on which requests arrived together.
    CHECK(whole == cut || whole.contains("distkv_request_seconds"));
    return 0;
}
