// In each round a client writes keys with a new prefix, begins a DELMATCH of that prefix, writes
// again, and then asks for the pages. Any server may get any call, and a page that fails is
// repeated. The keys are read after the last page, and once more at the end.
//
//  - A finished deletion has removed each key that matches and was acknowledged before it began.
//  - A key that was written after the beginning stays whole, and so does one that does not match.
//
// A run with an active keyspace uses that one. A deletion there takes only what its region had at
// the beginning. So a round stays with one server and one session, and the first check holds only
// if no other region has served in its place.
#include "workloads/support/merged_keyspace.h"
#include "workloads/support/replayed.h"

namespace distkv::workloads {

namespace {

constexpr int kDeletionTriesMax = 20;  // For one call. A session that has heard LOST never ends.

class Deletions final : public Application {
public:
    using Application::Application;

    void start_on_client(world::Scope& tasks, World& world) override {
        tasks.spawn("deleter", delete_and_read(world));
    }

private:
    // Each write makes a key one longer. A name that ends in an even digit is a set.
    using Lengths = std::map<std::string, std::int64_t>;
    static bool is_set(const std::string& key) { return key.back() % 2 == 0; }

    struct Visit {
        World& world;
        RespClient client{world};
        std::string token = {};
        std::uint64_t server = world.rng().next();
    };

    // Returns the branches of the active keyspace on that server that serve, with their versions.
    [[nodiscard]] std::map<GroupId, std::uint64_t> branches_at(const Visit& visit) const {
        std::map<GroupId, std::uint64_t> serving;
        for (const auto& [address, running] : bed_.reactors) {
            const directory::State& state = running->directory.state();
            for (const auto& [group, machine] : running->store.machines()) {
                const directory::Branch* const branch = state.find(group);
                const partition::Record& record = machine->now();
                if (address.node.value == 1 + visit.server % bed_.layout.servers &&
                    branch != nullptr && state.find(branch->keyspace)->name == kMergedKeyspace &&
                    !state.is_paused(*branch) && record.peering.is_whole(record.state)) {
                    serving[group] = state.policy_version_of(*branch);
                }
            }
        }
        return serving;
    }

    // Returns no replies unless the session has them all.
    Task<Replies> send(Visit& visit, std::vector<Words> requests) {
        if (!visit.client.is_connected() || visit.world.rng().below(3) == 0) {
            std::vector<Words> greeting{run_.active ? Words{"SELECT", kMergedKeyspace}
                                                    : Words{"CONSISTENCY", "strong"}};
            if (run_.active && !visit.token.empty()) {
                greeting.push_back({"SESSION", visit.token});
            }
            visit.server = run_.active ? visit.server : visit.world.rng().next();
            if (!co_await connect(visit.client, visit.server, std::move(greeting))) {
                co_return Replies();
            }
        }
        requests.push_back({"SESSION"});
        Replies replies = co_await ask(visit.client, std::move(requests));
        if (!replies.back()) {
            co_return Replies();
        }
        visit.token = replies.back()->text;
        replies.pop_back();
        co_return replies;
    }

    // A key leaves the model if a write of it is not acknowledged. A transaction may be
    // acknowledged while its keys are still locked.
    Task<void> write(Visit& visit, Words keys, Lengths& lengths) {
        std::vector<Words> requests;
        for (const std::string& key : keys) {
            const auto length = lengths.contains(key) ? lengths[key] + 1 : 0;
            requests.push_back({is_set(key) ? "SADD" : "APPEND", key, std::to_string(length)});
        }
        const bool is_atomic = !run_.active && visit.world.rng().below(2) == 0;
        requests = is_atomic ? in_multi(std::move(requests)) : requests;
        const Replies replies = co_await send(visit, std::move(requests));
        for (std::size_t i = 0; i < keys.size(); ++i) {
            if (replies.empty() || !(is_atomic ? replies.back() : replies[i])) {
                lengths.erase(keys[i]);
            } else if (lengths.contains(keys[i])) {
                ++lengths[keys[i]];
            }
        }
    }

