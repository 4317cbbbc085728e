// Each client owns a hash whose fields live for some seconds. It runs each command in a script that
// also returns the leader's time and all fields, so the model knows what has expired. A field must
// stay until its expiry, and must never return. After an unknown write the client takes a new hash.
#include "workloads/support/transactions.h"

namespace distkv::workloads {

namespace {

constexpr std::uint64_t kHashesPerMachine = 3;
constexpr std::string_view kRunAndShowFields = R"(
    local hash, time = KEYS[#KEYS], redis.call('TIME')
    redis.call('EXISTS', KEYS[1])
    local before = table.concat(redis.call('HKEYS', hash))
    redis.call(ARGV[1], hash, unpack(ARGV, 2))
    local names = redis.call('HKEYS', hash)
    table.sort(names)
    local shown = redis.call('EXISTS', hash) .. ' of ' .. redis.call('HLEN', hash)
    for _, name in ipairs(names) do
        shown = shown .. string.format(' %s=%s@%.0f', name, redis.call('HGET', hash, name),
                                       redis.call('HPEXPIRETIME', hash, 'FIELDS', 1, name)[1])
    end
    return {time[1] * 1000 + math.floor(time[2] / 1000), shown, before})";

struct FieldStep {
    enum Kind : std::uint8_t { kSet, kSetFor, kAdd, kExpire, kPersist, kRemove, kRead };
    Kind kind;
    std::string field;
    std::int64_t ms;

    static FieldStep draw(base::Rng& rng) {
        constexpr Kind kKinds[] = {kSet,     kSetFor, kSetFor, kSetFor, kAdd,  kAdd, kExpire,
                                   kPersist, kExpire, kRemove, kRead,   kRead, kRead};
        return {kKinds[rng.below(std::size(kKinds))], std::to_string(rng.below(3)),
                static_cast<std::int64_t>(1 + rng.below(3000))};
    }

    [[nodiscard]] Words words() const {
        const std::string number = std::to_string(ms);
        const Words of_kind[] = {{"HSET", field, number},
                                 {"HSETEX", "PX", number, "FIELDS", "1", field, number},
                                 {"HINCRBY", field, number},
                                 {"HPEXPIRE", number, "FIELDS", "1", field},
                                 {"HPERSIST", "FIELDS", "1", field},
                                 {"HDEL", field},
                                 {"HGET", field}};
        return of_kind[kind];
    }
};

struct ExpiringHash {
    static constexpr std::int64_t kStays = -1;
    struct Field {
        std::int64_t value = 0;
        std::int64_t expires_ms = kStays;
    };
    std::string key;
    std::map<std::string, Field> fields = {};
    std::int64_t last_step_ms = 0;

    // Returns how many fields have expired since the last step.
    std::size_t take(const FieldStep& step, std::int64_t now_ms) {
        using enum FieldStep::Kind;
        const std::size_t expired = std::erase_if(fields, [now_ms](const auto& each) {
            return each.second.expires_ms != kStays && each.second.expires_ms <= now_ms;
        });
        const std::int64_t until =
            step.kind == kSetFor || step.kind == kExpire ? now_ms + step.ms : kStays;
        if (step.kind == kSet || step.kind == kSetFor) {
            fields[step.field] = {step.ms, until};
        } else if (step.kind == kAdd) {
            fields[step.field].value += step.ms;
        } else if (step.kind == kRemove) {
            fields.erase(step.field);
        } else if (step.kind != kRead && fields.contains(step.field)) {
            fields[step.field].expires_ms = until;
        }
        return expired;
    }

    [[nodiscard]] std::string shown() const {
        std::string text = fmt::format("{} of {}", fields.empty() ? 0 : 1, fields.size());
        for (const auto& [name, field] : fields) {
            text += fmt::format(" {}={}@{}", name, field.value, field.expires_ms);
        }
        return text;
    }
};

class FieldLifetimes final : public Transacting {
public:
    using Transacting::Transacting;

    void start_on_client(world::Scope& tasks, World& world) override {
        for (std::uint64_t i = 0; i < kHashesPerMachine; ++i) {
            tasks.spawn("lifetimes", use_hashes(world));
        }
    }

private:
    ExpiringHash new_hash() { return {key_on(0, fmt::format("lifetimes{}.", ++hashes_))}; }

    // Whether the field may be missing although the script's time is before its deadline. A wrong
    // time that no other clock has checked may have come and gone between two steps. And once the
    // leader has removed the last field that expires, a follower may answer a read, with the time
    // of its own clock. That may just have jumped back, so the true time decides then.
    [[nodiscard]] bool may_have_gone(const ExpiringHash::Field& field, bool reads) const {
        const WallTime truth = sim::true_wall(bed_.planet.stage().now()) + bed_.facts.time_skipped;
        return field.expires_ms != ExpiringHash::kStays &&
               (!bed_.knew_the_time() ||
                (reads && field.expires_ms <= truth.time_since_epoch() / 1ms));
    }

    Task<void> use_hashes(World& world) {
        RespClient client(world);
        for (ExpiringHash hash = new_hash(); !bed_.is_quiet(); co_await rest(world, 700ms)) {
            if (co_await stay_connected(world, client, "strong")) {
                co_await take_step(client, hash, world.rng());
            }
        }
    }

    Task<void> take_step(RespClient& client, ExpiringHash& hash, base::Rng& rng) {
        const FieldStep step = FieldStep::draw(rng);
        const bool reads = step.kind == FieldStep::kRead;
        // With a first key of another partition, another leader's clock judges the fields.
        Words script{reads ? "EVAL_RO" : "EVAL", std::string(kRunAndShowFields), "2",
                     rng.below(4) == 0 ? key_on(1, hash.key) : hash.key, hash.key};
        std::ranges::move(step.words(), std::back_inserter(script));
        const Duration began = bed_.now();
        const auto reply = co_await ask_last(client, {std::move(script)});
        if (reply) {
            const std::int64_t now_ms = reply->items.at(0).integer;
            // A node that lags lengthens lifetimes by an amount that its answer does not show. And
            // if an unchecked clock is set back, fields return that were only seen expired
            // (decision 61).
            const bool went_back = now_ms < std::exchange(hash.last_step_ms, now_ms);
            if (bed_.facts.lagged_until > began || (went_back && !bed_.knew_the_time())) {
                hash = new_hash();
                co_return;
            }
            std::erase_if(hash.fields, [&](const auto& field) {
                return !reply->items.at(2).text.contains(field.first) &&
                       may_have_gone(field.second, reads);
            });
            count("fields expired", hash.take(step, now_ms));
            if (const std::string& shown = reply->items.at(1).text; shown != hash.shown()) {
                violate(fmt::format("at {} ms, {} leaves the fields '{}'; the model says '{}'",
                                    now_ms, step.words()[0], shown, hash.shown()));
            }
        } else if (!reads && outcome_of(reply) == Outcome::kUnknown) {
            hash = new_hash();
        }
    }

    std::uint64_t hashes_ = 0;
};

}  // namespace

std::unique_ptr<Workload> make_lifetimes(Testbed& bed) {
    return std::make_unique<FieldLifetimes>(bed);
}

}  // namespace distkv::workloads
