// Clients write the same keys of an active keyspace in all regions, while regions are cut off.
//
//     converged   after the healing, all servers show the same keys
//     explained   an acknowledged value shows, was seen and removed, or is in a conflict log; what
//                 was removed or refused does not show; counters add up
//
// A third of the runs keep siblings, so no value of a string may lose. Another third change the
// mode (faults/modes.cc). In half of the rest an operator drains one region after the other, drops
// it, and adds it again.
//
// The servers compare their regions all the time. They must find no difference, except in a
// partition that a corrupted replica has led (faults/replacement.cc), and none at the end.

#include "access/users.h"
#include "admin/keyspaces/new_keyspace.h"
#include "workloads/support/merged_keyspace.h"

namespace distkv::workloads {

using wire::RespValue;

namespace {

constexpr std::uint64_t kMergedKeys = 6;  // Of each kind.

// K is a key, E one of a few elements, V a new value. Only their convergence is checked.
constexpr std::string_view kAnyWrites[] = {"SET K V",
                                           "SET K 7 PX 1500",
                                           "SET K V KEEPTTL",
                                           "APPEND K V",
                                           "INCR K",
                                           "INCRBYFLOAT K 0.1",
                                           "DEL K",
                                           "DEL K",
                                           "DEL K",
                                           "PEXPIRE K 900",
                                           "EXPIRE K 90000",
                                           "PERSIST K",
                                           "HSET K E 5",
                                           "HINCRBY K E 2",
                                           "HINCRBYFLOAT K E 0.5",
                                           "HDEL K E",
                                           "SADD K E E",
                                           "SREM K E",
                                           "SPOP K",
                                           "ZADD K 3 E",
                                           "ZINCRBY K 1.5 E",
                                           "ZPOPMIN K",
                                           "LPUSH K V",
                                           "RPUSH K V V",
                                           "LPOP K",
                                           "LSET K 0 V",
                                           "PFADD K V",
                                           "RENAME K K",
                                           "COPY K K REPLACE",
                                           "XADD K MAXLEN 5 * f V",
                                           "RWSET ADD K E",
                                           "RWSET REM K E",
                                           "FLAG ENABLE K"};

// Each region lists all keys in the same order, with all that a client can see of them.
constexpr std::string_view kAnyReads[] = {
    "TYPE K",        "PEXPIRETIME K", "GET K",
    "PFCOUNT K",     "HLEN K",        "HGETALL K",
    "SCARD K",       "SMEMBERS K",    "ZRANGE K 0 -1 WITHSCORES",
    "LRANGE K 0 -1", "XRANGE K - +",  "RWSET MEMBERS K",
    "SIBLINGS GET K"};

class Merges final : public MergingApplication {
public:
    explicit Merges(Testbed& bed) : MergingApplication(bed) {
        base::Rng rng = bed.rng.fork("merges");
        bed.on.stop.emplace_back([this](const node::Running& running) { count_rounds(running); });
        bed.on.replica.emplace_back(std::bind_front(&Merges::judge_alarm, this));
        const Duration heals = bed.planet.heals_at().time_since_epoch();
        for (Duration at = 20s; at + 5s < std::min(heals, bed.quiet_from() - 10s);) {
            const Duration length =
                std::min(1s + up_to(rng, 25s), std::min(heals, bed.quiet_from() - 10s) - at);
            std::set<NodeId> victims;
            const std::string_view region = run_.regions[rng.below(run_.regions.size())];
            for (const auto& [node, its] : bed.layout.regions) {
                if (its == region) {
                    victims.insert(node);
                }
            }
            const std::uint64_t way = rng.below(4);
            bed.after(at, [=, &bed] { bed.cut_off(victims, length, {way == 0, way == 1}); });
            at += length + up_to(rng, 8s);
        }
    }

