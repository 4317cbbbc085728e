#include "cli/dev/nodes.h"

#include <filesystem>
#include <iterator>

namespace distkv::cli {

DevNodes::DevNodes(const DevPlan& plan, base::LogDial& dial, os::StopGroup& together, Routes routes)
    : plan_(plan),
      dial_(dial),
      together_(together),
      routes_(std::move(routes)),
      faults_(plan, {.kill = [this](std::string_view region) { kill(region); },
                     .revive = [this](std::string_view region) { return revive(region); }}),
      nodes_(plan.nodes.size()) {}

Result<void> DevNodes::start() {
    const auto start_all = [this]() -> Result<void> {
        for (std::size_t i = 0; i < nodes_.size(); ++i) {
            TRY(start_node(i));
        }
        return {};
    };
    return in_turn(start_all).get();
}

Result<void> DevNodes::join() {
    const auto join_all = [this] {
        Result<void> outcome;
        for (const auto& node : nodes_) {
            if (const auto ended = node ? node->join() : Result<void>(); !ended) {
                outcome = ended;
            }
        }
        return outcome;
    };
    return in_turn(join_all).get();
}

std::future<Result<void>> DevNodes::in_turn(Change change) {
    std::packaged_task<Result<void>()> work(std::move(change));
    auto outcome = work.get_future();
    changes_.push(std::move(work));
    return outcome;
}

Task<Result<void>> DevNodes::take(World& world, Fault wanted, std::string asked_in) {
    return await_turn(world, [this, wanted, asked_in]() -> Result<void> {
        TRY(faults_.take(wanted, asked_in));
        if (wanted.fault == "heal" && wanted.regions.empty()) {
            for (const std::string& region : plan_.regions) {
                TRY(revive(region));  // It may have a node that has crashed.
            }
        }
        return {};
    });
}

Task<Result<void>> DevNodes::crash(World& world, std::size_t number) {
    return await_turn(world, [this, number] {
        if (const auto dying = std::move(nodes_.at(number))) {
            dying->kill();
        }
        return Result<void>();
    });
}

Task<Result<void>> DevNodes::await_turn(World& world, Change change) {
    auto outcome = in_turn(std::move(change));
    // The other thread cannot wake this node, which may be dead by then.
    while (outcome.wait_for(0s) != std::future_status::ready) {
        co_await world.sleep_for(2ms);
    }
    co_return outcome.get();
}

Result<void> DevNodes::start_node(std::size_t number) {
    if (together_.is_stopped()) {
        return {};
    }
    const node::Settings& settings = plan_.nodes[number];
    const auto routes = [this, &settings](World& world) {
        auto all = fault_routes(plan_.is_planet() ? &faults_ : nullptr,
                                [this, &settings, &world](const Fault& wanted) {
                                    return take(world, wanted, settings.region);
                                });
        if (plan_.is_planet()) {
            std::ranges::move(routes_(world), std::back_inserter(all));
        }
        return all;
    };
    std::error_code ignored;  // The node says why it has no directory.
    std::filesystem::create_directories(settings.data, ignored);
    nodes_[number] = TRY(ServerNode::start(
        {.settings = settings,
         .log_dial = dial_,
         .together = &together_,
         .read_again = {},
         .memtable_bytes = std::size_t{8} << 20,
         .shutdown_grace = 1s,
         .distance_share = std::min(plan_.wan, 1.0),
         .extra_delay = faults_.ways_from(plan_, settings),
         .wall_ahead = faults_.clock_of(settings),
         .more_routes = routes,
         .companion = std::bind_front(&DevFaults::strike_disk, &faults_, std::cref(settings)),
         .shares_its_clock = true}));
    return {};
}

void DevNodes::kill(std::string_view region) {
    // All die at once; their ports and files close at the end of this function.
    std::vector<std::unique_ptr<ServerNode>> dying;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
        if (plan_.nodes[i].region == region && nodes_[i]) {
            nodes_[i]->kill();
            dying.push_back(std::move(nodes_[i]));
        }
    }
}

Result<void> DevNodes::revive(std::string_view region) {
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
        if (plan_.nodes[i].region != region || nodes_[i]) {
            continue;
        }
        if (const auto started = start_node(i); !started) {
            kill(region);
            return fail(Errc::kRetry,
                        std::string(region) + " stays dead: " + started.error().detail);
        }
    }
    for (const auto& node : nodes_) {
        if (node) {
            node->wait_until_listening(5s);
        }
    }
    return {};
}

}  // namespace distkv::cli
