// Clients hop between nodes with their session, and read four counters at every level while
// transactions run. Each level is judged by what clients saw, and by true time.
//
// A client raises `reply` only after it has raised `question`. A transaction raises both twins. So
// in every state that has existed, reply <= question, and the twins are equal.
//
//   strong, quorum   show all that was answered before; so does any answer, up to the age it claims
//   prefix           shows such a state, and none older than the session's last snapshot
//   causal           also shows all that the session has written or read
//   session          shows that too, key by key
//   sequential       no two causal reads each miss a write that the other one knew of
//   by versions      misses no more acknowledged writes of a key than it may
//   a cache          is no older than CLIENT FRESH says

#include "workloads/support/own_replica.h"
#include "workloads/support/transactions.h"

namespace distkv::workloads {

using wire::RespValue;

namespace {

constexpr Duration kHopperPause = 120ms;
constexpr std::uint64_t kHoppersPerMachine = 2;
constexpr std::uint64_t kHopsEvery = 10;  // Requests.

enum Dial : std::uint8_t { kQuestion, kReply, kLeftTwin, kRightTwin, kDials };
using Readings = std::array<std::int64_t, kDials>;
constexpr std::int64_t kUnread = INT64_MAX;

std::string key_of_dial(std::size_t dial) {
    constexpr std::array kNames{"question", "reply", "left twin", "right twin"};
    return key_on(dial, kNames.at(dial));
}

// Raises what is known by the values, and by what follows from them.
void take_in(Readings& known, const Readings& values) {
    for (std::size_t i = 0; i < kDials; ++i) {
        known.at(i) = std::max(known.at(i), values.at(i) == kUnread ? 0 : values.at(i));
    }
    known[kQuestion] = std::max(known[kQuestion], known[kReply]);
    known[kLeftTwin] = known[kRightTwin] = std::max(known[kLeftTwin], known[kRightTwin]);
}

bool misses(const Readings& values, const Readings& known) {
    return !std::ranges::equal(values, known, std::greater_equal());
}

std::string text_of_readings(const Readings& values) {
    std::string text;
    for (const std::int64_t value : values) {
        text += value == kUnread ? " -" : fmt::format(" {}", value);
    }
    return text;
}

const RespValue& field_in(const RespValue& certificate, std::string_view name) {
    std::size_t i = 0;
    while (certificate.items.at(i).text != name) {
        i += 2;
    }
    return certificate.items.at(i + 1);
}

std::string any_level(base::Rng& rng) {
    constexpr std::array kLevels{"causal", "causal",  "prefix",   "prefix", "session",
                                 "quorum", "bounded", "versions", "strong"};
    return kLevels.at(rng.below(kLevels.size()));
}

std::string words_for(const std::string& level) {
    return level == "versions" ? "bounded 1 versions" : level == "bounded" ? "bounded 1s" : level;
}

class Hoppers final : public Transacting {
public:
    using Transacting::Transacting;

    void start_on_client(world::Scope& tasks, World& world) override {
        for (std::uint64_t i = 0; i < kHoppersPerMachine; ++i) {
            tasks.spawn("hopper", hop(world));
        }
        // In other runs groups can fall asleep.
        if (has_listeners() && world.node().value % 2 == 0) {
            tasks.spawn("cache", keep_cache(world));
        }
    }

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        if (run_.branches && bed_.rng.fork("versions").below(4) == 0) {
            tasks.spawn("versions", bound_versions(running));
            tasks.spawn("watcher", watch_versions(running));
        }
    }

private:
    struct Hopper {
        RespClient client;
        std::string token = {};
        Readings known = {};     // By all its answers.
        Readings snapshot = {};  // By its snapshots.
    };
    struct CausalRead {
        Readings values;
        Readings known;
    };

    Task<void> bound_versions(node::Running& running) {
        for (;; co_await running.world.sleep_for(1s)) {
            const auto* const keyspace = running.directory.state().find(kDefaultKeyspace);
            if (keyspace != nullptr && keyspace->versions_behind == 0 &&
                running.directory.leads_in_term() != 0) {
                co_await submit(
                    running,
                    directory::set_policy(kDefaultKeyspace, *keyspace,
                                          &directory::Policy::versions_behind, std::uint64_t{1}),
                    3s);
            }
        }
    }