    // With short logs, a region that was cut off needs a difference.
    void configure(NodeId /*node*/, node::AssemblyOptions& options) override {
        options.compare_regions_every = 5s;
        options.keeps_users = true;
        if (options.enrolment.founds) {
            const Words rules{fmt::format("keyspace={}", kMergedKeyspace), "level=session"};
            options.enrolment.founds->settings.push_back(
                {std::string(access::kUserSetting) + kMergedUser,
                 access::to_setting(access::with_rules(access::open_user(), rules, "").value())});
        }
        if (run_.seed % 2 == 0) {
            options.host.flush_bytes = 16 << 10;
            options.host.laggard_bytes_max = 2 << 10;
        }
    }
    void start_on_server(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("create", create(running));
    }
    void start_on_reactor(world::Scope& tasks, node::Running& running) override {
        if (run_.seed % 4 < 2 && !changes_modes(run_)) {
            tasks.spawn("operator", operate(running));
        }
    }
    void start_on_client(world::Scope& tasks, World& world) override {
        for (std::uint64_t i = 0; i < 3; ++i) {
            tasks.spawn("merger", write(world));
        }
        tasks.spawn("reader", read_all(world));
    }

private:
    // What clients know of a string, a set or a counter.
    struct Known {
        std::map<std::string, Outcome> added;
        std::set<std::string> removed;
        std::multiset<std::string> named;  // By contexts of writes that have no answer.
        std::uint64_t unanswered = 0;      // Removals that may have taken something.
    };

    // It begins with the regions that have joined, and spreads to the others.
    Task<void> create(node::Running& running) {
        for (; !running.directory.state().keyspace_named(kMergedKeyspace) &&
               bed_.now() < run_.length / 2;
             co_await running.world.sleep_for(1s)) {
            auto command = admin::planned({.name = kMergedKeyspace,
                                           .partitions = kMergedPartitions,
                                           .replication = bed_.layout.replicas},
                                          running.clock, running.directory.state(), running.probes);
            if (command && running.directory.leads_in_term() != 0) {
                command->policy.set_mode(directory::Active{});
                command->policy.merge = keeps_siblings_ ? "siblings" : "";
                command->policy.has_regional_idempotency = run_.is_mixed;
                command->policy.database = kMergedDatabase;
                static_cast<void>(co_await submit(running, *std::move(command), 2s));
            }
        }
    }

    Task<void> operate(node::Running& running) {
        for (;; co_await running.world.sleep_for(200ms)) {
            for (const GroupId group : running.host.groups()) {
                if (running.partitions.merger.is_drained(group)) {
                    drained_.insert(group);
                }
            }
            if (running.directory.leads_in_term() != 0) {
                if (auto step = next_step(running.directory.state(), running.world.rng())) {
                    const bool changed = co_await submit(running, *std::move(step), 2s);
                    count("active regions paused, dropped or added", changed ? 1 : 0);
                }
            }
        }
    }

    // Nothing is begun after the healing, but all that was begun must end.
    std::optional<directory::Command> next_step(const directory::State& state, base::Rng& rng) {
        const auto id = state.keyspace_named(kMergedKeyspace);
        if (!id || bed_.now() < next_step_at_) {
            return std::nullopt;
        }
        const directory::Keyspace& keyspace = *state.find(*id);
        directory::SetRegions set{*id, keyspace.policy_version, keyspace.regions};
        if (!keyspace.paused.empty()) {
            if (!std::ranges::all_of(state.branches_in(*id, keyspace.paused[0]),
                                     [this](auto group) { return drained_.contains(group); })) {
                return std::nullopt;
            }
            std::erase(set.regions, keyspace.paused[0]);
            // A pause that seemed lost may have come late. The first region must not be paused.
            const auto is_paused = [&keyspace](directory::RegionId region) {
                return std::ranges::count(keyspace.paused, region) > 0;
            };
            std::ranges::rotate(set.regions, std::ranges::find_if_not(set.regions, is_paused));
            next_step_at_ = bed_.now() + up_to(rng, 6s);
            return set;
        }
        for (const auto& [region, its] : state.cluster().regions) {
            if (!keyspace.spreads && std::ranges::count(set.regions, region) == 0) {
                set.regions.push_back(region);
                next_step_at_ = bed_.now() + up_to(rng, 10s);
                return set;
            }
        }
        if (set.regions.size() < run_.regions.size() ||
            bed_.planet.stage().now() > bed_.planet.heals_at()) {
            return std::nullopt;
        }
        return directory::PauseRegion{*id, set.regions[rng.below(set.regions.size())], true};
    }

