#include "load/redis_double_test.h"

#include <gtest/gtest.h>

#include "load/resp_conversation.h"
#include "sim/one_node.h"
#include "wire/resp/resp_writer.h"

namespace distkv::load {

Task<void> RedisDouble::serve(std::string endpoint) {
    const auto listener = co_await world_.streams().listen(std::move(endpoint));
    while (auto stream = co_await (*listener)->accept()) {
        ++connections;
        scope_.spawn("speak", speak(std::move(*stream)));
    }
}

Task<void> RedisDouble::speak(std::unique_ptr<world::Stream> stream) {
    wire::RespRequestDecoder decoder{wire::RespLimits{}};
    for (;;) {
        const auto bytes = co_await stream->read(100'000);
        if (!bytes || bytes->empty()) {
            co_return;
        }
        decoder.feed(*bytes);
        Bytes answers;
        wire::RespArguments request;
        std::size_t batch = 0;
        while (decoder.find(request) == wire::RespRequestDecoder::Found::kRequest) {
            const auto other = instead(request);
            const std::string said = other ? *other : answer(request);
            if (said.empty()) {
                co_return;
            }
            answers += said;
            under_way_most = std::max(under_way_most, ++batch);
        }
        if (batch == 0) {
            continue;
        }
        co_await world_.sleep_for(rest());
        if (!co_await stream->write(std::move(answers))) {
            co_return;
        }
    }
}

std::string RedisDouble::answer(wire::RespArguments request) {
    heard.push_back(std::string(request[0]) + " " + std::string(request[1]));
    Bytes out;
    wire::RespWriter writer(out);
    if (request[0] == "SET") {
        store[std::string(request[1])] = request[2];
        writer.simple("OK");
    } else if (const auto found = store.find(std::string(request[1])); found != store.end()) {
        writer.bulk(found->second);
    } else {
        writer.null();
    }
    return out;
}

void play(const Story& story) {
    EXPECT_TRUE(sim::run_on_one_node([&](World& world) -> Task<void> {
        RedisDouble first(world);
        RedisDouble second(world);
        world::Scope scope(world.scheduler());
        scope.spawn("first", first.serve("node-1:7001"));
        scope.spawn("second", second.serve("node-1:7002"));
        co_await world.sleep_for(1ms);
        co_await story(world, first, second);
    }));
}

RunOptions options_for(std::string_view workload) {
    return {.endpoints = {"node-1:7001"},
            .make_conversation = [] { return std::make_unique<RespConversation>(); },
            .workload = {.recipe = parse_recipe(workload).value(), .keys = 100},
            .clients = 4,
            .length = 2s};
}

}  // namespace distkv::load
