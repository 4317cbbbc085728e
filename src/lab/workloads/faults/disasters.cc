// Whole regions lose power, are cut off, have disks that hang, or die. Meanwhile an operator
// changes who must acknowledge writes.

#include "workloads/workload.h"

namespace distkv::workloads {

using directory::Acknowledge;
using directory::FailoverRule;

namespace {

constexpr Duration kDisasterMax = 16s;  // Longer than the slowest failover.
constexpr Duration kHangMax = 30s;

class Disasters final : public Workload {
public:
    explicit Disasters(Testbed& bed) : Workload(bed) {
        constexpr Acknowledge kInTurn[] = {Acknowledge::kSemiSync, Acknowledge::kSync,
                                           Acknowledge::kSemiSync, Acknowledge::kAsync};
        protection_.acknowledge = kInTurn[run_.seed / 2 % std::size(kInTurn)];
        const bool may_lose = protection_.acknowledge == Acknowledge::kAsync || rng_.below(6) == 0;
        protection_.failover = may_lose ? FailoverRule::kAlways : FailoverRule::kLossless;
        protection_.fails_back = rng_.below(2) == 0;
        if (run_.seed / 8 % 2 == 1) {
            protection_.orphans = directory::OrphanRule::kSum;
        }
        // An active keyspace needs half a minute with all its regions to collect what is dead.
        const Duration until = run_.length * 2 / (run_.active ? 5 : 3);
        for (Duration at = std::max(run_.length / 8, bed.facts.disasters_begin_at);
             run_.random_disasters && at < until; at += up_to(rng_, kDisasterMax)) {
            bed.after(at, [this] { strike(); });
        }
    }

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("protect", protect(running));
    }

private:
    void strike() {
        const directory::State* const state = bed_.newest_directory();
        if (state == nullptr || bed_.joined.size() < run_.nodes ||
            state->find(kDefaultKeyspace) == nullptr ||
            state->find(kDefaultKeyspace)->places().empty()) {
            return;
        }
        const std::vector<GroupId> homes = state->branches_in(kDefaultKeyspace);
        const directory::Branch& home = *state->find(homes[rng_.below(homes.size())]);
        const std::vector<directory::RegionId>& regions = state->find(kDefaultKeyspace)->places();
        const directory::RegionId any = regions[rng_.below(regions.size())];
        // A branch that has been rebuilt may still be named as a standby.
        const directory::Branch* const wanted =
            home.standbys.wanted.empty() ? nullptr : state->find(home.standbys.wanted.front());
        const directory::RegionId standby = wanted == nullptr ? any : wanted->region;
        if (rng_.below(4) == 0) {
            protection_.standby = any;
        } else if (rng_.below(10) == 0) {
            protection_.acknowledge = static_cast<Acknowledge>(rng_.below(3));
        }
        const directory::RegionId first =
            home.region == directory::RegionId{} ? regions.front() : home.region;
        const std::set<directory::RegionId> choices[] = {
            {first}, {first}, {first}, {first}, {standby}, {any}, {first, standby}};
        const std::set<directory::RegionId>& struck = choices[rng_.below(std::size(choices))];
        std::set<NodeId> victims;
        int votes_to_spare = 0;
        for (const auto& [node, member] : state->contents().members) {
            if (struck.contains(member.region)) {
                victims.insert(node);
            }
            votes_to_spare += !member.directory_voter ? 0 : struck.contains(member.region) ? -1 : 1;
        }
        ++disasters_;
        const bool may_last = may_lose_regions(run_) && bed_.dead().empty() && votes_to_spare > 0 &&
                              !bed_.layout.replaces_doomed;
        if (run_.nodes > run_.regions.size() && !victims.empty() && bed_.losses_rng.below(3) == 0) {
            strike_in_turn(victims);
        } else if (may_last && rng_.below(16) == 0) {
            bed_.log_disaster(victims, "are lost for ever");
            std::ranges::for_each(victims, [this](NodeId node) { bed_.bury(node); });
        } else if (bed_.disks_rng.below(6) == 0) {
            hang_disks(victims, may_last && bed_.disks_rng.below(4) == 0);
        } else if (rng_.below(5) < 2) {
            black_out(victims, up_to(rng_, kDisasterMax));
        } else {
            cut_off(victims, up_to(rng_, kDisasterMax));
        }
    }

    void strike_in_turn(const std::set<NodeId>& victims) {
        const bool cuts = bed_.losses_rng.below(2) == 0;
        const Duration length = up_to(bed_.losses_rng, 12s);
        bed_.in_turn(victims, [this, cuts, length](NodeId node) {
            cuts ? cut_off({node}, length) : black_out({node}, length);
        });
    }

    void hang_disks(const std::set<NodeId>& victims, bool for_good) {
        const Duration left = run_.length * 4 / 5 - bed_.now();
        const Duration length =
            for_good ? run_.length : up_to(bed_.disks_rng, std::min(kHangMax, left));
        bed_.log_disaster(victims, fmt::format("have disks that hang for {} ms", length / 1ms));
        for (const NodeId node : victims) {
            if (!bed_.dead().contains(node)) {  // A short hang must not end one that lasts.
                bed_.planet.node(node).disk().hang_for(length);
            }
            if (for_good) {
                bed_.write_off(node);
            }
        }
        ++hangs_;
    }

    void black_out(const std::set<NodeId>& victims, Duration length) {
        bed_.log_disaster(victims, fmt::format("have no power for {} ms", length / 1ms));
        for (const NodeId node : victims) {
            bed_.restart(node, length);
        }
    }

    void cut_off(const std::set<NodeId>& victims, Duration length) {
        const std::uint64_t how = rng_.below(4);
        const bool sends = how == 0;
        const bool receives = how == 1;
        const char* const what = sends      ? "cannot receive"
                                 : receives ? "cannot send"
                                            : "are cut off";
        bed_.log_disaster(victims, fmt::format("{} for {} ms", what, length / 1ms));
        bed_.cut_off(victims, length, {.sending = sends, .receiving = receives});
    }

    // Keeps the keyspace's policy equal to `protection_`. Now and then it orders a failover
    // although the home is alive, as a mistaken operator would.
    Task<void> protect(node::Running& running) {
        for (;; co_await running.world.sleep_for(500ms)) {
            const directory::State& state = running.directory.state();
            const directory::Keyspace* const keyspace = state.find(kDefaultKeyspace);
            if (keyspace == nullptr || running.directory.leads_in_term() == 0) {
                continue;
            }
            if (keyspace->protection != protection_ && !keyspace->is_global()) {
                co_await submit(running,
                                directory::set_policy(kDefaultKeyspace, *keyspace,
                                                      &directory::Policy::protection, protection_),
                                3s);
            } else if (run_.random_disasters && bed_.now() > bed_.facts.disasters_begin_at &&
                       bed_.now() < run_.length * 3 / 5 && running.world.rng().below(60) == 0) {
                directory::FailOver hasty{.at = Hlc::at(running.clock.stamping_wall())};
                for (const GroupId home : state.branches_in(kDefaultKeyspace)) {
                    hasty.homes[home] = state.find(home)->epoch;
                }
                co_await submit(running, std::move(hasty), 3s);
            }
        }
    }

    base::Rng& rng_ = bed_.rng;
    directory::Protection& protection_ = bed_.facts.protection;
    std::uint64_t& disasters_ = bed_.counter("disasters");
    std::uint64_t& hangs_ = bed_.counter("disk hangs");
};

}  // namespace

std::unique_ptr<Workload> make_disasters(Testbed& bed) {
    return std::make_unique<Disasters>(bed);
}

}  // namespace distkv::workloads
