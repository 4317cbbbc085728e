#include "scenario/simulated_node.h"

#include "write_buffer/buffered_engine.h"

namespace distkv::scenario {

using OpenedEngine = Task<Result<std::unique_ptr<storage::Engine>>>;

node::AssemblyOptions simulated_node(NodeId node, std::string region, std::uint64_t contacts,
                                     directory::Bootstrap cluster) {
    node::AssemblyOptions options;
    options.resp.endpoint = fmt::format("node-{}:6379", node);
    options.enrolment = {.incarnation = {.bytes = {static_cast<std::uint8_t>(node.value),
                                                   static_cast<std::uint8_t>(node.value >> 8U)}},
                         .region = std::move(region),
                         .info = {.endpoints = {.peer = fmt::format("node-{}:7400", node),
                                                .resp = options.resp.endpoint},
                                  .software = "1",
                                  .feature_level = model::kFeatureLevelKnown}};
    if (node == NodeId{1}) {
        cluster.feature_level = model::kFeatureLevelKnown;
        options.enrolment.founds = std::move(cluster);
    }
    for (std::uint64_t other = 1; other <= contacts; ++other) {
        options.contacts.push_back(
            {.node = {other}, .endpoint = fmt::format("node-{}:7400", other)});
    }
    options.open_engine = [](World& world) -> OpenedEngine {
        const memory_engine::MemoryEngineOptions own{
            .directory = world::folder_of(world.reactor()) + "engine"};
        co_return CO_TRY(co_await memory_engine::MemoryEngine::open(world, own));
    };
    return options;
}

OpenedEngine open_engine(World& world, memory_engine::MemoryEngineOptions options,
                         bool folds_few_rows) {
    options.directory.insert(0, world::folder_of(world.reactor()));
    auto below = CO_TRY(co_await memory_engine::MemoryEngine::open(world, std::move(options)));
    const std::size_t bytes = std::size_t{1} << world.rng().between(8, 16);
    write_buffer::BufferOptions buffer{.write_bytes = bytes, .bytes_max = 8 * bytes};
    buffer.rows_at_once = folds_few_rows ? 3 : buffer.rows_at_once;
    co_return write_buffer::add_write_buffer(world, std::move(below), buffer);
}

}  // namespace distkv::scenario
