// An active keyspace has one escrow counter. Once its regions share the units, an operator drops
// one without draining it, which freezes some. In half of the runs that region is added again.
// Meanwhile each client releases the frozen units through any server, again and again, and sells.
//
// The dropped region has sold nothing, so a release risks nothing. No more may be sold than was
// granted, and in the end each unit must be sold or for sale, once.
#include "admin/api/conflicts.h"
#include "workloads/support/depositing.h"
#include "workloads/support/merged_keyspace.h"
#include "workloads/support/operating.h"
#include "workloads/support/replayed.h"

namespace distkv::workloads {

namespace {

constexpr const char* kBoxOffice = "box-office";
constexpr std::int64_t kSeats = 600;

class Releases final : public Depositing {
public:
    explicit Releases(Testbed& bed) : Depositing(bed, kBoxOffice) {}

    void start_on_client(world::Scope& tasks, World& world) override {
        tasks.spawn("box_office", sell_and_count(world));
        tasks.spawn("releaser", release(world));
    }

    void check_settled(const node::Running& leader) override {
        if (knows_the_drop(leader) && !is_counted_) {
            bed_.miss("the frozen units of a dropped region were not released: " + trouble_);
        }
    }

private:
    [[nodiscard]] std::string prefix() const override { return ""; }
    void shape(directory::Policy& policy) const override { policy.set_mode(directory::Active{}); }

    static bool knows_the_drop(const node::Running& running) {
        const auto id = running.directory.state().keyspace_named(kBoxOffice);
        return id && !running.directory.state().find(*id)->drops.empty();
    }

    Task<void> operate(node::Running& running, KeyspaceId id) override {
        const directory::State& state = running.directory.state();
        directory::SetRegions set{id, state.find(id)->policy_version, state.find(id)->regions};
        const auto region = state.region_named(dropped_);
        if (!is_shared_ || !region || bed_.now() > run_.length / 2) {
            co_return;
        }
        if (!knows_the_drop(running)) {
            std::erase(set.regions, *region);
        } else if (comes_back_ && !std::ranges::contains(set.regions, *region)) {
            set.regions.push_back(*region);
        } else {
            co_return;
        }
        co_await submit(running, std::move(set), 3s);
    }

    Task<void> release(World& world) {
        admin::ReleaseFrozen request{dropped_, kBoxOffice};
        for (; !is_counted_; co_await pause(world, 2s)) {
            if (!is_shared_) {
                continue;
            }
            // It releases what the last answer has listed, as the verb does.
            const auto page = co_await call_node(world, any_server(bed_, world.rng()),
                                                 admin::kReleaseFrozen, request);
            request.release.reset();
            request.from.reset();
            if (!page) {
                trouble_ = page.error().detail;
            } else if (!page->frozen.empty()) {
                request.release = page->frozen;
            } else {
                request.from = page->next;
                count("frozen units released",
                      page->released.empty() ? 0 : page->released[0].units);
            }
        }
    }

    // A server that has not heard of the drop might still sell in the dropped region.
    Task<void> take_turn(RespClient& client, NodeId node, std::int64_t units) {
        const bool is_dropped = bed_.up.contains(node) && knows_the_drop(*bed_.up.at(node));
        const bool sells = is_dropped && bed_.layout.regions.at(node) != dropped_ &&
                           bed_.now() < merges_end_at(run_);
        const bool grants = !std::exchange(is_granted_, true);
        const std::vector<Words> request{
            split(grants  ? fmt::format("BCOUNTER INCRBY stock {}", kSeats)
                  : sells ? fmt::format("BCOUNTER DECRBY stock {}", units)
                          : "BCOUNTER RIGHTS stock")};
        sold_max_ += sells ? units : 0;
        const auto reply = (co_await ask(client, request)).back();
        if (!reply) {
            const bool is_refused = outcome_of(reply) != Outcome::kUnknown;
            is_granted_ = is_granted_ && !(grants && is_refused);
            sold_max_ -= sells && is_refused ? units : 0;
        } else if (sells) {
            sold_min_ += units;
            if (sold_min_ > kSeats) {
                violate("a release has let an escrow counter sell more than it had");
            }
        } else if (!grants) {
            judge(*reply, is_dropped);
        }
    }

    void judge(const wire::RespValue& rights, bool is_dropped) {
        const std::int64_t value = member_of(rights, "value").integer;
        const std::int64_t here = member_of(rights, "here").integer;
        is_shared_ = is_shared_ || (here > 0 && here < value);
        if (is_dropped && bed_.is_quiet() && member_of(rights, "frozen").integer == 0) {
            is_counted_ = true;
            if (value < kSeats - sold_max_ || value > kSeats - sold_min_) {
                violate(fmt::format("after a release an escrow counter has {}, not {} to {}", value,
                                    kSeats - sold_max_, kSeats - sold_min_));
            }
        }
    }

    Task<void> sell_and_count(World& world) {
        const std::vector<Words> select{{"SELECT", kBoxOffice}};
        for (RespClient client(world); !is_counted_; co_await pause(world, 1500ms)) {
            const NodeId node = any_server(bed_, world.rng());
            if (co_await connect(client, node.value - 1, select)) {
                co_await take_turn(client, node, world.rng().between(1, 20));
            }
        }
    }

    base::Rng rng_ = bed_.rng.fork("releases");
    const std::string dropped_{run_.regions[rng_.below(run_.regions.size())]};
    const bool comes_back_ = rng_.below(2) == 0;
    bool is_granted_ = false;  // Or it may be.
    bool is_shared_ = false;   // Two regions have units, so the grant survives the drop.
    bool is_counted_ = false;
    std::int64_t sold_min_ = 0;
    std::int64_t sold_max_ = 0;
    std::string trouble_;
};

}  // namespace

std::unique_ptr<Workload> make_releases(Testbed& bed) {
    return std::make_unique<Releases>(bed);
}

}  // namespace distkv::workloads