    // A client's way to a replica is hardly shorter than that of the writes. This one has none.
    Task<void> watch_versions(node::Running& running) {
        const Bytes key = key_of_dial(kQuestion);
        for (; !bed_.is_quiet(); co_await running.world.sleep_for(50ms)) {
            const auto value = count_at_own_replica(
                running,
                {.keyspace = kDefaultKeyspace, .level = model::Level::kBounded, .versions_max = 1},
                key);
            if (value) {
                judge_versions(bed_.now(), {*value, kUnread, kUnread, kUnread});
            }
        }
    }

    Task<void> keep_cache(World& world) {
        constexpr std::array kLevels{"eventual", "bounded 1s ONLAG downgrade", "causal"};
        base::Rng& rng = world.rng();
        RespClient client(world);
        Readings cache{};
        client.on_push = [&cache](const RespValue& push) {
            const auto& keys = push.items.at(1).items;
            for (std::size_t i = 0; i < kDials; ++i) {
                if (keys.empty() || keys[0].text == key_of_dial(i)) {
                    cache.at(i) = kUnread;
                }
            }
        };
        for (; !bed_.is_quiet(); co_await rest(world, kHopperPause)) {
            if (!client.is_connected()) {
                cache.fill(kUnread);
                co_await connect(client, rng.next(),
                                 {split("HELLO 3"), split("CLIENT TRACKING ON")});
                continue;
            }
            const Duration called = bed_.now();
            const auto age = co_await client.ask(split("CLIENT FRESH"), kTimeout);
            if (age && age->kind == RespValue::Kind::kInteger) {
                expect("a cache is older than it is told", cache,
                       answered_before(called - (age->integer * 1ms)));
                count("caches checked");
            }
            if (const std::size_t dial = rng.below(kDials); age && cache.at(dial) == kUnread) {
                Words words =
                    split(fmt::format("WITH {} GET", kLevels.at(rng.below(kLevels.size()))));
                words.push_back(key_of_dial(dial));
                const auto value = co_await client.ask(std::move(words), kTimeout);
                cache.at(dial) = value ? integer_of(*value) : kUnread;
            }
        }
    }

    Task<void> hop(World& world) {
        base::Rng& rng = world.rng();
        Hopper hopper{RespClient(world)};
        for (; !bed_.is_quiet(); co_await rest(world, kHopperPause)) {
            if (!hopper.client.is_connected() || rng.below(kHopsEvery) == 0) {
                std::vector<Words> greeting(hopper.token.empty() ? 0 : 1,
                                            {"SESSION", hopper.token});
                if (!co_await connect(hopper.client, rng.next(), std::move(greeting))) {
                    continue;
                }
            }
            const std::uint64_t what = rng.below(6);
            if (what == 0) {
                co_await raise(hopper, kLeftTwin);
            } else if (what == 1 && co_await raise(hopper, kQuestion)) {
                co_await raise(hopper, rng.below(4) == 0 ? kQuestion : kReply);
            }
            if (hopper.client.is_connected()) {
                auto reading = rng.below(4) == 0 ? read_plainly(hopper, rng) : read(hopper, rng);
                co_await std::move(reading);
            }
        }
    }

    // Returns the answer and its certificate. So a hopper gets both answer and token, or neither.
    Task<std::optional<RespValue>> ask_certified(Hopper& hopper, Words words) {
        auto reply = co_await hopper.client.ask(std::move(words), kTimeout);
        if (!reply || reply->items.size() != 2) {
            co_return std::nullopt;
        }
        if (const RespValue& answer = reply->items[0]; answer.kind == RespValue::Kind::kError) {
            if (answer.text.starts_with("ERR")) {
                violate("a hopper got " + answer.text);
            }
            co_return std::nullopt;
        }
        hopper.token = field_in(reply->items[1], "session").text;
        co_return *std::move(reply);
    }

    Task<bool> raise(Hopper& hopper, Dial dial) {
        Words words{"WITH", "CERTIFICATE", "INCR", key_of_dial(dial)};
        if (dial == kLeftTwin) {
            words = {"WITH",
                     "CERTIFICATE",
                     "EVAL",
                     "redis.call('INCR', KEYS[2]) return redis.call('INCR', KEYS[1])",
                     "2",
                     key_of_dial(kLeftTwin),
                     key_of_dial(kRightTwin)};
        }
        const auto reply = co_await ask_certified(hopper, std::move(words));
        if (reply) {
            Readings values{};
            values.at(dial) = reply->items[0].integer;
            raised_.at(dial).emplace(values.at(dial), bed_.now());
            take_in(hopper.known, values);
            take_in(answered_.try_emplace(bed_.now(), answered_.rbegin()->second).first->second,
                    values);
        }
        co_return reply.has_value();
    }

