// What all simulated nodes have in common.
#pragma once

#include "memory_engine/memory_engine.h"
#include "node/assembly.h"

namespace distkv::scenario {

// Returns the options of a node with a plain memory engine, which listens as "node-N". Node 1
// founds the cluster. A node asks the nodes 1 to `contacts` until it has the directory.
node::AssemblyOptions simulated_node(NodeId node, std::string region, std::uint64_t contacts,
                                     directory::Bootstrap cluster);

// Opens a memory engine behind a write buffer. The buffer's size is drawn anew at each start.
Task<Result<std::unique_ptr<storage::Engine>>> open_engine(
    World& world, memory_engine::MemoryEngineOptions options, bool folds_few_rows = false);

// Runs a function at the end of a scope, also if a crash destroys the task.
class OnExit {
public:
    explicit OnExit(std::function<void()> last) : last_(std::move(last)) {}
    ~OnExit() { last_(); }
    OnExit(const OnExit&) = delete;
    OnExit& operator=(const OnExit&) = delete;

private:
    std::function<void()> last_;
};

}  // namespace distkv::scenario
