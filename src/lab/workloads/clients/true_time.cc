// Clients on every server use a keyspace of their own, which has commit-wait. They set one key, or
// two of different partitions, and read strongly or from snapshots. They have no sessions, so only
// the clocks order their stamps. By the true time, which only the simulator knows:
//
// - No answer shows a stamp that has not passed yet.
// - A write is stamped above all that any answer had shown before it began.
// - A snapshot has all that any answer had shown before it began, unless a failover has lost it.
//
// In half of the seeds the nodes measure their clock error, and all this holds whatever the clocks
// do. In the others they declare a bound, and nothing is promised once a clock has broken it.

#include "admin/keyspaces/new_keyspace.h"
#include "workloads/support/transactions.h"

namespace distkv::workloads {

namespace {

constexpr std::string_view kTimedKeyspace = "timed";
constexpr std::size_t kTimedKeys = 4;
constexpr Duration kTimedPause = 1s;
constexpr Duration kDeclaredError = 60ms;  // Covers a healthy clock and its drift.
constexpr Duration kMeasuringError = 1ms;

class TrueTime final : public Workload {
public:
    explicit TrueTime(Testbed& bed) : Workload(bed) {
        bed.on.event.emplace_back([this](node::Running& running) {
            is_bound_broken_ = is_bound_broken_ ||
                               (declares_ && clock_error(running.world.node()) > kDeclaredError);
            note_losses(running.directory.state());
        });
    }

    void configure(NodeId /*node*/, node::AssemblyOptions& options) override {
        options.read_clock_bound = [this](World& world) { return read_bound(world); };
    }

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("true_time", use(running));
    }

    // A failover may admit its loss after a snapshot has noticed it.
    void check() override {
        if (!missed_.empty() && !has_lost_) {
            bed_.violate(missed_);
        }
    }

private:
    // The highest stamp that an answer has shown, for each key.
    using Shown = std::array<Hlc, kTimedKeys>;

    [[nodiscard]] Duration clock_error(NodeId node) const {
        return std::chrono::abs(bed_.planet.node(node).clock().error(bed_.planet.stage().now()) -
                                bed_.facts.time_skipped);
    }

    Task<Result<time::Epsilon>> read_bound(World& world) {
        co_return time::Epsilon{
            .bound = declares_ ? kDeclaredError : clock_error(world.node()) + kMeasuringError,
            .as_of = world.mono_now(),
            .drift = declares_ ? time::Drift{} : sim::kDeclaredDrift,
            .limit = time::EpsilonOptions{}.limit};
    }

    void note_losses(const directory::State& state) {
        if (const directory::Keyspace* const keyspace = state.find(keyspace_)) {
            for (const directory::Failover& failover : keyspace->failovers) {
                has_lost_ = has_lost_ || failover.lossy > 0;
            }
        }
    }

    // No operator looks after this keyspace, so it fails over by itself, even with loss.
    Task<void> create(node::Running& running) {
        const directory::State& state = running.directory.state();
        if (running.directory.leads_in_term() == 0 || bed_.joined.size() < run_.nodes) {
            co_return;
        }
        auto command = admin::planned({.name = std::string(kTimedKeyspace),
                                       .partitions = 2,
                                       .replication = bed_.layout.replicas},
                                      running.clock, state, running.probes);
        if (command) {
            command->policy.commit_wait = true;
            command->policy.protection =
                run_.disasters
                    ? directory::Protection{.failover = directory::FailoverRule::kAlways}
                    : directory::Protection{.acknowledge = directory::Acknowledge::kAsync};
            co_await submit(running, *std::move(command), 3s);
        }
    }

    Task<void> use(node::Running& running) {
        base::Rng& rng = running.world.rng();
        for (; !bed_.is_quiet(); co_await pause(running.world, kTimedPause)) {
            const auto found = running.directory.state().keyspace_named(kTimedKeyspace);
            if (!found) {
                co_await create(running);
                continue;
            }
            keyspace_ = *found;
            // Two requests without a pause: the shorter the gap, the more the clocks matter.
            for (int n = 0; n < 2; ++n) {
                const std::size_t key = rng.below(kTimedKeys);
                const std::uint64_t what = rng.below(4);
                auto step = what == 0   ? read(running, key)
                            : what == 1 ? read_snapshot(running)
                                        : write(running, key, what - 1);
                co_await std::move(step);
            }
        }
    }

