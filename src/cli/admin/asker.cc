#include "cli/admin/asker.h"

#include "admin/http_call.h"
#include "os/node.h"

namespace distkv::cli {

using base::Errc;
using base::Result;
using wire::Json;
using world::Task;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kAnswersWithin = 10s;

}  // namespace

Task<Result<Json>> Asker::ask(std::string method, std::string target, std::string body) const {
    const auto said =
        co_await node::http_call(world_,
                                 {.endpoint = at_,
                                  .method = std::move(method),
                                  .target = std::move(target),
                                  .body = std::move(body),
                                  .is_json = true},
                                 time::Budget::starting(world_.mono_now(), kAnswersWithin));
    if (!said) {
        const bool nobody = said.error().code != Errc::kInvalid;
        co_return base::fail(
            said.error().code,
            said.error().detail +
                (nobody ? "; is a node there? --at HOST:PORT says where to ask" : ""));
    }
    if (said->status != 200) {
        co_return base::fail(Errc::kInvalid, said->problem());
    }
    co_return wire::parse_json(said->body);
}

Exit converse(const std::string& at, const Output& output, const Conversation& talk) {
    const auto node = os::Node::make({.node = {1}, .log_level = base::LogLevel::kOff});
    if (!node) {
        return complain(output, Exit::kRefused, node.error().detail);
    }
    Result<void> outcome;
    (*node)->start([&](world::World& world) -> Task<void> {
        const Asker asker(world, at);
        outcome = co_await talk(asker);
    });
    (*node)->join();
    return outcome ? Exit::kFine : complain(output, Exit::kRefused, outcome.error().detail);
}

}  // namespace distkv::cli
