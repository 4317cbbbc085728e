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
#include <algorithm>
#include <array>

#include "workloads/support/transactions.h"

namespace distkv::workloads {

using wire::RespValue;
using world::Task;
using world::World;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kHopperPause = 120ms;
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

class Hoppers final : public Transacting {
public:
    using Transacting::Transacting;

    void start_on_client(world::Scope& tasks, World& world) override {
        for (std::uint64_t i = 0; i < kHoppersPerMachine; ++i) {
            tasks.spawn("hopper", hop(world));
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
                co_await raise(hopper, kReply);
            }
            if (hopper.client.is_connected()) {
                co_await read(hopper, rng);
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
            take_in(hopper.known, values);
            take_in(answered_.try_emplace(bed_.now(), answered_.rbegin()->second).first->second,
                    values);
        }
        co_return reply.has_value();
    }

    Task<void> read(Hopper& hopper, base::Rng& rng) {
        constexpr std::array kLevels{"causal",  "causal", "prefix", "prefix",
                                     "session", "quorum", "bounded"};
        const std::string level = kLevels.at(rng.below(kLevels.size()));
        const std::size_t first = rng.below(kDials);
        const std::size_t keys = rng.below(2) == 0 ? 1 : std::size_t{kDials};
        Words words = split(
            fmt::format("WITH {} {} CERTIFICATE MGET", level, level == "bounded" ? "1s" : ""));
        for (std::size_t i = 0; i < keys; ++i) {
            words.push_back(key_of_dial((first + i) % kDials));
        }
        const time::Duration called = bed_.now();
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
        count(level + " reads checked");
    }

    void judge(Hopper& hopper, const std::string& level, time::Duration called,
               const Readings& values) {
        if (level == "quorum" || level == "bounded") {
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

    void expect(const std::string& otherwise, const Readings& values, const Readings& least) {
        if (misses(values, least)) {
            violate(fmt::format("{}: it shows{}, and must show{}", otherwise,
                                text_of_readings(values), text_of_readings(least)));
        }
    }

    [[nodiscard]] const Readings& answered_before(time::Duration moment) const {
        return std::prev(answered_.lower_bound(moment))->second;
    }

    std::map<time::Duration, Readings> answered_{{time::Duration::min(), {}}};  // Writes, by then.
    std::vector<CausalRead> causal_;
};

}  // namespace

std::unique_ptr<Workload> make_hoppers(Testbed& bed) {
    return std::make_unique<Hoppers>(bed);
}

}  // namespace distkv::workloads
