#include "http/conversation_test.h"

#include <gtest/gtest.h>

#include "http/routes/planet.h"
#include "sim/one_node.h"

namespace distkv::http {

namespace {

bool is_everywhere(ByteView name) {
    return name == "Date" || name == "Cache-Control" || name == "Content-Length";
}

std::string described(const wire::HttpResponse& response) {
    std::string text = std::to_string(response.status) + " " +
                       std::string(wire::reason_of(response.status)) + "\n";
    for (const wire::HttpField& field : response.fields) {
        if (!is_everywhere(field.name)) {
            text += std::string(field.name) + ": " + std::string(field.value) + "\n";
        }
    }
    text += response.body.empty() ? "" : "\n" + std::string(response.body);
    return text.ends_with('\n') ? text : text + "\n";
}

}  // namespace

Task<void> HttpClient::send(Bytes bytes) {
    const auto sent = co_await stream_->write(std::move(bytes));
    EXPECT_TRUE(sent.has_value());
}

Task<std::string> HttpClient::answer(bool head_only) {
    if (head_only) {
        decoder_.expect_head_only();
    }
    for (;;) {
        const auto found = decoder_.next();
        EXPECT_TRUE(found.has_value());
        if (!found) {
            co_return "not HTTP";
        }
        if (*found) {
            EXPECT_TRUE(wire::find_field((*found)->fields, "Date"));
            EXPECT_EQ(wire::find_field((*found)->fields, "Cache-Control"), "no-cache");
            co_return described(**found);
        }
        const auto more = co_await stream_->read(100'000);
        if (!more || more->empty()) {
            co_return "closed";
        }
        decoder_.feed(*more);
    }
}

Task<int> HttpClient::status() {
    const std::string text = co_await answer();
    co_return text == "closed" ? 0 : std::stoi(text);
}

Task<std::string> HttpClient::ask(std::string line, std::string fields, std::string body) {
    const bool head_only = line.starts_with("HEAD");
    std::string request = line + " HTTP/1.1\r\nHost: node-1:8009\r\n" + fields;
    if (!body.empty() || line.starts_with("PUT")) {
        request += "Content-Length: " + std::to_string(body.size()) + "\r\n";
    }
    co_await send(request + "\r\n" + body);
    co_return co_await answer(head_only);
}

Task<Bytes> HttpClient::rest() {
    Bytes all;
    for (;;) {
        const auto more = co_await stream_->read(100'000);
        if (!more || more->empty()) {
            co_return all;
        }
        all += *more;
    }
}

Task<HttpClient> HttpStage::connect() {
    auto stream = co_await world.streams().connect("node-1:8009");
    EXPECT_TRUE(stream.has_value());
    co_return HttpClient(*std::move(stream));
}

void play_http(const HttpStory& story, service::Server::Options options) {
    options.endpoint = "node-1:8009";
    const auto program = [&](World& world) -> Task<void> {
        memory_cluster::MemoryCluster cluster(world);
        memory_cluster::MemoryRegions regions;
        service::Service service(world, cluster);
        std::string waits_for;
        std::string warning;
        HttpServer server(
            service, options,
            {.waits_for = [&] { return waits_for; }, .warning = [&] { return warning; }},
            planet_routes(service, regions));
        EXPECT_TRUE((co_await server.start()).has_value());
        HttpStage stage{world, cluster, regions, service, server, waits_for, warning};
        co_await story(stage);
        co_await server.stop();
        EXPECT_EQ(server.connections(), 0U);
        EXPECT_EQ(service.http_counters().connections_open, 0U);
    };
    EXPECT_TRUE(sim::run_on_one_node(program)) << "the story has no end";
}

}  // namespace distkv::http
