// Deadlines meet concurrent writes in an active keyspace. Three applications are judged at the end:
//
//     rate limiters   every counter has expired
//     sessions        a set that was renewed in time has all members that the renewal saw
//     jobs            a list that was made anew has not died by the deadline of the old one

#include "workloads/support/merged_keyspace.h"

namespace distkv::workloads {

namespace {

constexpr std::uint64_t kLimiters = 2;
constexpr std::uint64_t kRecentKeys = 4;  // Clients use these few, so that their writes meet.
constexpr std::int64_t kPttlOfMissing = -2;
constexpr Duration kWindowWithSkew = 3s;
constexpr const char* kCountInWindow =
    "if redis.call('incr', KEYS[1]) == 1 then redis.call('pexpire', KEYS[1], 1500) end";
constexpr const char* kExpireOldJobs =
    "if table.concat(redis.call('lrange', KEYS[1], 0, -1)) == 'old' then "
    "redis.call('pexpire', KEYS[1], 1500) end";

class Deadlines final : public MergingApplication {
public:
    using MergingApplication::MergingApplication;

    void start_on_client(world::Scope& tasks, World& world) override {
        tasks.spawn("deadlines", use(world));
        tasks.spawn("judge_deadlines", judge(world));
    }

private:
    Task<void> use(World& world) {
        RespClient client(world);
        for (; !has_ended(); co_await pause(world, 300ms)) {
            if (co_await enter(client, world.rng().next()) && !is_a_wall_ahead()) {
                auto step = tags_.empty() || bed_.now() > next_keys_at_
                                ? create(client)
                                : write(client, world.rng());
                co_await std::move(step);
            }
        }
    }

    // Other clients learn of the keys afterwards, so this deadline never replaces a renewal.
    Task<void> create(RespClient& client) {
        next_keys_at_ = bed_.now() + 3s;
        const std::string tag = fmt::format("{{{}}}", ++numbers_);
        const std::vector<Words> requests = in_multi({{"SADD", tag + "session", "first"},
                                                      {"EXPIRE", tag + "session", "6"},
                                                      {"RPUSH", tag + "jobs", "old"}});
        if ((co_await ask(client, requests)).back()) {
            tags_.push_back(tag);
        }
    }

    Task<void> write(RespClient& client, base::Rng& rng) {
        const std::string tag =
            tags_[tags_.size() - 1 - rng.below(std::min<std::uint64_t>(tags_.size(), kRecentKeys))];
        const std::string session = tag + "session";
        const std::string jobs = tag + "jobs";
        const std::vector<Words> choices[] = {
            in_multi({{"EXPIRE", session, "90000"}, {"SMEMBERS", session}}),
            in_multi({{"DEL", jobs}, {"RPUSH", jobs, "new"}}),
            {{"EVAL", kExpireOldJobs, "1", jobs}},
            {{"EVAL", kCountInWindow, "1", fmt::format("limiter{}", rng.below(kLimiters))}},
            {{"SADD", session, std::to_string(++numbers_)}}};
        const std::size_t choice = std::min(rng.below(7), std::size(choices) - 1);
        const auto reply = (co_await ask(client, choices[choice])).back();
        if (reply && choice == 0) {
            for (const wire::RespValue& member : reply->items.at(1).items) {
                promised_.insert({"SISMEMBER", session, member.text});
            }
        } else if (reply && choice == 1) {
            promised_.insert({"EXISTS", jobs});
        } else if (choice == 3) {
            promised_.insert({"PTTL", choices[choice][0].back()});
        }
    }

    Task<void> judge(World& world) {
        co_await world.sleep_for(bed_.time_until(run_.length - 5s));
        RespClient client(world);
        std::uint64_t server = world.rng().below(bed_.layout.servers);
        server += server + 1 == bed_.layout.leaver.value ? 1 : 0;
        if (promised_.empty() || !co_await enter(client, server)) {
            co_return;
        }
        const std::vector<Words> reads(promised_.begin(), promised_.end());
        const Replies replies = co_await ask(client, reads);
        for (std::size_t i = 0; i < reads.size() && replies[i]; ++i) {
            count("promises about deadlines judged");
            promised_.erase(reads[i]);
            const std::int64_t answer = replies[i]->integer;
            if (reads[i][0] != "PTTL" && answer != 1) {
                violate(reads[i][1] + " has lost data to an expiry");
            } else if (reads[i][0] == "PTTL" && answer != kPttlOfMissing &&
                       (answer < 0 || bed_.now() + answer * 1ms > latest_deadline())) {
                violate(reads[i][1] + " has lost its deadline");
            }
        }
    }

    // A node that lags counts new lifetimes from its wall clock, which may be ahead (decision 64).
    [[nodiscard]] Duration latest_deadline() const {
        return bed_.facts.lagged_until + bed_.facts.lag_max + kWindowWithSkew;
    }

    void check_at_end(bool /*all_healed*/) override {
        if (!promised_.empty()) {
            violate(promised_.begin()->at(1) + " cannot be read after the healing");
        }
    }

    std::uint64_t numbers_ = 0;
    std::vector<std::string> tags_;
    Duration next_keys_at_{};
    std::set<Words> promised_;  // The reads that are to be judged at the end.
};

}  // namespace

std::unique_ptr<Workload> make_deadlines(Testbed& bed) {
    return std::make_unique<Deadlines>(bed);
}

}  // namespace distkv::workloads
