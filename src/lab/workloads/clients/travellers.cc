// Clients that move from region to region and take their session along. They increment counters,
// and read them at every level and in the recent past. history/levels.h checks what they saw
// against the promise of each level.
//
// Where homes fail, others keep a tally that only they increment, and wait through failovers. A
// tally may go back only after its session has heard LOST.

#include "history/levels.h"
#include "workloads/support/replayed.h"
#include "workloads/support/resp_client.h"
#include "workloads/workload.h"

namespace distkv::workloads {

using history::Promise;
using history::Visit;
using wire::RespValue;

namespace {

constexpr Duration kTravellerPause = 150ms;
constexpr Duration kTravellerTimeout = 6s;
constexpr Duration kTallyTimeout = 35s;  // Longer than a node tries.
constexpr Duration kConnectTimeout = 1s;
constexpr std::uint64_t kTravelCounters = 6;  // Spread over partitions, so that one may lag.
constexpr std::uint64_t kVisitsAtOnce = 8;    // The mean number of requests before moving on.
constexpr std::uint64_t kTravellersPerMachine = 3;
constexpr std::int64_t kNanosPerMilli = 1'000'000;

std::string name_of(std::uint64_t counter) {
    return "level" + std::to_string(counter);
}

// A missing key counts as 0.
std::optional<std::uint64_t> count_in(const RespValue& value) {
    if (value.kind == RespValue::Kind::kNull) {
        return 0;
    }
    std::uint64_t count = 0;
    const char* const end = value.text.data() + value.text.size();
    return std::from_chars(value.text.data(), end, count).ptr == end ? std::optional(count)
                                                                     : std::nullopt;
}

class Travellers final : public Workload {
public:
    using Workload::Workload;

    void start_on_client(world::Scope& tasks, World& world) override {
        for (std::uint64_t i = 0; i < kTravellersPerMachine; ++i) {
            tasks.spawn("traveller", travel(world));
        }
        if (run_.disasters) {
            tasks.spawn("tally", keep_tally(world, "default"));
            tasks.spawn("tally", keep_tally(world, "quorum"));
        }
    }

    void check() override {
        bed_.violate(unreported_);
        if (bed_.has_lost_writes()) {
            return;
        }
        if (protected_was_told_) {
            bed_.violate("a session with protected writes got LOST, but no write was lost");
        }
        bed_.violate(history::check_levels(visits_));
        levels_checked_ = answers_;
    }

private:
    struct Traveller {
        World& world;
        RespClient connection;
        std::uint64_t session = 0;
        std::string token = {};  // From the last answer.
    };

    struct Answer {
        RespValue value;
        std::optional<std::int64_t> age;  // The maximal age that the answer claims.
    };

    Task<void> travel(World& world) {
        Traveller traveller{world, RespClient(world)};
        for (;;) {
            co_await world.sleep_for(up_to(world.rng(), kTravellerPause));
            if (bed_.is_quiet()) {
                continue;
            }
            if (!traveller.connection.is_connected() || world.rng().below(kVisitsAtOnce) == 0) {
                co_await reconnect(traveller);
            } else if (world.rng().below(3) == 0) {
                co_await count(traveller);
            } else if (world.rng().below(6) == 0) {
                co_await look_around(traveller);
            } else {
                co_await read(traveller);
            }
        }
    }

    Task<void> reconnect(Traveller& traveller) {
        const std::string& endpoint =
            bed_.layout.endpoints[traveller.world.rng().below(bed_.layout.endpoints.size())];
        if (!co_await traveller.connection.connect(endpoint, kConnectTimeout)) {
            co_return;
        }
        if (traveller.token.empty()) {
            traveller.session = ++sessions_;
        } else if (!co_await traveller.connection.ask({"SESSION", traveller.token},
                                                      kTravellerTimeout)) {
            traveller.connection.hang_up();
        }
    }

    // Returns nullopt for an error or a missing answer.
    // The token comes in the answer's certificate, so a traveller gets both or neither.
    Task<std::optional<Answer>> ask(Traveller& traveller, std::vector<std::string> words) {
        auto reply = co_await traveller.connection.ask(std::move(words), kTravellerTimeout);
        if (!reply || reply->items.size() != 2 || reply->items[0].kind == RespValue::Kind::kError) {
            co_return std::nullopt;
        }
        ++answers_;
        traveller.token = member_of(reply->items[1], "session").text;
        Answer answer{.value = std::move(reply->items[0]), .age = {}};
        const RespValue& age = member_of(reply->items[1], "age_ms");
        if (age.kind == RespValue::Kind::kInteger) {
            answer.age = age.integer * kNanosPerMilli;
        }
        co_return answer;
    }

    Task<void> count(Traveller& traveller) {
        const std::uint64_t key = traveller.world.rng().below(kTravelCounters);
        const std::size_t place = visits_.size();
        visits_.push_back({.session = traveller.session,
                           .key = key,
                           .increments = true,
                           .called = bed_.now().count(),
                           .returned = {}});
        const auto answer = co_await ask(traveller, {"WITH", "CERTIFICATE", "INCR", name_of(key)});
        if (answer) {
            visits_[place].returned = bed_.now().count();
            visits_[place].count = static_cast<std::uint64_t>(answer->value.integer);
        }
    }

