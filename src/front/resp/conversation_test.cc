#include "resp/conversation_test.h"

#include <gtest/gtest.h>

#include "sim/one_node.h"

namespace distkv::resp {

Task<void> Client::send(Bytes bytes) {
    const auto sent = co_await stream_->write(std::move(bytes));
    EXPECT_TRUE(sent.has_value());
}

Task<wire::RespValue> Client::value() {
    for (;;) {
        auto found = decoder_.next();
        EXPECT_TRUE(found.has_value());
        if (!found) {
            co_return wire::RespValue{.kind = wire::RespValue::Kind::kError, .text = "not RESP"};
        }
        if (*found) {
            co_return **std::move(found);
        }
        const auto more = co_await stream_->read(100'000);
        if (!more || more->empty()) {
            co_return wire::RespValue{.kind = wire::RespValue::Kind::kError, .text = "closed"};
        }
        decoder_.feed(*more);
    }
}

Task<std::string> Client::reply() {
    co_return to_string(co_await value());
}

Task<std::string> Client::ask(std::string line) {
    co_await send(line + "\r\n");
    co_return co_await reply();
}

Task<Bytes> Client::rest() {
    Bytes all;
    for (;;) {
        const auto more = co_await stream_->read(100'000);
        if (!more || more->empty()) {
            co_return all;
        }
        all += *more;
    }
}

Task<Client> Stage::connect() {
    auto stream = co_await world.streams().connect("node-1:6379");
    EXPECT_TRUE(stream.has_value());
    co_return Client(*std::move(stream));
}

void play(const Story& story, RespServer::Options options, Clients clients) {
    options.endpoint = "node-1:6379";
    const auto program = [&](World& world) -> Task<void> {
        memory_cluster::MemoryCluster cluster(world);
        RespService service(world, cluster);
        RespServer server(service, options, clients);
        EXPECT_TRUE((co_await server.start()).has_value());
        Stage stage{world, cluster, service, server};
        co_await story(stage);
        co_await server.stop();
        EXPECT_EQ(server.connections(), 0U);
        EXPECT_EQ(service.counters().connections_open, 0U);
    };
    EXPECT_TRUE(sim::run_on_one_node(program)) << "the story has no end";
}

void talk(const std::function<Task<void>(Stage&, Client&)>& story) {
    play([&](Stage& stage) -> Task<void> {
        Client client = co_await stage.connect();
        co_await story(stage, client);
    });
}

Task<void> speak(Client& client, Dialogue dialogue) {
    for (const auto& [line, answer] : dialogue) {
        EXPECT_EQ(co_await client.ask(line), answer) << line;
    }
}

void expect_dialogue(const Dialogue& dialogue) {
    for (const bool at_once : {true, false}) {
        play([&](Stage& stage) -> Task<void> {
            stage.cluster.answers_at_once = at_once;
            stage.cluster.make_hash("a-hash");
            Client client = co_await stage.connect();
            co_await speak(client, dialogue);
        });
    }
}

}  // namespace distkv::resp