    void count_rounds(const node::Running& running) {
        count("regions found equal", running.replicator.anti_entropy().counts().equal);
    }

    // Only leaders give checksums and copies, so a corrupted follower explains no difference.
    void judge_alarm(node::Running& running, GroupId group, const partition::Record& record) {
        const std::pair partition(record.state.keyspace, record.state.slots.from);
        if (bed_.facts.corrupted_groups.contains(group) &&
            running.world.node() == bed_.facts.corrupted && running.host.find(group) != nullptr &&
            running.host.find(group)->is_leader()) {
            may_differ_.insert(partition);
        }
        if (running.replicator.anti_entropy().has_alarm(group) && record.state.is_decided() &&
            !may_differ_.contains(partition)) {
            violate(fmt::format("regions differ in a comparison by group {}", group));
        }
    }

    std::string fresh() { return fmt::format("v{}", ++values_); }

    Words any_write(base::Rng& rng) {
        const std::string_view drawn = kAnyWrites[rng.below(std::size(kAnyWrites))];
        const bool is_brief = drawn.contains(" PX ") || drawn.starts_with("PEXPIRE");
        Words words = split(is_brief && is_a_wall_ahead() ? "DEL K" : drawn);
        for (std::string& word : words) {
            word = word == "K"   ? fmt::format("{{a}}{}", rng.below(kMergedKeys))
                   : word == "E" ? std::to_string(rng.below(3))
                   : word == "V" ? fresh()
                                 : word;
        }
        return words;
    }

    // The last reply names what the requests have removed, if they remove.
    Task<Outcome> change(RespClient& client, std::string key, std::vector<Words> requests,
                         Words adds, bool removes) {
        Known& known = known_[key];
        for (const std::string& value : adds) {
            known.added[value] = Outcome::kUnknown;
        }
        known.unanswered += removes ? 1 : 0;
        const auto reply = (co_await ask(client, std::move(requests))).back();
        // A node that hears too few others may believe a wrong clock (docs/limits.md).
        const bool blames_clock = !reply && reply.error().detail.contains("the clock of node");
        const Outcome outcome = blames_clock ? Outcome::kRefused : outcome_of(reply);
        if (!reply && outcome == Outcome::kAnswered) {
            violate(key + ": " + reply.error().detail);
        }
        for (const std::string& value : adds) {
            known.added[value] = outcome;
        }
        known.unanswered -= removes && outcome != Outcome::kUnknown ? 1 : 0;
        if (removes && reply) {
            add_values(*reply, known.removed);
        }
        co_return outcome;
    }

    static void add_values(const RespValue& reply, std::set<std::string>& into) {
        if (reply.text.starts_with('v')) {
            into.insert(reply.text);
        }
        for (const RespValue& item : reply.items) {
            add_values(item, into);
        }
    }

    // The context replaces just the values that were read, also in another region.
    Task<void> replace_siblings(RespClient& client, std::string key, base::Rng& rng) {
        std::vector<Words> requests{{"SIBLINGS", "GET", key}};
        const auto read = (co_await ask(client, requests)).back();
        if (!read) {
            co_return;
        }
        if (rng.below(2) == 0 && !co_await enter(client, rng.next())) {
            co_return;
        }
        std::set<std::string> values;
        add_values(read->items.at(1), values);
        count("reads of several siblings", values.size() > 1 ? 1 : 0);
        Known& known = known_[key];
        known.named.insert(values.begin(), values.end());
        const Words adds{fresh()};
        requests = {{"SIBLINGS", "SET", key, adds[0], read->items.at(3).text}};
        const Outcome outcome = co_await change(client, key, requests, adds, false);
        for (const std::string& value : values) {
            if (outcome == Outcome::kAnswered) {
                known.removed.insert(value);
            } else if (outcome == Outcome::kRefused) {
                known.named.erase(known.named.find(value));
            }
        }
    }

