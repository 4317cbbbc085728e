#include "cli/admin/admin_client.h"

#include "os/node.h"

namespace distkv::cli {

using base::Errc;
using base::Result;
using world::Task;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kAnswersWithin = 10s;

}  // namespace

Task<Result<admin::HttpCallResult>> AdminClient::send(admin::HttpQuestion question) const {
    auto said = co_await admin::http_call(
        world_, std::move(question), time::Budget::starting(world_.mono_now(), kAnswersWithin));
    if (!said && said.error().code != Errc::kInvalid) {
        said.error().detail += "; is a node running there? --at HOST:PORT names another";
    }
    co_return said;
}

Exit converse(const std::string& at, const Output& output, const Conversation& talk) {
    const auto node = os::Node::make({.node = {1}, .log_level = base::LogLevel::kOff});
    if (!node) {
        return complain(output, Exit::kRefused, node.error().detail);
    }
    Result<void> outcome;
    (*node)->start([&](world::World& world) -> Task<void> {
        const AdminClient client(world, at);
        outcome = co_await talk(client, output);
    });
    (*node)->join();
    return outcome ? Exit::kFine : complain(output, Exit::kRefused, outcome.error().detail);
}

}  // namespace distkv::cli