    [[nodiscard]] model::Context context_at(node::Running& running) const {
        return {.keyspace = keyspace_,
                .budget = time::Budget::starting(running.world.mono_now(), 4s)};
    }

    // Neighbours are in different partitions.
    static std::vector<model::Op> on_keys(std::size_t first, std::size_t count,
                                          const model::Action& action) {
        std::vector<model::Op> ops;
        for (std::size_t i = first; i < first + count; ++i) {
            ops.push_back({key_on(i, fmt::format("timed{}", i % kTimedKeys)), action});
        }
        return ops;
    }

    Task<void> write(node::Running& running, std::size_t first, std::size_t count) {
        const Hlc before = std::ranges::max(shown_);
        const Result<model::Reply> reply = co_await running.coordinator.execute(
            {.context = context_at(running),
             .ops = on_keys(first, count, model::Set{.value = "v"})});
        if (!reply || is_bound_broken_) {
            co_return;
        }
        if (const Hlc at = reply->answers.front().version.hlc; at <= before) {
            bed_.violate(fmt::format("a write was stamped {}, but began after an answer with {}",
                                     at, before));
        }
        note_answer(first, *reply);
        ++(count == 1 ? writes_ : transactions_);
    }

    Task<void> read(node::Running& running, std::size_t key) {
        const Result<model::Reply> reply = co_await running.coordinator.execute(
            {.context = context_at(running),
             .ops = on_keys(key, 1 + running.world.rng().below(2), model::Get{})});
        if (reply && !is_bound_broken_) {
            note_answer(key, *reply);
        }
    }

    Task<void> read_snapshot(node::Running& running) {
        const Shown before = shown_;
        const model::Context context = context_at(running);
        const auto snapshot = co_await running.served.keys().begin(context);
        if (!snapshot) {
            co_return;
        }
        const Result<model::Reply> reply =
            co_await (*snapshot)->run(on_keys(0, kTimedKeys, model::Get{}), context.budget);
        if (!reply || is_bound_broken_) {
            co_return;
        }
        for (std::size_t key = 0; key < kTimedKeys; ++key) {
            if (stamp_of(reply->answers.at(key)) < before.at(key) && missed_.empty()) {
                missed_ = fmt::format(
                    "a snapshot lacks the write of {}, but began after its answer", before.at(key));
            }
        }
        note_answer(0, *reply);
        ++snapshots_;
    }

    static Hlc stamp_of(const model::OpReply& answer) {
        return model::is_absence(answer.version) ? Hlc{} : answer.version.hlc;
    }

    void note_answer(std::size_t key, const model::Reply& reply) {
        const WallTime now = (sim::true_wall(bed_.planet.stage().now()) + bed_.facts.time_skipped);
        for (const model::OpReply& answer : reply.answers) {
            const Hlc at = stamp_of(answer);
            if (at.physical() >= now) {
                bed_.violate(
                    fmt::format("an answer shows the stamp {} before its time, at {}", at, now));
            }
            Hlc& shown = shown_.at(key++ % kTimedKeys);
            shown = std::max(shown, at);
        }
    }

    const bool declares_ = bed_.rng.fork("true_time").below(2) == 0;
    bool is_bound_broken_ = false;
    bool has_lost_ = false;
    KeyspaceId keyspace_;
    Shown shown_{};
    std::string missed_;  // The first finding about a snapshot.
    std::uint64_t& writes_ = bed_.counter("timed writes");
    std::uint64_t& transactions_ = bed_.counter("timed transactions");
    std::uint64_t& snapshots_ = bed_.counter("timed snapshots");
};

}  // namespace

std::unique_ptr<Workload> make_true_time(Testbed& bed) {
    return std::make_unique<TrueTime>(bed);
}

}  // namespace distkv::workloads