    Task<void> write_once(RespClient& client, base::Rng& rng) {
        const std::uint64_t kind = rng.below(20);
        const std::string key = fmt::format("{}{}",
                                            kind < 4   ? "string"
                                            : kind < 9 ? "set"
                                                       : "count",
                                            rng.below(kMergedKeys));
        if (kind < 4 && keeps_siblings_) {
            co_return co_await replace_siblings(client, key, rng);
        }
        Words adds{fresh()};
        std::vector<Words> requests{{"INCR", key}};
        if (kind < 3) {
            requests = {{"SET", key, adds[0], "GET"}};
        } else if (kind < 6) {
            adds.clear();
            requests = kind == 5 ? in_multi({{"SMEMBERS", key}, {"DEL", key}})
                                 : std::vector<Words>{{kind == 3 ? "GETDEL" : "SPOP", key}};
        } else if (kind < 9) {  // A large set takes several steps to sweep.
            std::generate_n(std::back_inserter(adds), rng.below(40) == 0 ? 400 : 0,
                            [this] { return fresh(); });
            requests = {{"SADD", key}};
            std::ranges::copy(adds, std::back_inserter(requests[0]));
        } else if (kind > 10) {
            requests = {any_write(rng), any_write(rng)};
            const auto sent = kind > 15 ? in_multi(requests) : requests;
            static_cast<void>(co_await ask(client, sent));
            co_return;
        }
        static_cast<void>(
            co_await change(client, key, std::move(requests), std::move(adds), kind < 6));
    }

    Task<void> write(World& world) {
        RespClient client(world);
        for (; !has_ended(); co_await pause(world, 600ms)) {
            if (!client.is_connected() || world.rng().below(20) == 0) {
                static_cast<void>(co_await enter(client, world.rng().next()));
            } else {
                co_await write_once(client, world.rng());
            }
        }
    }

    // A hash from a primary keyspace keeps the order in which each region has got its fields.
    static std::string text_of(const Words& read, const RespValue& reply) {
        std::map<std::string, std::string> fields;
        for (std::size_t i = 1; read[0] == "HGETALL" && i < reply.items.size(); i += 2) {
            fields[reply.items[i - 1].text] = reply.items[i].text;
        }
        std::string text = fields.empty() ? to_string(reply) : "";
        for (const auto& [field, value] : fields) {
            text += fmt::format("{}={} ", field, value);
        }
        return text;
    }

    Task<void> read_server(World& world, std::uint64_t server) {
        RespClient client(world);
        if (!co_await enter(client, server)) {
            co_return;
        }
        std::vector<Words> reads{{"CONFLICTS", "LIST"}};
        for (std::uint64_t i = 0; i < kMergedKeys; ++i) {
            for (const char* const read : {keeps_siblings_ ? "SIBLINGS GET string" : "GET string",
                                           "SMEMBERS set", "GET count"}) {
                reads.push_back(split(read + std::to_string(i)));
            }
            for (const std::string_view read : kAnyReads) {
                Words& words = reads.emplace_back(split(read));
                std::ranges::replace(words, "K", fmt::format("{{a}}{}", i));
            }
        }
        Replies replies = co_await ask(client, reads);
        for (std::size_t i = 1; i < reads.size() && outcome_of(replies[i]) == Outcome::kAnswered;
             ++i) {
            if (reads[i][0] == "SIBLINGS" && replies[i]) {  // Contexts differ.
                replies[i] = RespValue(replies[i]->items.at(1));
            }
            shown_[reads[i]].insert(replies[i] ? text_of(reads[i], *replies[i])
                                               : replies[i].error().detail);
            last_[reads[i].back()] = replies[i].value_or(RespValue());
        }
        for (auto page = replies[0]; page;) {
            for (const RespValue& row : page->items.at(1).items) {
                if (row.items.at(7).text == "differs" && row.items.at(3).text != "rot") {
                    violate("regions differ in a comparison of " + row.items.at(3).text);
                }
                losers_.insert(row.items.at(9).text);
            }
            if (page->items[0].text == "0") {
                read_in_.insert(std::string(bed_.layout.regions.at({server + 1})));
                break;
            }
            reads = {{"CONFLICTS", "LIST", "FROM", page->items[0].text}};
            page = (co_await ask(client, reads)).back();
        }
    }

