// Consumers follow the default keyspace through any server, while writers use keys in all its
// partitions. A consumer that hears LOST undoes what it has after that stamp. Every second consumer
// begins later, with a snapshot that it takes slowly. The checks are:
//
//  - Changes come in the order of their stamps, and none at or below an earlier mark.
//  - No write comes twice, and none that was refused. Unless a failover has lost writes, each
//    acknowledged one comes, and after those that its client has made before.
//  - No mark is below what the snapshot has shown.
//  - The writes of a transaction have one stamp.
//  - The changes, replayed, equal the keyspace. That includes the keys of other workloads.

#include "workloads/support/replayed.h"
#include "workloads/support/transactions.h"

namespace distkv::workloads {

using wire::RespValue;

namespace {

constexpr std::uint64_t kFedKeys = 4;  // Of each kind.

class Feeds final : public Transacting {
public:
    using Transacting::Transacting;

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("begin_journal", begin_journal(running));
    }

    void start_on_client(world::Scope& tasks, World& world) override {
        tasks.spawn("consumer", consume(world, consumers_[world.node()]));
        tasks.spawn("fed_writer", write(world));
    }

private:
    struct Consumer {
        bool scans = false;
        std::string cursor;  // Empty until it is first answered.
        Hlc mark;
        std::optional<Hlc> first_mark;
        Hlc scanned_until;
        std::vector<RespValue> changes;
        std::size_t first_write = 0;  // It began before this write did.
        bool has_all = false;         // It has read beyond the last write.
    };
    struct Write {
        Outcome outcome = Outcome::kUnknown;
        std::size_t parts = 1;
        std::optional<std::size_t> cause = {};  // It was acknowledged on the same connection.
    };

    Task<void> begin_journal(node::Running& running) {
        for (;; co_await running.world.sleep_for(500ms)) {
            const directory::Keyspace* const keyspace =
                running.directory.state().find(kDefaultKeyspace);
            if (keyspace != nullptr && keyspace->journal_ms == 0 &&
                running.directory.leads_in_term() != 0) {
                co_await submit(
                    running,
                    directory::set_policy(kDefaultKeyspace, *keyspace,
                                          &directory::Policy::journal_ms, directory::kForEver),
                    3s);
            }
        }
    }

    // Each write adds a field that is its number. Other commands give each type something to show.
    Task<void> write(World& world) {
        base::Rng& rng = world.rng();
        const auto key = [&](std::uint64_t side, std::string_view kind) {
            return *written_
                        .insert(key_on(side, fmt::format("fed {} {}", kind, rng.below(kFedKeys))))
                        .first;
        };
        RespClient client(world);
        std::optional<std::size_t> cause;
        for (; !bed_.is_quiet(); co_await rest(world, 400ms)) {
            if (!client.is_connected()) {
                cause.reset();
            }
            if (!client.is_connected() && !co_await connect(client, rng.next())) {
                continue;
            }
            const std::size_t number = writes_.size();
            const std::string name = std::to_string(number);
            const bool is_pair = rng.below(3) == 0;
            const std::uint64_t side = rng.below(2);
            std::vector<Words> commands{{"HSET", key(side, is_pair ? "pair" : "one"), name, name}};
            if (is_pair) {
                commands.push_back({"HSET", key(side + 1, "pair"), name, name});
                commands = in_multi(commands);
            }
            writes_.push_back({.parts = is_pair ? 2U : 1U, .cause = cause});
            const Outcome outcome = outcome_of(co_await ask_last(client, std::move(commands)));
            writes_[number].outcome = outcome;
            cause = outcome == Outcome::kAnswered ? number : cause;
            const std::string few = std::to_string(rng.below(kFedKeys));
            const Words others[] = {{"SET", key(side, "text"), name},
                                    {"INCR", key(side, "text")},
                                    {"RPUSH", key(side, "list"), name},
                                    {"LPOP", key(side, "list")},
                                    {"ZINCRBY", key(side, "ranks"), "1.5", few},
                                    {"SADD", key(side, "set"), name},
                                    {"DEL", key(side, rng.below(2) == 0 ? "set" : "text")}};
            if (client.is_connected()) {
                static_cast<void>(co_await ask_last(
                    client, std::vector<Words>(1, others[rng.below(std::size(others))])));
            }
        }
    }

