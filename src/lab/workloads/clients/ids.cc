// Clients draw ids and numbers in bursts, at all nodes. None may come twice, not even after a
// failover with loss. Only two regions that fail at once excuse a number; nothing excuses an id.

#include "workloads/support/transactions.h"

namespace distkv::workloads {

namespace {

constexpr std::uint64_t kDrawersPerMachine = 2;
constexpr std::uint64_t kBurstMax = 8;

class Ids final : public Transacting {
public:
    explicit Ids(Testbed& bed) : Transacting(bed) {
        if (run_.disasters) {
            bed.on.event.emplace_back([this](node::Running& running) { watch_regions(running); });
        }
    }

    void start_on_client(world::Scope& tasks, World& world) override {
        for (std::uint64_t i = 0; i < kDrawersPerMachine; ++i) {
            tasks.spawn("drawer", draw(world));
        }
    }

private:
    Task<void> draw(World& world) {
        RespClient client(world);
        for (; !bed_.is_quiet(); co_await rest(world, 1500ms)) {
            if (!co_await stay_connected(world, client)) {
                continue;
            }
            const bool wants_ids = world.rng().below(4) == 0;
            const Words command = wants_ids
                                      ? Words{"ID"}
                                      : Words{"SEQUENCE", key_on(world.rng().below(2), "numbers")};
            std::vector<Words> burst(1 + world.rng().below(kBurstMax), command);
            const auto replies = co_await ask(client, std::move(burst));
            for (const auto& reply : replies) {
                if (outcome_of(reply) != Outcome::kAnswered) {
                    continue;
                }
                const std::string said =
                    command.back() + " " + (reply ? to_string(*reply) : reply.error().detail);
                if (!reply) {
                    violate(said);
                } else if (!drawn_.insert(said).second && (wants_ids || !may_have_lost_a_lease())) {
                    violate(said + " was handed out twice");
                }
                count(wants_ids ? "ids checked" : "numbers checked");
            }
        }
    }

    [[nodiscard]] bool is_excused() const override { return false; }

    // Notes each region that is being failed over while a second one is silent.
    void watch_regions(const node::Running& running) {
        if (running.directory.leads_in_term() == 0) {
            return;
        }
        const directory::State& state = running.directory.state();
        for (const auto& [group, branch] : state.contents().branches) {
            const directory::Branch* const home = state.find(branch.follows);
            if (home != nullptr && home->deposed != directory::Deposed::kNo &&
                running.failovers.silence_of(branch) >= control::kFailoverSilence) {
                failed_beside_another_.insert(home->region);
            }
        }
    }

    // A lease is in two regions. It may be lost if one fails over while another is silent, or has
    // lost its disks.
    [[nodiscard]] bool may_have_lost_a_lease() const {
        const directory::State* const state = bed_.newest_directory();
        for (const auto& [which, failover] : bed_.facts.failovers) {
            const auto is_elsewhere = [&, from = which.second](NodeId dead) {
                return state->region_named(bed_.layout.regions.at(dead)) != from;
            };
            if (state != nullptr && failover.lossy > 0 &&
                (failed_beside_another_.contains(which.second) ||
                 std::ranges::any_of(bed_.dead(), is_elsewhere))) {
                return true;
            }
        }
        return false;
    }

    std::set<std::string> drawn_;
    std::set<directory::RegionId> failed_beside_another_;
};

}  // namespace

std::unique_ptr<Workload> make_ids(Testbed& bed) {
    return std::make_unique<Ids>(bed);
}

}  // namespace distkv::workloads
