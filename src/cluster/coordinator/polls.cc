#include "coordinator/polls.h"

namespace distkv::coordinator {

namespace {

constexpr Duration kPollEvery = std::chrono::milliseconds(50);

constexpr auto kPollFields = [](auto& f, auto& groups) {
    f.version(1);
    f.list(groups, base::kUnbounded, "group");
};

constexpr auto kReportFields = [](auto& f, auto& reports) {
    f.version(1);
    f.table(reports, base::kUnbounded, "report", [](auto& f, auto& one) {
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

Bytes encode_freshness_reports(const FreshnessReports& reports) {
    return base::to_bytes(reports, kReportFields);
}

Result<FreshnessReports> decode_freshness_reports(ByteView bytes) {
    return base::from_bytes<FreshnessReports>(bytes, "the answer to a poll", kReportFields);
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
        for (const auto& [group, report] :
             decode_freshness_reports(*answer).value_or(FreshnessReports())) {
            recency_.take(group, report, asked_at);
        }
    }
}

Task<Result<Bytes>> Polls::serve(Bytes poll) {
    const std::vector<GroupId> groups = CO_TRY(decode_poll(poll));
    FreshnessReports reports;
    for (const GroupId group : groups) {
        if (const auto report = recency_.report(group)) {
            reports[group] = *report;
        }
    }
    co_return encode_freshness_reports(reports);
}

}  // namespace distkv::coordinator