    Task<void> read_all(World& world) {
        co_await world.sleep_for(bed_.time_until(run_.length - 5s));
        world::Scope reading(world.scheduler());
        for (std::uint64_t server = 0; server < bed_.layout.endpoints.size(); ++server) {
            reading.spawn("read", read_server(world, server));
        }
        co_await reading.join();
    }

    void explain(const std::string& key, const Known& known, const RespValue& last) {
        std::set<std::string> there;
        add_values(last, there);
        std::map<Outcome, std::int64_t> outcomes;
        Words missing;
        const bool may_lose = !keeps_siblings_ || !key.starts_with("string");
        for (const auto& [value, outcome] : known.added) {
            ++outcomes[outcome];
            const bool is_gone = outcome == Outcome::kRefused || known.removed.contains(value);
            if (there.contains(value) && is_gone) {
                violate(fmt::format("{} shows {}, which was removed or refused", key, value));
            } else if (outcome == Outcome::kAnswered && !is_gone && !there.contains(value) &&
                       !known.named.contains(value) && (!may_lose || !losers_.contains(value))) {
                missing.push_back(value);
            }
        }
        if (key.starts_with("count")) {
            const std::int64_t extra = integer_of(last) - outcomes[Outcome::kAnswered];
            if (extra < 0 || extra > outcomes[Outcome::kUnknown]) {
                violate(fmt::format("{} is off by {}", key, extra));
            }
        } else if (key.starts_with("set") && known.unanswered > 0) {
            return;  // It may have taken any number.
        } else if (missing.size() > known.unanswered) {
            violate(fmt::format("{} has lost {} without a trace", key, missing.front()));
        }
        count("active writes explained", known.added.size());
    }

    void check_at_end(bool /*all_healed*/) override {
        if (known_.empty()) {
            return;
        }
        if (read_in_.size() < run_.regions.size()) {
            violate("a region does not serve the active keyspace after the healing");
            return;
        }
        for (const auto& [read, answers] : shown_) {
            if (answers.size() > 1) {
                violate(fmt::format("regions differ in {} {}: {:.200} and {:.200}", read[0],
                                    read[1], *answers.begin(), *answers.rbegin()));
            }
        }
        for (const auto& [key, known] : known_) {
            explain(key, known, last_[key]);
        }
        const directory::State& state = *bed_.newest_directory();
        const directory::Keyspace& keyspace = *state.find(*state.keyspace_named(kMergedKeyspace));
        if (!keyspace.paused.empty() || keyspace.regions.size() < run_.regions.size()) {
            violate(fmt::format("the active keyspace ends with {} regions, of which {} are paused",
                                keyspace.regions.size(), keyspace.paused.size()));
        }
        count("losers of conflicts", losers_.size());
        for (const auto& [node, running] : bed_.reactors) {
            count_rounds(*running);
            if (running->replicator.anti_entropy().has_alarm()) {
                violate("regions differ in the last comparison by the servers");
            }
            count("backlogs merged", running->partitions.merger.counts().backlogs);
        }
    }

    const bool keeps_siblings_ = run_.seed % 3 == 0;
    std::set<std::pair<KeyspaceId, SlotId>> may_differ_;
    std::set<GroupId> drained_;
    Duration next_step_at_ = 10s;
    std::uint64_t values_ = 0;
    std::map<std::string, Known> known_;
    std::set<std::string> losers_;
    std::map<Words, std::set<std::string>> shown_;  // The last three are filled at the end.
    std::map<std::string, RespValue> last_;
    std::set<std::string> read_in_;
};

}  // namespace

std::unique_ptr<Workload> make_merges(Testbed& bed) {
    return std::make_unique<Merges>(bed);
}

}  // namespace distkv::workloads