    // The short way of a GET, in a pipeline.
    Task<void> read_plainly(Hopper& hopper, base::Rng& rng) {
        const std::string level = any_level(rng);
        const std::size_t dial = rng.below(kDials);
        const Duration called = bed_.now();
        const Replies replies = co_await ask(
            hopper.client,
            {split("CONSISTENCY " + words_for(level)), {"GET", key_of_dial(dial)}, {"SESSION"}});
        if (replies[0] && replies[1] && replies[2]) {
            hopper.token = replies[2]->text;
            Readings values{kUnread, kUnread, kUnread, kUnread};
            values.at(dial) = integer_of(*replies[1]);
            judge(hopper, level, called, values);
        }
    }

    Task<void> read(Hopper& hopper, base::Rng& rng) {
        const std::string level = any_level(rng);
        const std::size_t first = rng.below(kDials);
        const std::size_t keys = rng.below(2) == 0 ? 1 : std::size_t{kDials};
        Words words = split(fmt::format("WITH {} CERTIFICATE MGET", words_for(level)));
        for (std::size_t i = 0; i < keys; ++i) {
            words.push_back(key_of_dial((first + i) % kDials));
        }
        const Duration called = bed_.now();
        const auto reply = co_await ask_certified(hopper, std::move(words));
        if (!reply) {
            co_return;
        }
        Readings values{kUnread, kUnread, kUnread, kUnread};
        for (std::size_t i = 0; i < keys; ++i) {
            values.at((first + i) % kDials) = integer_of(reply->items[0].items.at(i));
        }
        const RespValue& age = field_in(reply->items[1], "age_ms");
        if (age.kind == RespValue::Kind::kInteger) {
            expect(level + " is older than it says", values,
                   answered_before(called - (age.integer * 1ms)));
        }
        judge(hopper, level, called, values);
    }

    void judge(Hopper& hopper, const std::string& level, Duration called, const Readings& values) {
        count(level + " reads checked");
        if (level == "versions") {
            judge_versions(called, values);
        } else if (level == "strong" || level == "quorum" || level == "bounded") {
            expect(level + " misses an acknowledged write", values,
                   answered_before(called - (level == "bounded" ? 1s : 0s)));
        } else if (level != "prefix") {
            expect(level + " misses what its session knew", values, hopper.known);
        }
        take_in(hopper.known, values);
        if (level == "prefix" || level == "causal") {
            expect(level + " goes back", values, hopper.snapshot);
            take_in(hopper.snapshot, values);
            expect(level + " shows a state that never existed", values, hopper.snapshot);
        }
        if (level == "causal") {
            for (const CausalRead& other : causal_) {
                if (misses(other.values, hopper.known)) {
                    expect("causal reads fit no one order", values, other.known);
                }
            }
            causal_.push_back({values, hopper.known});
        }
    }

    void judge_versions(Duration called, const Readings& values) {
        for (std::size_t i = 0; i < kDials; ++i) {
            const auto& raised = raised_.at(i == kRightTwin ? std::size_t{kLeftTwin} : i);
            if (std::count_if(raised.upper_bound(values.at(i)), raised.end(),
                              [called](const auto& at) { return at.second < called; }) > 1) {
                violate("a read misses more than one version: it shows" + text_of_readings(values));
            }
        }
    }

    void expect(const std::string& otherwise, const Readings& values, const Readings& least) {
        if (misses(values, least)) {
            violate(fmt::format("{}: it shows{}, and must show{}", otherwise,
                                text_of_readings(values), text_of_readings(least)));
        }
    }

    [[nodiscard]] const Readings& answered_before(Duration moment) const {
        return std::prev(answered_.lower_bound(moment))->second;
    }

    std::map<Duration, Readings> answered_{{Duration::min(), {}}};  // Writes, by then.
    std::array<std::map<std::int64_t, Duration>, kDials> raised_;   // When each was answered.
    std::vector<CausalRead> causal_;
};

}  // namespace

std::unique_ptr<Workload> make_hoppers(Testbed& bed) {
    return std::make_unique<Hoppers>(bed);
}

}  // namespace distkv::workloads
