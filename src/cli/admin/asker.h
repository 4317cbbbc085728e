// A conversation of a verb with one node of a cluster, over HTTP.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "base/result.h"
#include "cli/output.h"
#include "wire/json.h"
#include "world/world.h"

namespace distkv::cli {

class Asker {
public:
    Asker(world::World& world, std::string at) : world_(world), at_(std::move(at)) {}

    // Returns the answer's JSON. An error is the node's own, or says that it did not answer.
    world::Task<base::Result<wire::Json>> ask(std::string method, std::string target,
                                              std::string body = {}) const;
    world::Task<base::Result<wire::Json>> status() const { return ask("GET", "/v1/cluster"); }
    [[nodiscard]] world::World& world() const { return world_; }

private:
    world::World& world_;
    std::string at_;
};

using Conversation = std::function<world::Task<base::Result<void>>(const Asker&)>;

// Runs `talk` until it ends. `at` is the node's HTTP endpoint.
Exit converse(const std::string& at, const Output& output, const Conversation& talk);

}  // namespace distkv::cli