    Task<void> consume(World& world, Consumer& consumer) {
        while (consumer.cursor.empty() && !have_all_a_journal(bed_)) {
            co_await world.sleep_for(200ms);
        }
        const Duration hurries_from = run_.length * 2 / 3;
        consumer.scans = world.node().value % 2 == 0;
        const auto at_first = consumer.scans && consumer.cursor.empty()
                                  ? std::min(run_.length / 3, bed_.time_until(hurries_from) + 1ms)
                                  : 1ms;
        co_await pause(world, at_first);
        RespClient client(world);
        // A snapshot from a far home takes a second for each large key, so the consumer must hurry
        // in time.
        const auto hurries = [&] { return !consumer.first_mark && bed_.now() > hurries_from; };
        const auto gap = [&] { return hurries() ? 50ms : 500ms; };
        for (; !is_settled(); co_await pause(world, gap())) {
            if (co_await stay_connected(world, client)) {
                const bool is_slow = consumer.scans && !consumer.first_mark;
                co_await read_on(client, consumer,
                                 hurries() ? 1000 : world.rng().between(1, is_slow ? 20 : 200));
            }
        }
        for (; !consumer.cursor.empty() && !consumer.has_all; co_await pause(world, 200ms)) {
            if (co_await stay_connected(world, client, "strong")) {
                co_await compare(client, consumer);
            }
            client.hang_up();  // Its node may have been removed.
        }
    }

    // Returns whether it was answered.
    Task<bool> read_on(RespClient& client, Consumer& consumer, std::int64_t most) {
        const bool begins = consumer.cursor.empty();
        const std::string from = !begins ? consumer.cursor : consumer.scans ? "snapshot" : "now";
        const std::vector<Words> request{
            {"FEED", "FROM", from, "COUNT", std::to_string(most), "BLOCK", "100"}};
        const auto reply = (co_await ask(client, request)).back();
        if (!reply) {
            take_error(consumer, reply, begins);
            co_return false;
        }
        for (const RespValue& change : member_of(*reply, "changes").items) {
            const Hlc at = stamp_of(member_of(change, "time"));
            if (is_scanned(change)) {
                consumer.scanned_until = std::max(consumer.scanned_until, at);
            } else if (std::exchange(consumer.mark, {at.word - 1}) >= at) {
                violate("a feed goes back: " + to_string(change));
            }
            consumer.changes.push_back(change);
        }
        consumer.cursor = member_of(*reply, "cursor").text;
        if (const RespValue& mark = member_of(*reply, "mark"); !mark.text.empty()) {
            take_mark(consumer, stamp_of(mark));
        }
        co_return true;
    }

    static bool is_scanned(const RespValue& change) {
        return member_of(change, "event").text == "snapshot";
    }

    void take_mark(Consumer& consumer, Hlc mark) {
        if (mark < std::max(consumer.mark, consumer.scanned_until)) {
            violate("a feed has a mark below what it has shown: " + to_string(mark));
        }
        consumer.mark = mark;
        if (!consumer.first_mark) {
            consumer.first_mark = mark;
            consumer.first_write = writes_.size();
            count("snapshots of feeds", consumer.scans ? 1 : 0);
        }
    }

    void take_error(Consumer& consumer, const Result<RespValue>& reply, bool begins) {
        const std::string& error = reply.error().detail;
        if (outcome_of(reply) == Outcome::kAnswered && !error.contains("has no journal")) {
            violate("FEED answered " + error);
        }
        if (!error.starts_with("LOST a failover") || begins) {
            return;
        }
        if (error.contains("undo all")) {
            count("snapshots of feeds begun again");
            consumer = {.scans = true, .cursor = split(error).back()};
            return;
        }
        if (!bed_.has_lost_writes()) {
            violate("a feed says LOST, but no failover has lost writes");
        }
        count("feeds told of a loss");
        const std::size_t stamp = error.find("after ") + 6;
        consumer.mark = time::parse_hlc(error.substr(stamp, error.find(';') - stamp)).value();
        consumer.cursor = split(error).back();
        std::erase_if(consumer.changes, [&](const RespValue& change) {
            return stamp_of(member_of(change, "time")) > consumer.mark;
        });
    }

    // Returns whether the feed has passed a write that it makes now.
    Task<bool> catch_up(RespClient& client, Consumer& consumer) {
        const std::string end = fmt::format("end {}", ++ends_);
        const std::vector<Words> request{Words{"SET", end, "1"}};
        const auto is_end = [&](const RespValue& one) { return member_of(one, "key").text == end; };
        bool goes_on = (co_await ask(client, request)).back().has_value();
        while (goes_on &&
               (!consumer.first_mark || std::ranges::none_of(consumer.changes, is_end))) {
            goes_on = co_await read_on(client, consumer, 1000);
        }
        co_return goes_on;
    }

