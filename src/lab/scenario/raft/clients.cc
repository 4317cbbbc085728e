// The clients of a Raft run. Each uses the host of its own node, and records the answers.

#include "scenario/raft/cluster.h"
#include "world/deadline.h"

namespace distkv::scenario {

using history::Op;
using history::OpKind;
using multiraft::Host;
using multiraft::ReadKind;

namespace {

constexpr Duration kRegisterPause = 60ms;  // The longest pause between two operations of a client.
constexpr Duration kRegisterTimeout = 3s;

// Clients move to new keys this often, to keep the search for a linearization short.
constexpr Duration kKeyLives = 4s;
constexpr std::uint64_t kRegistersAtATime = 2;

constexpr Duration kCeilingAhead = 500ms;

// Each group gets no requests for a third of the time. So it can fall asleep while other groups and
// the faults go on.
constexpr Duration kQuietFor = 5s;
constexpr Duration kQuietLook = 300ms;

bool is_quiet(sim::TrueTime now, GroupId group) {
    return (static_cast<std::uint64_t>(now.time_since_epoch() / Duration(kQuietFor)) +
            group.value) %
               3 ==
           0;
}

}  // namespace

Task<void> RaftCluster::client(World& world, Host& host, GroupId group) {
    for (;;) {
        co_await world.sleep_for(
            Duration(world.rng().between(0, std::chrono::nanoseconds(kRegisterPause).count()) *
                     static_cast<std::int64_t>(groups_)));
        const multiraft::GroupView* here = host.find(group);
        if (here == nullptr) {
            continue;
        }
        const bool leads = here->is_leader();
        if (leads && world.rng().below(5) == 0) {
            host.want_ceiling(group, Hlc::at(world.wall_now()).ahead_by(kCeilingAhead));
        }
        if (is_quiet(now(), group)) {
            co_await world.sleep_for(kQuietLook);
            continue;
        }
        co_await operate(world, host, group, leads);
    }
}

Task<void> RaftCluster::operate(World& world, Host& host, GroupId group, bool leads) {
    const std::uint64_t epoch =
        static_cast<std::uint64_t>(now().time_since_epoch() / Duration(kKeyLives));
    const std::uint64_t key =
        (epoch * kRegistersAtATime + world.rng().below(kRegistersAtATime)) * 16 + group.value;
    Op op{.client = world.node().value, .key = key};
    const std::uint64_t what = world.rng().below(10);
    // Only a leader takes writes, but clients sometimes try a follower.
    if (what < 4 && (leads || world.rng().below(20) == 0)) {
        op.kind = OpKind::kWrite;
        op.to = next_value_++;
    } else if (what < 5 && leads) {
        op.kind = OpKind::kCompareAndSet;
        op.from = static_cast<const RegisterMachine&>(*host.machine(group)).get(key);
        op.to = next_value_++;
    } else {
        op.kind = OpKind::kRead;
    }
    op.called = now().time_since_epoch().count();
    const std::size_t place = history_.size();
    history_.push_back(op);
    in_history_.push_back(true);

    auto work = op.kind == OpKind::kRead ? read(world, host, group, op) : write(host, group, op);
    const Result<Op> done = co_await world::with_deadline(
        world.scheduler(), world.mono_now() + kRegisterTimeout, std::move(work));
    const bool unknown = !done && done.error().code == Errc::kUnknown;
    ++(unknown ? report_.operations.unknown : report_.operations.definite);
    if (done) {
        history_[place] = *done;
        history_[place].returned = now().time_since_epoch().count();
        if (op.kind == OpKind::kRead) {
            ++reads_;
        } else {
            last_write_[group] = now();
        }
    } else if (!unknown || op.kind == OpKind::kRead) {
        in_history_[place] = false;
    }
}

Task<Result<Op>> RaftCluster::write(Host& host, GroupId group, Op op) {
    const RegisterCommand command{.kind = op.kind, .key = op.key, .from = op.from, .to = op.to};
    const raft::Position at = CO_TRY(co_await host.propose(group, raft::Body(encode(command))));
    if (op.kind == OpKind::kCompareAndSet) {
        const auto* const machine = static_cast<const RegisterMachine*>(host.machine(group));
        const auto swapped = machine == nullptr ? std::nullopt : machine->swapped(at.index);
        if (!swapped) {
            co_return fail(Errc::kUnknown, "the outcome of the compare-and-set is unknown");
        }
        op.swapped = *swapped;
    }
    co_return op;
}

Task<Result<Op>> RaftCluster::read(World& world, Host& host, GroupId group, Op op) {
    constexpr ReadKind kReadKinds[] = {ReadKind::kLease, ReadKind::kReadIndex, ReadKind::kQuorum};
    const ReadKind kind = kReadKinds[world.rng().below(3)];
    const std::uint64_t index = CO_TRY(co_await host.read(group, kind));
    const multiraft::GroupView* here = host.find(group);
    if (here == nullptr || here->loading || here->applied.at.index < index) {
        co_return fail(Errc::kRetry, "the replica is gone");
    }
    op.read = static_cast<const RegisterMachine&>(*host.machine(group)).get(op.key);
    co_return op;
}

void RaftCluster::check_history() {
    std::map<std::uint64_t, std::vector<Op>> by_key;
    for (std::size_t i = 0; i < history_.size(); ++i) {
        if (in_history_[i]) {
            by_key[history_[i].key].push_back(history_[i]);
            ++operations_checked_;
        }
    }
    for (const auto& [key, ops] : by_key) {
        const history::Verdict verdict = history::check_linearizable(ops, {.steps_max = 200'000});
        if (verdict.answer == history::Verdict::Answer::kViolated) {
            violated(fmt::format("group {}: not linearizable: {}", key % 16, verdict.why));
        }
        undecided_ += verdict.answer == history::Verdict::Answer::kUndecided ? 1 : 0;
    }
}

}  // namespace distkv::scenario
