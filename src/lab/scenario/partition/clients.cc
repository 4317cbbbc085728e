// The clients of a run of partitions. Each calls the coordinator of its own node.

#include "model/slot.h"
#include "scenario/partition/cluster.h"

namespace distkv::scenario {

using history::Op;
using history::OpKind;
using model::Reply;

namespace {

constexpr Duration kClientPause = 80ms;  // The longest pause between two operations of a client.
constexpr Duration kBeat = 80ms;         // Clients that send on this beat share log entries.
constexpr Duration kClientTimeout = 4s;
constexpr Duration kStarts = 500ms;

// Clients move to new registers this often, to keep the search for a linearization short.
constexpr std::int64_t kEpoch = 4'000'000'000;
constexpr std::uint64_t kKeysAtATime = 3;

std::string text(std::uint64_t number) {
    return std::to_string(number);
}

std::optional<std::uint64_t> number_in(const model::OpReply& reply) {
    const auto* bytes = std::get_if<model::MaybeBytes>(&reply.answer);
    if (bytes == nullptr || !*bytes) {
        return std::nullopt;
    }
    return std::stoull(**bytes);
}

std::optional<Reply> get_now(coordinator::Coordinator& coordinator, KeyspaceId keyspace,
                             ByteView key) {
    const auto value = coordinator.get_now({.keyspace = keyspace}, model::slot_of(key), key);
    if (!value) {
        return std::nullopt;
    }
    if (value->is_missing) {
        return Reply{.answers = {{.answer = model::MaybeBytes()}}};
    }
    return Reply{.answers = {{.answer = Bytes(value->bytes), .version = value->version}}};
}

// Executes the operations as the RESP front executes a pipeline.
Task<Result<Reply>> execute_in_pipeline(coordinator::Coordinator& coordinator,
                                        model::Context context, std::vector<model::Op> ops) {
    Reply reply;
    auto results = co_await coordinator.execute_each(std::move(context), ops);
    for (Result<model::Done>& each : results) {
        model::Done done = CO_TRY(std::move(each));
        reply.answers.push_back(std::move(done.reply));
        reply.at = done.at;
    }
    co_return reply;
}

}  // namespace

Task<void> PartitionCluster::client(Node& node, std::uint64_t number) {
    Client client{node, number};
    base::Rng& rng = node.world.rng();
    const MonoTime began = node.world.mono_now();
    for (;;) {
        const Duration pause(rng.between(0, std::chrono::nanoseconds(kClientPause).count()));
        const Duration to_beat = kBeat - node.world.mono_now().time_since_epoch() % kBeat;
        co_await node.world.sleep_for(rng.below(2) == 0 ? pause : to_beat);
        if (is_quiet()) {
            continue;
        }
        // A replica that has just started is the most likely to show a state that never existed.
        if (node.world.mono_now() < began + kStarts && !run_.only_lifetimes) {
            co_await glance(client);
            continue;
        }
        const std::uint64_t what = run_.only_lifetimes ? 9 : rng.below(14);
        if (what >= 12) {
            co_await look_back(client);
        } else if (what >= 10) {
            co_await glance(client);
        } else if (what < 5) {
            co_await use_register(client);
        } else if (what < 7) {
            co_await use_counter(client);
        } else if (what < 8) {
            co_await use_pair(client);
        } else {
            co_await use_lifetime(client);
        }
    }
}

void PartitionCluster::note(const Result<Reply>& outcome) {
    const bool unknown = !outcome && outcome.error().code == Errc::kUnknown;
    ++(unknown ? report_.operations.unknown : report_.operations.definite);
    if (outcome) {
        ++acknowledged_;
        after_healing_ += planet_->stage().now() > planet_->heals_at() ? 1 : 0;
    }
}

Task<void> PartitionCluster::use_register(Client& client) {
    base::Rng& rng = client.node.world.rng();
    const auto epoch = static_cast<std::uint64_t>(now() / kEpoch);
    Op op{.client = client.number, .key = epoch * kKeysAtATime + rng.below(kKeysAtATime)};
    model::Op asked{.key = "r" + text(op.key), .action = model::Get{}};
    const std::uint64_t what = rng.below(10);
    if (what < 4) {
        op.kind = OpKind::kWrite;
        op.to = next_value_++;
        asked.action = model::Set{.value = text(*op.to)};
    } else if (what < 6 && last_seen_.contains(op.key)) {
        op.kind = OpKind::kCompareAndSet;
        op.from = last_seen_[op.key];
        op.to = next_value_++;
        asked.action = model::Set{
            .value = text(*op.to), .when = model::Set::When::kEquals, .equals = text(*op.from)};
    }
    op.called = now();
    const std::size_t place = history_.begin(op);
    std::optional<Reply> at_once;
    if (op.kind == OpKind::kRead && rng.below(2) == 0) {
        at_once = get_now(*client.node.coordinator, keyspace_, asked.key);
    }
    Result<Reply> reply = at_once.value_or(Reply());
    if (!at_once) {
        reply = co_await ask(client, {asked});
    }
    if (!reply) {
        if (reply.error().code != Errc::kUnknown || op.kind == OpKind::kRead) {
            history_.never_happened(place);
        }
        co_return;
    }
    op.returned = now();
    const model::OpReply& answer = reply->answers.at(0);
    if (op.kind == OpKind::kRead) {
        op.read = number_in(answer);
        if (op.read) {
            last_seen_[op.key] = *op.read;
        }
    } else {
        op.swapped = !answer.did_nothing;
        if (op.swapped) {
            history_.stamps[op.key][*op.to] = reply->at;
            last_seen_[op.key] = *op.to;
        }
    }
    history_.finish(place, op);
}

Task<void> PartitionCluster::use_counter(Client& client) {
    const std::uint64_t key = client.node.world.rng().below(4);
    auto& all = history_.increments[key];
    const std::size_t place = all.size();
    all.push_back({.called = now(), .returned = {}, .sum = 0});
    const auto reply =
        co_await ask(client, {{.key = "c" + text(key), .action = model::Increment{1}}});
    if (!reply) {
        co_return;
    }
    const auto* const sum = std::get_if<std::int64_t>(&reply->answers.at(0).answer);
    if (sum == nullptr) {
        report_.violations.push_back("counter " + text(key) +
                                     ": an increment was answered with no number");
        co_return;
    }
    auto& its = history_.increments[key].at(place);
    its.returned = now();
    its.sum = *sum;
}

// Makes an eventual read, and records the value with the stamp that the replica reports.
Task<void> PartitionCluster::glance(Client& client) {
    World& world = client.node.world;
    const auto epoch = static_cast<std::uint64_t>(now() / kEpoch);
    const std::uint64_t key = epoch * kKeysAtATime + world.rng().below(kKeysAtATime);
    const model::Op get{.key = "r" + text(key), .action = model::Get{}};
    const auto replies = co_await client.node.coordinator->execute_each(
        {.keyspace = keyspace_,
         .level = model::Level::kEventual,
         .client = {},
         .budget = time::Budget::starting(world.mono_now(), kClientTimeout)},
        {&get, 1});
    if (const auto& seen = replies.front()) {
        history_.glances.push_back({.key = key, .read = number_in(seen->reply), .at = seen->at});
    }
}

// Reads a past moment, which may be older than the history that is kept. Some moments are read
// again, and must show the same value.
Task<void> PartitionCluster::look_back(Client& client) {
    World& world = client.node.world;
    base::Rng& rng = world.rng();
    const std::int64_t ago = rng.below(2) == 0 ? rng.between(0, std::min(now(), 2 * kEpoch)) : 0;
    std::uint64_t key =
        static_cast<std::uint64_t>((now() - ago) / kEpoch) * kKeysAtATime + rng.below(kKeysAtATime);
    Hlc at = Hlc::at(world.wall_now() - Duration(ago));
    if (!history_.glances.empty() && rng.below(2) == 0) {
        key = history_.glances.back().key;
        at = history_.glances.back().at;
    }
    at = at.end_of_micro();  // Reads of the past round the stamp like this.
    const auto reply = co_await client.node.coordinator->execute(
        {.context = {.keyspace = keyspace_,
                     .as_of = at,
                     .client = {},
                     .budget = time::Budget::starting(world.mono_now(), kClientTimeout)},
         .ops = {{.key = "r" + text(key), .action = model::Get{}}}});
    if (!reply) {
        co_return;  // Nothing is kept of that moment, or the group has no leader.
    }
    ++pasts_read_;
    const auto read = number_in(reply->answers.at(0));
    history_.glances.push_back({.key = key, .read = read, .at = at});
    history_.pasts_changed +=
        history_.pasts.try_emplace({key, at}, read).first->second == read ? 0 : 1;
}

// Sets or reads two keys of one slot in one request.
Task<void> PartitionCluster::use_pair(Client& client) {
    const std::string tag = "{p" + text(client.node.world.rng().below(2)) + "}";
    if (client.node.world.rng().below(2) == 0) {
        const model::Set set{.value = text(next_value_++)};
        static_cast<void>(co_await ask(
            client, {{.key = tag + "a", .action = set}, {.key = tag + "b", .action = set}}));
        co_return;
    }
    const auto reply = co_await ask(client, {{.key = tag + "a", .action = model::Get{}},
                                             {.key = tag + "b", .action = model::Get{}}});
    if (reply && reply->answers.at(0).answer != reply->answers.at(1).answer) {
        ++history_.pairs_torn;
    }
}

Task<void> PartitionCluster::use_lifetime(Client& client) {
    base::Rng& rng = client.node.world.rng();
    const auto key = static_cast<std::uint64_t>(now() / (kEpoch / 2)) * 2 + rng.below(2);
    const auto found = history_.lifetimes.find(key);
    if (found == history_.lifetimes.end()) {
        const std::int64_t ms = rng.between(200, 3000);
        history_.lifetimes[key] = {.called = now(), .returned = {}, .ms = ms};
        const auto reply = co_await ask(
            client,
            {{.key = "t" + text(key),
              .action = model::Set{.value = "v", .lifetime = {model::Lifetime::Kind::kFor, ms}}}});
        if (reply) {
            history_.lifetimes[key].returned = now();
        }
        co_return;
    }
    const std::int64_t called = now();
    const auto reply = co_await ask(client, {{.key = "t" + text(key), .action = model::Get{}}});
    if (reply) {
        const auto& value = std::get<model::MaybeBytes>(reply->answers.at(0).answer);
        history_.lifetime_reads[key].push_back(
            {.called = called, .returned = now(), .there = value.has_value()});
    }
}

GroupId PartitionCluster::group_of(ByteView key) const {
    const SlotId slot = model::slot_of(key);
    return *std::ranges::find_if(groups_, [&](GroupId group) {
        const model::SlotRange slots = directory_.find(group)->slots;
        return slots.from <= slot && slot < slots.until;
    });
}

// Checks that a partition's stamps never go back and that no two writes share one, whatever the
// leaders' clocks say. `before` was the newest stamp when the request began.
void PartitionCluster::check_stamp(GroupId group, Hlc before, bool writes, const Reply& reply) {
    const bool changed = writes && !reply.answers.at(0).did_nothing;
    if (reply.at < before || (changed && reply.at == before)) {
        report_.violations.push_back(
            fmt::format("group {}: {} was stamped after {}", group, reply.at, before));
    }
    newest_[group] = std::max(newest_[group], reply.at);
}

Task<Result<Reply>> PartitionCluster::ask(Client& client, std::vector<model::Op> ops) {
    World& world = client.node.world;
    coordinator::Coordinator& coordinator = *client.node.coordinator;
    const bool reads = !model::writes(ops.at(0).action);
    const GroupId group = group_of(ops.at(0).key);
    const Hlc newest = newest_[group];
    const std::uint64_t before = coordinator.counts().retries;
    const model::Context context{
        .keyspace = keyspace_,
        .client = {},
        .budget = time::Budget::starting(world.mono_now(), kClientTimeout)};
    Task<Result<Reply>> asking =
        world.rng().below(2) == 0
            ? execute_in_pipeline(coordinator, context, std::move(ops))
            : coordinator.execute({.context = context, .ops = std::move(ops)});
    auto outcome = co_await std::move(asking);
    retried_ += coordinator.counts().retries - before;
    note(outcome);
    if (outcome) {
        check_stamp(group, newest, !reads, *outcome);
    }
    co_return outcome;
}

}  // namespace distkv::scenario