    // A key counts if no change of it comes between the replay and the end of the reads.
    Task<void> compare(RespClient& client, Consumer& consumer) {
        consumer.has_all = co_await catch_up(client, consumer);
        std::map<std::string, Replayed> keys = replay(consumer.changes);
        for (const std::string& key : consumer.scans ? written_ : std::set<std::string>()) {
            keys[key].is_known = true;  // A snapshot leaves out no key.
        }
        std::erase_if(keys,
                      [](const auto& at) { return !at.second.is_known || at.second.expires; });
        std::vector<Words> reads;
        for (const auto& [key, replayed] : keys) {
            reads.push_back(replayed.read(key));
        }
        const std::size_t replayed_changes = consumer.changes.size();
        if (!consumer.has_all || reads.empty()) {
            co_return;
        }
        const Replies found = co_await ask(client, reads);
        if (!client.is_connected() || !co_await catch_up(client, consumer)) {
            co_return;
        }
        for (std::size_t i = replayed_changes; i < consumer.changes.size(); ++i) {
            keys.erase(member_of(consumer.changes[i], "key").text);
        }
        for (std::size_t i = 0; i < reads.size(); ++i) {
            const std::string& key = reads[i][1];
            if (!keys.contains(key) || outcome_of(found[i]) != Outcome::kAnswered ||
                (may_be_torn() && (!key.starts_with("fed ") || key.starts_with("fed pair")))) {
                continue;
            }
            count("fed keys compared");
            if (!found[i] || !keys[key].equals(*found[i])) {
                violate(fmt::format("the replayed feed differs from the keyspace in '{}': {}", key,
                                    found[i] ? to_string(*found[i]) : found[i].error().detail));
            }
        }
    }

    [[nodiscard]] bool may_be_torn() const {
        return std::ranges::any_of(bed_.facts.failovers, [](const auto& at) {
            return at.second.lossy > 0 && !(at.second.is_cut && at.second.is_finished());
        });
    }

    void check_writes(const Consumer& consumer) {
        std::map<std::size_t, std::vector<Hlc>> shown;
        for (const RespValue& change : consumer.changes) {
            const std::string& key = member_of(change, "key").text;
            if (!is_scanned(change) &&
                (key.starts_with("fed one") || key.starts_with("fed pair"))) {
                for (const RespValue& field : member_of(change, "elements").items) {
                    shown[std::stoull(field.items[0].text)].push_back(
                        stamp_of(member_of(change, "time")));
                }
            }
        }
        const bool has_all = consumer.has_all && !bed_.has_lost_writes();
        for (std::size_t number = consumer.first_write; number < writes_.size(); ++number) {
            const Write& write = writes_[number];
            const std::vector<Hlc>& stamps = shown[number];
            const std::size_t most = write.outcome == Outcome::kRefused ? 0 : write.parts;
            const bool must_show =
                has_all && (write.outcome == Outcome::kAnswered || !stamps.empty());
            // An orphan rule may write a lost field again.
            if ((stamps.size() > most && !bed_.has_lost_writes()) ||
                (must_show && stamps.size() < most)) {
                violate(fmt::format("a feed shows {} of the {} changes of write {}", stamps.size(),
                                    most, number));
            } else if (!stamps.empty() && !bed_.has_lost_writes()) {
                if (stamps.front() != stamps.back()) {
                    violate(fmt::format("a feed tears the transaction of write {}", number));
                }
                if (write.cause && !shown[*write.cause].empty() &&
                    shown[*write.cause].back() >= stamps.front()) {
                    violate(fmt::format("a feed shows write {} before its cause", number));
                }
                count("fed writes checked");
            }
        }
    }

    void check_at_end(bool all_healed) override {
        for (const auto& [node, consumer] : consumers_) {
            if (consumer.first_mark) {
                check_writes(consumer);
            }
            count("feeds read to their end", consumer.has_all ? 1 : 0);
            if (all_healed && (run_.is_mixed || bed_.knew_the_time()) && !consumer.has_all) {
                violate("a feed has not come to its end");
            }
        }
    }

    // A consumer is told of each loss, so its checks hold after one too.
    [[nodiscard]] bool is_excused() const override { return false; }

    std::map<NodeId, Consumer> consumers_;
    std::vector<Write> writes_;
    std::set<std::string> written_;
    std::uint64_t ends_ = 0;
};

}  // namespace

std::unique_ptr<Workload> make_feeds(Testbed& bed) {
    return std::make_unique<Feeds>(bed);
}

}  // namespace distkv::workloads
