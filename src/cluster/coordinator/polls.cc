#include "coordinator/polls.h"

#include "base/fields.h"

namespace distkv::coordinator {

namespace {

constexpr Duration kPollEvery = std::chrono::milliseconds(50);

constexpr auto kPollFields = [](auto& f, auto& groups) {
    f.version(1);
    f.list(groups, base::kUnbounded, "group");
};

constexpr auto kVoucherFields = [](auto& f, auto& vouchers) {
    f.version(1);
    f.table(vouchers, base::kUnbounded, "voucher", [](auto& f, auto& one) {
        f(one.epoch, one.index);
        f.number(one.fresh.age, INT64_MAX, "age");
        f.number(one.fresh.safe_age, INT64_MAX, "age of the safe time");
        f(one.fresh.closed, one.fresh.acknowledged, one.fresh.safe);
    });
};

}  // namespace

Bytes encode_poll(const std::vector<GroupId>& groups) {
    return base::to_bytes(groups, kPollFields);
}

Result<std::vector<GroupId>> decode_poll(ByteView bytes) {
    return base::from_bytes<std::vector<GroupId>>(bytes, "a poll", kPollFields);
}

Bytes encode_vouchers(const Vouchers& vouchers) {
    return base::to_bytes(vouchers, kVoucherFields);
}

Result<Vouchers> decode_vouchers(ByteView bytes) {
    return base::from_bytes<Vouchers>(bytes, "the answer to a poll", kVoucherFields);
}

Polls::Polls(World& world, peer::Calls& calls, partition::Recency& recency, LeaderOf leader_of)
    : world_(world), calls_(calls), recency_(recency), leader_of_(std::move(leader_of)) {
    calls_.serve(peer::Service::kPolls,
                 [this](peer::Call&, Bytes poll) { return serve(std::move(poll)); });
    recency_.set_poller([this] { tasks_.spawn("polls", run()); });
}

Task<void> Polls::run() {
    for (auto wanted = recency_.wanted(); !wanted.empty(); wanted = recency_.wanted()) {
        std::map<world::Address, std::vector<GroupId>> by_leader;
        for (const GroupId group : wanted) {
            by_leader[leader_of_(group)].push_back(group);
        }
        for (auto& [leader, groups] : by_leader) {
            if (leader.node != NodeId{} && leader.node != world_.node()) {
                tasks_.spawn("poll", ask(leader, std::move(groups)));
            }
        }
        co_await world_.sleep_for(kPollEvery);
    }
}

// The age counts from the question, because the answer may have been under way for any time.
Task<void> Polls::ask(world::Address leader, std::vector<GroupId> groups) {
    ++sent_;
    const MonoTime asked_at = world_.mono_now();
    Duration timeout{};
    for (const GroupId group : groups) {
        timeout = std::max(timeout, recency_.lifetime(group));
    }
    const auto answer =
        co_await calls_.ask(leader, peer::Service::kPolls, encode_poll(groups), timeout);
    if (answer) {
        for (const auto& [group, voucher] : decode_vouchers(*answer).value_or(Vouchers())) {
            recency_.take(group, voucher, asked_at);
        }
    }
}

Task<Result<Bytes>> Polls::serve(Bytes poll) {
    const std::vector<GroupId> groups = CO_TRY(decode_poll(poll));
    Vouchers vouchers;
    for (const GroupId group : groups) {
        if (const auto voucher = recency_.vouch(group)) {
            vouchers[group] = *voucher;
        }
    }
    co_return encode_vouchers(vouchers);
}

}  // namespace distkv::coordinator