    // Returns the next cursor.
    Task<std::optional<std::string>> turn_page(Visit& visit, std::string pattern,
                                               std::string cursor) {
        for (int i = 0; i < kDeletionTriesMax && !has_ended(); ++i) {
            const std::string size = std::to_string(visit.world.rng().between(20, 400));
            const std::vector<Words> call{{"DELMATCH", pattern, cursor, "DELETE", "COUNT", size}};
            const Replies replies = co_await send(visit, call);
            if (!replies.empty() && replies[0]) {
                co_return member_of(*replies[0], "cursor").text;
            }
            count("calls of DELMATCH repeated");
            visit.client.hang_up();
            co_await pause(visit.world, 500ms);
        }
        co_return std::nullopt;
    }

    Task<void> play_round(World& world) {
        const std::string stem = fmt::format("gone{}", ++rounds_);
        const auto named = [&stem](std::string_view ends) {
            Words keys = split(ends);
            std::ranges::for_each(keys, [&stem](std::string& key) { key = stem + key; });
            return keys;
        };
        const Words doomed = named(":1 :2 :3 :4");
        Lengths lengths;
        for (const std::string& key : named(":1 :2 :3 :4 :5 :6 :7 :8 -1 -2")) {
            lengths[key] = 0;
        }
        Visit visit{world};
        const auto branches = branches_at(visit);
        co_await write(visit, named("-1 -2 :5 :6 :1 :2 :3 :4"), lengths);
        std::optional<std::string> cursor = co_await turn_page(visit, stem + ":*", "0");
        if (cursor) {
            co_await write(visit, named(":5 :6 :7 :8"), lengths);
        }
        while (cursor && *cursor != "0") {
            cursor = co_await turn_page(visit, stem + ":*", *cursor);
        }
        const bool is_one_region = !run_.active || (branches.size() == kMergedPartitions &&
                                                    branches == branches_at(visit));
        for (const std::string& key : doomed) {
            if (lengths.erase(key) > 0 && cursor && is_one_region) {
                lengths[key] = 0;
                count("keys deleted by a pattern");
            }
        }
        finished_ += cursor ? 1 : 0;
        all_.insert(lengths.begin(), lengths.end());
        co_await compare(visit, std::move(lengths));
    }

    // Returns whether all reads were answered.
    Task<bool> compare(Visit& visit, Lengths lengths) {
        std::vector<Words> reads;
        for (const auto& [key, length] : lengths) {
            reads.push_back({is_set(key) ? "SCARD" : "STRLEN", key});
        }
        const Replies found = co_await send(visit, reads);
        std::size_t answered = 0;
        for (; answered < found.size() && found[answered]; ++answered) {
            const std::string& key = reads[answered][1];
            if (found[answered]->integer != lengths[key]) {
                violate(fmt::format("a deletion has {} {}: its length is {}, not {}",
                                    lengths[key] == 0 ? "left" : "not spared", key,
                                    found[answered]->integer, lengths[key]));
            }
        }
        co_return answered == reads.size();
    }

    Task<void> delete_and_read(World& world) {
        for (co_await pause(world, 6s); !has_ended(); co_await pause(world, 6s)) {
            co_await play_round(world);
        }
        for (co_await until_settled(world); !is_compared_; co_await pause(world, 300ms)) {
            Visit visit{world};
            if (co_await compare(visit, all_)) {
                is_compared_ = true;
            }
        }
    }

    void check_at_end(bool all_healed) override {
        count("deletions finished", finished_);
        // The writes to an active keyspace end too soon after the healing.
        if (all_healed && !run_.active && finished_ == 0) {
            violate("no deletion has come to its end");
        }
    }

    [[nodiscard]] bool has_ended() const {
        return run_.active ? bed_.now() > merges_end_at(run_) : bed_.is_quiet();
    }
    [[nodiscard]] bool is_excused() const override {
        return !run_.active && bed_.has_lost_writes();
    }

    std::uint64_t rounds_ = 0;
    std::uint64_t finished_ = 0;
    Lengths all_;
    bool is_compared_ = false;
};

}  // namespace

std::unique_ptr<Workload> make_deletions(Testbed& bed) {
    return std::make_unique<Deletions>(bed);
}

}  // namespace distkv::workloads
