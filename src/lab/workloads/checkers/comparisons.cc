// An operator asks now and then whether the regions are equal, as `distkv region compare` does,
// and puts each question to any server.
//
//  - No finding says "differ", except for a keyspace in which a replica was corrupted.
//  - After the run, if no machine is destroyed, the verdict on each keyspace is "equal".
#include "admin/api/regions.h"
#include "workloads/support/application.h"
#include "workloads/support/operating.h"

namespace distkv::workloads {

using admin::Likeness;

namespace {

constexpr Duration kPolicyKnownWithin = 3s;
constexpr Duration kComparedWithin = 3min;

class Comparisons final : public Workload {
public:
    explicit Comparisons(Testbed& bed) : Workload(bed) {
        bed.on.replica.emplace_back(
            [this](node::Running& running, GroupId group, const partition::Record& record) {
                if (bed_.facts.corrupted_groups.contains(group)) {
                    const auto* const its = running.directory.state().find(record.state.keyspace);
                    corrupted_.insert(its == nullptr ? "" : its->name);
                }
            });
    }

    void start_on_client(world::Scope& tasks, World& world) override {
        tasks.spawn("comparer", compare_at_times(world));
    }

    void start_afterwards(world::Scope& tasks, World& world) override {
        for (const auto& [id, keyspace] : bed_.newest_directory()->contents().keyspaces) {
            if (bed_.is_all_healed() && keyspace.state == directory::KeyspaceState::kLive &&
                !keyspace.name.starts_with('_')) {
                const bool is_spread = keyspace.places().size() > 1;
                tasks.spawn("comparer", compare_at_last(world, keyspace.name, is_spread));
            }
        }
    }

private:
    Task<Result<admin::Comparison>> compare(World& world, admin::CompareRegions request) {
        for (const auto due = bed_.now() + kComparedWithin;; co_await world.sleep_for(500ms)) {
            const std::vector<NodeId> nodes = serving_nodes(bed_);
            if (nodes.empty()) {
                continue;
            }
            const NodeId node = nodes[world.rng().below(nodes.size())];
            const auto all =
                CO_TRY(co_await call_node(world, node, admin::kCompareRegions, request));
            for (const admin::Finding& one : all.findings) {
                if (one.verdict == Likeness::kDiffer && !corrupted_.contains(one.keyspace)) {
                    bed_.violate(fmt::format("a comparison on demand says that {} differs: {}",
                                             one.keyspace, one.detail));
                }
                if (all.verdict != Likeness::kComparing && one.verdict == Likeness::kEqual) {
                    bed_.counter("partitions found equal on demand") += one.partitions;
                }
            }
            if (all.verdict != Likeness::kComparing || bed_.now() > due) {
                co_return all;
            }
            request.since_us = all.since_us;
        }
    }

    Task<void> compare_at_times(World& world) {
        for (co_await pause(world, 25s); !bed_.is_quiet(); co_await pause(world, 25s)) {
            static_cast<void>(co_await compare(world, {}));
        }
    }

    Task<void> compare_at_last(World& world, std::string keyspace, bool is_spread) {
        const admin::CompareRegions request{keyspace};
        const auto version = [&] {
            const directory::State& state = *bed_.newest_directory();
            const directory::Keyspace& parent = *state.find(*state.keyspace_named(keyspace));
            std::uint64_t sum = parent.policy_version;
            for (const auto& [number, child] : parent.children) {
                sum += state.find(child)->policy_version;
            }
            return sum;
        };
        // The last backup runs beside this. It may lend a journal to the keyspace or to one of its
        // children, which are compared with it, and take that back.
        Result<admin::Comparison> all = admin::Comparison();
        for (std::optional<std::uint64_t> before; std::exchange(before, version()) != version();) {
            co_await world.sleep_for(kPolicyKnownWithin);
            all = co_await compare(world, request);
        }
        if (all && (all->verdict == Likeness::kEqual ||
                    (all->verdict == Likeness::kOneRegion && !is_spread))) {
            ++bed_.counter("keyspaces found equal at the end");
        } else {
            bed_.violate(fmt::format("the last comparison of {} does not say 'equal': {}", keyspace,
                                     all ? admin::to_json(*all).line() : all.error().detail));
        }
    }

    std::set<std::string> corrupted_;
};

}  // namespace

std::unique_ptr<Workload> make_comparisons(Testbed& bed) {
    return std::make_unique<Comparisons>(bed);
}

}  // namespace distkv::workloads
