// Deadlines meet concurrent writes in an active keyspace. Three applications are judged at the end:
//
//     rate limiters   every counter has expired
//     sessions        a set that was renewed in time has all members that the renewal saw
//     jobs            a list that was made anew has not died by the deadline of the old one
#include <set>

#include "workloads/support/merged_keyspace.h"

namespace distkv::workloads {

using world::Task;
using world::World;
using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t kLimiters = 2;
constexpr std::uint64_t kRecentKeys = 4;  // Clients use these few, so that their writes meet.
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
            if (co_await enter(client, world.rng().next())) {
                co_await (tags_.empty() || bed_.now() > next_keys_at_ ? create(client)
                                                                      : write(client, world.rng()));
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
                promised_[{"SISMEMBER", session, member.text}] = 1;
            }
        } else if (reply && choice == 1) {
            promised_[{"EXISTS", jobs}] = 1;
        } else if (choice == 3) {
            promised_[{"EXISTS", choices[choice][0].back()}] = 0;
        }
    }

    Task<void> judge(World& world) {
        co_await world.sleep_for(bed_.time_until(run_.length - 5s));
        RespClient client(world);
        if (promised_.empty() || !co_await enter(client, world.rng().next())) {
            co_return;
        }
        std::vector<Words> reads;
        for (const auto& [read, answer] : promised_) {
            reads.push_back(read);
        }
        const Replies replies = co_await ask(client, reads);
        for (std::size_t i = 0; i < reads.size() && replies[i]; ++i) {
            count("promises about deadlines judged");
            if (const std::int64_t wanted = promised_.at(reads[i]); replies[i]->integer != wanted) {
                broken_.insert(reads[i][1] + (wanted == 0 ? " has lost its deadline"
                                                          : " has lost data to an expiry"));
            }
        }
    }

    void check_at_end(bool /*all_healed*/) override {
        if (must_converge(bed_) && !broken_.empty()) {
            violate(*broken_.begin());
        }
    }

    std::uint64_t numbers_ = 0;
    std::vector<std::string> tags_;
    time::Duration next_keys_at_{};
    std::map<Words, std::int64_t> promised_;  // What each read must answer at the end.
    std::set<std::string> broken_;
};

}  // namespace

std::unique_ptr<Workload> make_deadlines(Testbed& bed) {
    return std::make_unique<Deadlines>(bed);
}

}  // namespace distkv::workloads
