#include "workloads/support/kv_users.h"

namespace distkv::workloads {

using history::Op;
using history::OpKind;
using wire::RespValue;

namespace {

constexpr Duration kUserPause = 120ms;
constexpr Duration kRushEvery = 500ms;
constexpr Duration kUserTimeout = 6s;
constexpr Duration kUserConnectTimeout = 1s;

// Clients move to new registers this often, to keep the search for a linearization short.
constexpr std::int64_t kEpoch = 4'000'000'000;
constexpr std::uint64_t kUserKeys = 3;
constexpr std::uint64_t kCounters = 4;
constexpr std::uint64_t kIncrementsMax = 4;  // Of one pipeline.
constexpr std::uint64_t kPairs = 2;
constexpr std::uint64_t kLooksBack = 4;  // In epochs for registers, half epochs for lifetimes.

// Counts a client as busy for its own lifetime, so the count stays right if the client is
// cancelled.
class Busy {
public:
    explicit Busy(std::size_t& count) : count_(count) { ++count_; }
    ~Busy() { --count_; }
    Busy(const Busy&) = delete;
    Busy& operator=(const Busy&) = delete;

private:
    std::size_t& count_;
};

std::string decimal(std::uint64_t number) {
    return std::to_string(number);
}

std::optional<std::uint64_t> number_in(const RespValue& value) {
    std::uint64_t number = 0;
    const char* const end = value.text.data() + value.text.size();
    const bool is_one = value.kind == RespValue::Kind::kBulk &&
                        std::from_chars(value.text.data(), end, number).ptr == end;
    return is_one ? std::optional(number) : std::nullopt;
}

}  // namespace

Task<void> KvUsers::be_client(World& world, std::uint64_t number) {
    Client client{world, RespClient(world), number};
    base::Rng& rng = world.rng();
    for (;;) {
        // In a rush all clients increment one counter at once, so that they share log entries.
        const Duration pause(rng.between(0, kUserPause.count()));
        const Duration until_rush = kRushEvery - Duration(options_.now()) % kRushEvery;
        co_await world.sleep_for(std::min(pause, until_rush));
        if (options_.is_quiet()) {
            continue;
        }
        if (!client.connection.is_connected()) {
            co_await connect(client);
            continue;
        }
        const Busy busy(busy_);
        auto step = pause < until_rush ? use_something(client) : use_counter(client, 0);
        co_await std::move(step);
    }
}

Task<void> KvUsers::use_something(Client& client) {
    if (options_.looks_nearby && client.world.rng().below(4) == 0) {
        co_await look_nearby(client);
        co_return;
    }
    const std::uint64_t what = client.world.rng().below(11);
    if (what == 10) {
        co_await use_own_keys(client);
    } else if (what < 5) {
        co_await use_register(client);
    } else if (what < 7) {
        co_await use_counter(client, client.world.rng().below(kCounters));
    } else if (what < 8) {
        co_await use_pair(client);
    } else {
        co_await use_lifetime(client);
    }
}

Task<void> KvUsers::connect(Client& client) {
    client.endpoint = options_.endpoints[client.world.rng().below(options_.endpoints.size())];
    const bool connected =
        (co_await client.connection.connect(client.endpoint, kUserConnectTimeout)).has_value();
    if (connected && options_.database != 0 &&
        !co_await client.connection.ask({"SELECT", decimal(options_.database)}, kUserTimeout)) {
        client.connection.hang_up();  // It would use the wrong database.
    }
    // All clients' reads are checked together, so they must be strong. A keyspace with branches has
    // session reads by default.
    if (connected && options_.looks_nearby &&
        !co_await client.connection.ask({"READWRITE"}, kUserTimeout)) {
        client.connection.hang_up();
    }
}

Task<Result<RespValue>> KvUsers::ask(Client& client, Words words) {
    if (!client.connection.is_connected()) {
        co_return fail(Errc::kRetry, "not connected");
    }
    auto outcome = co_await client.connection.ask(std::move(words), kUserTimeout);
    note(client, outcome);
    if (!outcome && outcome.error().detail.contains("removed from its cluster")) {
        client.connection.hang_up();  // That node will never serve again.
    }
    co_return outcome;
}

void KvUsers::note(const Client& client, const Result<RespValue>& outcome) {
    const bool unknown = !outcome && outcome.error().code == Errc::kUnknown;
    ++(unknown ? operations_.unknown : operations_.definite);
    if (outcome) {
        options_.answered();
    } else if (unknown && (outcome.error().detail == "the server closed the connection" ||
                           outcome.error().detail == "the connection is broken")) {
        // As with TCP, a request that arrives after the close is answered by a reset.
        options_.cut_off(client.endpoint);
    }
    options_.ended();
}

Task<void> KvUsers::use_register(Client& client) {
    base::Rng& rng = client.world.rng();
    const auto epoch = static_cast<std::uint64_t>(options_.now() / kEpoch);
    Op op{.client = client.number, .key = epoch * kUserKeys + rng.below(kUserKeys)};
    const std::string key = options_.prefix + "r" + decimal(op.key);
    const std::uint64_t what = rng.below(10);
    if (what < 2) {
        co_await swap_register(client, op, key);
        co_return;
    }
    Words words{"GET", key};
    if (what < 6) {
        op.kind = OpKind::kWrite;
        op.to = next_value_++;
        words = {"SET", key, decimal(*op.to)};
    }
    op.called = options_.now();
    const std::size_t place = history_.begin(op);
    const auto reply = co_await ask(client, std::move(words));
    if (!reply) {
        if (reply.error().code != Errc::kUnknown || op.kind == OpKind::kRead) {
            history_.never_happened(place);
        }
        co_return;
    }
    op.returned = options_.now();
    op.read = op.kind == OpKind::kRead ? number_in(*reply) : std::nullopt;
    history_.finish(place, op);
}

// Does a compare-and-set as Redis clients do, with WATCH, GET, MULTI and EXEC.
Task<void> KvUsers::swap_register(Client& client, Op op, std::string key) {
    if (!co_await ask(client, {"WATCH", key})) {
        co_return;
    }
    const auto seen = co_await ask(client, {"GET", key});
    const auto value = seen ? number_in(*seen) : std::nullopt;
    if (!value || !co_await ask(client, {"MULTI"})) {
        static_cast<void>(co_await ask(client, {"UNWATCH"}));
        co_return;
    }
    op.kind = OpKind::kCompareAndSet;
    op.from = value;
    const std::uint64_t next = next_value_++;
    op.to = next;
    static_cast<void>(co_await ask(client, {"SET", key, decimal(next)}));
    op.called = options_.now();
    const std::size_t place = history_.begin(op);
    const auto reply = co_await ask(client, {"EXEC"});
    if (!reply && reply.error().code == Errc::kUnknown) {
        co_return;
    }
    if (!reply || reply->kind != RespValue::Kind::kArray) {
        // Another client wrote after the WATCH, perhaps even before the GET.
        history_.never_happened(place);
        if (reply && options_.homes_fail) {
            history_.may_have_shown(place);  // The next home has evaluated it again.
        }
        co_return;
    }
    op.returned = options_.now();
    history_.finish(place, op);
}

// The increments of one pipeline travel as one request. Their sums must ascend.
Task<void> KvUsers::use_counter(Client& client, std::uint64_t key) {
    base::Rng& rng = client.world.rng();
    const std::size_t count = options_.pipelines_increments ? 1 + rng.below(kIncrementsMax) : 1;
    auto& all = history_.increments[key];
    std::size_t place = all.size();
    all.insert(all.end(), count, {.called = options_.now(), .returned = {}, .sum = 0});
    const std::vector<Words> requests(count, {"INCR", options_.prefix + "c" + decimal(key)});
    std::int64_t last_sum = 0;
    const auto replies = co_await client.connection.ask_all(requests, kUserTimeout);
    for (const auto& reply : replies) {
        note(client, reply);
        auto& increment = history_.increments[key].at(place++);
        increment.is_refused = !reply && reply.error().code != Errc::kUnknown;
        if (reply && reply->kind == RespValue::Kind::kInteger) {
            increment.returned = options_.now();
            increment.sum = reply->integer;
            const bool ascends = std::exchange(last_sum, reply->integer) < reply->integer;
            history_.pipelines_torn += ascends || options_.homes_fail ? 0 : 1;
        }
    }
}

// Sets or reads two keys of one slot in one command.
Task<void> KvUsers::use_pair(Client& client) {
    const std::string tag =
        options_.prefix + "{p" + decimal(client.world.rng().below(kPairs)) + "}";
    if (client.world.rng().below(2) == 0) {
        const std::string value = decimal(next_value_++);
        static_cast<void>(co_await ask(client, {"MSET", tag + "a", value, tag + "b", value}));
        co_return;
    }
    const auto reply = co_await ask(client, {"MGET", tag + "a", tag + "b"});
    if (reply && reply->items.size() == 2 && reply->items[0].text != reply->items[1].text) {
        ++history_.pairs_torn;
    }
}

// Sends a pipeline on private keys. Each command must see the effects of those before it.
Task<void> KvUsers::use_own_keys(Client& client) {
    const std::string value = decimal(next_value_++);
    const std::string one = options_.prefix + "o" + value;
    const std::string other = options_.prefix + "O" + value;
    const auto replies = co_await client.connection.ask_all({{"SET", one, value},
                                                             {"SET", other, one},
                                                             {"GET", one},
                                                             {"DEL", one},
                                                             {"GET", other},
                                                             {"GET", one},
                                                             {"DEL", other}},
                                                            kUserTimeout);
    for (const auto& reply : replies) {
        note(client, reply);
    }
    if (!std::ranges::all_of(replies, [](const auto& reply) { return reply.has_value(); })) {
        co_return;
    }
    const bool in_order = replies[2]->text == value && replies[3]->integer == 1 &&
                          replies[4]->text == one && replies[5]->kind == RespValue::Kind::kNull &&
                          replies[6]->integer == 1;
    history_.pipelines_torn += in_order ? 0 : 1;
}

// Reads a current or older register, and a pair, from any replica.
Task<void> KvUsers::look_nearby(Client& client) {
    base::Rng& rng = client.world.rng();
    const auto epoch = static_cast<std::uint64_t>(options_.now() / kEpoch);
    const std::uint64_t back = std::min(epoch, rng.below(kLooksBack));
    const std::uint64_t key = (epoch - back) * kUserKeys + rng.below(kUserKeys);
    const std::string tag = options_.prefix + "{p" + decimal(rng.below(kPairs)) + "}";
    const auto replies =
        co_await client.connection.ask_all({{"READONLY"},
                                            {"GET", options_.prefix + "r" + decimal(key)},
                                            {"MGET", tag + "a", tag + "b"},
                                            {"READWRITE"}},
                                           kUserTimeout);
    for (const auto& reply : replies) {
        note(client, reply);
    }
    if (const auto value = replies[1] ? number_in(*replies[1]) : std::nullopt) {
        history_.looks.push_back({.key = key, .read = *value, .returned = options_.now()});
    }
    if (replies[2] && replies[2]->items.size() == 2 &&
        replies[2]->items[0].text != replies[2]->items[1].text) {
        ++history_.pairs_torn;
    }
}

Task<void> KvUsers::use_lifetime(Client& client) {
    base::Rng& rng = client.world.rng();
    auto key = static_cast<std::uint64_t>(options_.now() / (kEpoch / 2)) * 2 + rng.below(2);
    const bool is_old = rng.below(4) == 0;  // Also check that old keys have expired.
    key -= is_old ? std::min(key, 2 * (1 + rng.below(kLooksBack))) : 0;
    const std::string name = options_.prefix + "t" + decimal(key);
    if (!history_.lifetimes.contains(key)) {
        if (is_old) {
            co_return;
        }
        const std::int64_t ms = rng.between(200, 3000);
        history_.lifetimes[key] = {.called = options_.now(), .returned = {}, .ms = ms};
        if (co_await ask(client, {"SET", name, "v", "PX", std::to_string(ms)})) {
            history_.lifetimes[key].returned = options_.now();
        }
        co_return;
    }
    const std::int64_t called = options_.now();
    const auto reply = co_await ask(client, {"GET", name});
    if (reply) {
        history_.lifetime_reads[key].push_back({.called = called,
                                                .returned = options_.now(),
                                                .there = reply->kind != RespValue::Kind::kNull});
    }
}

// Keys with a lifetime expire by themselves, and use_own_keys() deletes its keys at once.
Task<void> KvUsers::clean_up(World& world) {
    Words words{"DEL"};
    const auto epochs = static_cast<std::uint64_t>(options_.now() / kEpoch) + 1;
    for (std::uint64_t key = 0; key < epochs * kUserKeys; ++key) {
        words.push_back(options_.prefix + "r" + decimal(key));
    }
    for (std::uint64_t key = 0; key < kCounters; ++key) {
        words.push_back(options_.prefix + "c" + decimal(key));
    }
    for (std::uint64_t key = 0; key < kPairs; ++key) {
        words.push_back(options_.prefix + "{p" + decimal(key) + "}a");
        words.push_back(options_.prefix + "{p" + decimal(key) + "}b");
    }
    Client client{world, RespClient(world), 0};
    for (std::size_t n = 0; n < 3 * options_.endpoints.size(); ++n) {
        co_await connect(client);
        if (client.connection.is_connected() &&
            co_await client.connection.ask(words, kUserTimeout)) {
            co_return;
        }
    }
}

}  // namespace distkv::workloads