    Task<void> read(Traveller& traveller) {
        static constexpr std::pair<Promise, std::string_view> kLevels[] = {
            {Promise::kSession, "session"},   {Promise::kSession, "session"},
            {Promise::kSession, "session"},   {Promise::kBounded, "bounded"},
            {Promise::kEventual, "eventual"}, {Promise::kStrong, "strong"},
            {Promise::kSession, "causal"},    {Promise::kStrong, "quorum"}};
        base::Rng& rng = traveller.world.rng();
        const auto& [promise, level] = kLevels[rng.below(std::size(kLevels))];
        Visit visit{.session = traveller.session,
                    .key = rng.below(kTravelCounters),
                    .promise = promise,
                    .called = bed_.now().count(),
                    .returned = {}};
        visit.may_vanish = run_.disasters && promise == Promise::kEventual;
        // Often read several counters at once. They may be in different partitions.
        const std::uint64_t count = rng.below(2) == 0 ? 1 : 1 + rng.below(kTravelCounters);
        std::vector<std::string> words{"WITH", std::string(level)};
        if (promise == Promise::kBounded) {
            const std::int64_t age_max = rng.between(10, 2000);
            visit.age_max = age_max * kNanosPerMilli;
            words.push_back(std::to_string(age_max) + "ms");
        }
        words.emplace_back("CERTIFICATE");
        words.emplace_back(count == 1 ? "GET" : "MGET");
        for (std::uint64_t i = 0; i < count; ++i) {
            words.push_back(name_of((visit.key + i) % kTravelCounters));
        }
        const auto answer = co_await ask(traveller, std::move(words));
        visit.returned = bed_.now().count();
        for (std::uint64_t i = 0; answer && i < count; ++i) {
            const RespValue& value = count == 1 ? answer->value : answer->value.items.at(i);
            if (const auto seen = count_in(value)) {
                visit.count = *seen;
                visit.age = answer->age;
                visits_.push_back(visit);
            }
            visit.key = (visit.key + 1) % kTravelCounters;
        }
    }

    // Lists the counters, or reads one as of a moment ago. The session counts as having seen the
    // result.
    Task<void> look_around(Traveller& traveller) {
        const bool lists = traveller.world.rng().below(2) == 0;
        Visit visit{.session = traveller.session,
                    .key = traveller.world.rng().below(kTravelCounters),
                    .promise = Promise::kEventual,
                    .called = bed_.now().count(),
                    .returned = {}};
        const auto words =
            lists ? std::vector<std::string>{"KEYS", "level*"}
                  : std::vector<std::string>{"ASOF", "-1ms", "GET", name_of(visit.key)};
        const auto answer = co_await traveller.connection.ask(words, kTravellerTimeout);
        const auto token = co_await traveller.connection.ask({"SESSION"}, kTravellerTimeout);
        if (!answer || !token || answer->kind == RespValue::Kind::kError) {
            co_return;
        }
        ++answers_;
        traveller.token = token->text;
        visit.returned = bed_.now().count();
        const auto add = [&](std::uint64_t key, std::uint64_t count) {
            visit.key = key;
            visit.count = count;
            visits_.push_back(visit);
        };
        if (!lists) {
            add(visit.key, count_in(*answer).value_or(0));
            co_return;
        }
        for (std::uint64_t key = 0; key < kTravelCounters; ++key) {
            if (std::ranges::find(answer->items, name_of(key), &RespValue::text) !=
                answer->items.end()) {
                add(key, 1);
            }
        }
    }

    Task<void> keep_tally(World& world, std::string write_level) {
        Traveller traveller{world, RespClient(world)};
        const std::string key = "tally" + std::to_string(++tallies_);
        for (std::uint64_t least = 0; !bed_.is_quiet(); co_await world.sleep_for(kTravellerPause)) {
            if (!traveller.connection.is_connected()) {
                co_await reconnect(traveller);
                continue;
            }
            const bool writes = world.rng().below(2) == 0;
            std::vector<std::string> words = {"WITH",
                                              world.rng().below(2) == 0 ? "session" : "strong",
                                              "WRITE",
                                              write_level,
                                              "CERTIFICATE",
                                              writes ? "INCR" : "GET",
                                              key};
            const auto reply = co_await traveller.connection.ask(std::move(words), kTallyTimeout);
            if ((reply ? reply->items.at(0).text : reply.error().detail).starts_with("LOST ")) {
                ++losses_told_;
                protected_was_told_ = protected_was_told_ || write_level != "quorum";
                least = 0;
            }
            if (!reply || reply->items.at(0).kind == RespValue::Kind::kError) {
                continue;
            }
            traveller.token = member_of(reply->items.at(1), "session").text;
            const RespValue& value = reply->items[0];
            const std::uint64_t count =
                writes ? static_cast<std::uint64_t>(value.integer) : count_in(value).value_or(0);
            if (count < least + (writes ? 1 : 0)) {
                unreported_.push_back(
                    fmt::format("a loss was not reported: {} was {}, but {} answered {} at {} ms",
                                key, least, writes ? "INCR" : "GET", count, bed_.now() / 1ms));
            }
            least = writes ? count : least;
        }
    }

    std::vector<Visit> visits_;
    std::uint64_t sessions_ = 0;
    std::size_t answers_ = 0;
    std::uint64_t tallies_ = 0;
    std::vector<std::string> unreported_;
    bool protected_was_told_ = false;
    std::uint64_t& levels_checked_ = bed_.counter("levels checked");
    std::uint64_t& losses_told_ = bed_.counter("LOST errors");
};

}  // namespace

std::unique_ptr<Workload> make_travellers(Testbed& bed) {
    return std::make_unique<Travellers>(bed);
}

}  // namespace distkv::workloads
