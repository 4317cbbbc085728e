// Clients run sagas whose steps and compensations append their names to a journal. Some steps write
// and then fail. Some compensations do so for a while. Some sagas are sent to two nodes at once. No
// client comes back for a saga whose answer it has missed.
//
// - A saga's journal always matches its position: each step and compensation once, and in order.
// - A saga is compensated only if one of its steps fails.
// - After the healing every saga has ended.

#include "workloads/support/transactions.h"

namespace distkv::workloads {

using wire::RespValue;

namespace {

constexpr Duration kSagaPause = 2s;
constexpr Duration kCompensationFailsFor = 1500ms;
constexpr std::int64_t kStepsOfSagaMax = 4;

// Fails unless the clients' clock has reached ARGV[2].
constexpr std::string_view kAppendsThenChecks =
    "redis.call('rpush', KEYS[1], ARGV[1]) "
    "if tonumber(redis.call('zscore', 'saga-clock', 'now') or 0) < tonumber(ARGV[2]) then "
    "  return redis.error_reply('EARLY it is too early') "
    "end";

struct PlannedSaga {
    std::string id;
    std::string journal;
    std::int64_t steps = 0;
    std::int64_t fails = 0;         // The step that does, from 1 on; or 0.
    std::int64_t lacks_undo = 0;    // The step that has no compensation; or 0.
    std::int64_t undo_from_ms = 0;  // The first step's compensation fails until then.
    bool is_acknowledged = false;

    [[nodiscard]] Words show() const { return {"SAGA", "SHOW", id}; }
    [[nodiscard]] Words read_journal() const { return {"LRANGE", journal, "0", "-1"}; }

    [[nodiscard]] Words words() const {
        Words all{"SAGA", "RUN", id};
        const auto add = [&](std::string kind, std::int64_t step, std::int64_t from_ms) {
            const std::string entry = kind + std::to_string(step);
            const Words command = from_ms == 0
                                      ? Words{"RPUSH", journal, entry}
                                      : Words{"EVAL", std::string(kAppendsThenChecks), "1", journal,
                                              entry,  std::to_string(from_ms)};
            all.insert(all.end(), {std::move(kind), std::to_string(command.size())});
            all.insert(all.end(), command.begin(), command.end());
        };
        for (std::int64_t step = 1; step <= steps; ++step) {
            add("STEP", step, step == fails ? INT32_MAX : 0);
            if (step != lacks_undo) {
                add("UNDO", step, step == 1 ? undo_from_ms : 0);
            }
        }
        return all;
    }

    [[nodiscard]] Words journal_at(std::int64_t position, bool has_failed) const {
        Words entries;
        const std::int64_t reached = has_failed ? fails - 1 : position;
        for (std::int64_t step = 1; step <= reached; ++step) {
            entries.push_back(fmt::format("STEP{}", step));
        }
        for (std::int64_t step = reached; step > position; --step) {
            if (step != lacks_undo) {
                entries.push_back(fmt::format("UNDO{}", step));
            }
        }
        return entries;
    }
};

class Sagas final : public Transacting {
public:
    using Transacting::Transacting;

    void start_on_client(world::Scope& tasks, World& world) override {
        tasks.spawn("saga_client", run_sagas(world));
        tasks.spawn("saga_clock", keep_clock(world));
    }

private:
    PlannedSaga& plan_saga(base::Rng& rng) {
        PlannedSaga& saga = sagas_.emplace_back();
        saga.id = fmt::format("saga{}", sagas_.size());
        saga.journal = rng.below(3) == 0 ? fmt::format("{{{}}}journal", saga.id)
                                         : key_on(rng.below(2), saga.id + "journal");
        saga.steps = rng.between(1, kStepsOfSagaMax);
        saga.fails = rng.below(2) == 0 ? 0 : rng.between(1, saga.steps);
        saga.lacks_undo = rng.between(0, 2 * saga.steps);
        saga.undo_from_ms = rng.below(3) == 0 ? (bed_.now() + kCompensationFailsFor) / 1ms : 0;
        return saga;
    }

    Task<void> run_sagas(World& world) {
        RespClient client(world);
        RespClient twin(world);
        for (; !bed_.is_quiet(); co_await rest(world, kSagaPause)) {
            PlannedSaga& saga = plan_saga(world.rng());
            world::Scope both(world.scheduler());
            if (world.rng().below(4) == 0) {
                both.spawn("saga_twin", send(world, twin, saga));
            }
            co_await send(world, client, saga);
            co_await both.join();
            co_await audit(world, client, sagas_.back());
        }
        co_await until_settled(world);
        co_await audit_ended(world, client);
    }

    Task<void> send(World& world, RespClient& client, PlannedSaga& saga) {
        if (co_await stay_connected(world, client, "strong")) {
            std::vector<Words> requests{saga.words()};
            const auto reply = co_await ask_last(client, std::move(requests));
            saga.is_acknowledged = saga.is_acknowledged || reply;
        }
    }

    // It goes on until no compensation fails any more.
    Task<void> keep_clock(World& world) {
        RespClient client(world);
        while (clock_ < bed_.quiet_from() + kCompensationFailsFor) {
            if (co_await stay_connected(world, client)) {
                const Duration now = bed_.now();
                std::vector<Words> requests{
                    Words{"ZADD", "saga-clock", "GT", std::to_string(now / 1ms), "now"}};
                if (co_await ask_last(client, std::move(requests))) {
                    clock_ = std::max(clock_, now);
                }
            }
            co_await pause(world, kSagaPause);
        }
    }

    // `saga` is a copy, as of before the read. It may still be running.
    Task<void> audit(World& world, RespClient& client, PlannedSaga saga) {
        if (co_await stay_connected(world, client, "strong")) {
            std::vector<Words> reads{saga.show(), saga.read_journal()};
            if (const auto reply = co_await ask_last(client, in_multi(std::move(reads)))) {
                judge(saga, reply->items.at(0), reply->items.at(1));
            }
        }
    }

    // The journal of a saga that has ended stays as it is, so this needs no transaction.
    Task<void> audit_ended(World& world, RespClient& client) {
        if (!co_await stay_connected(world, client, "strong")) {
            co_return;
        }
        std::vector<Words> shows;
        std::vector<Words> reads;
        for (const PlannedSaga& saga : sagas_) {
            shows.push_back(saga.show());
            reads.push_back(saga.read_journal());
        }
        const Replies shown = co_await ask(client, std::move(shows));
        const Replies journals = co_await ask(client, std::move(reads));
        for (std::size_t i = 0; i < shown.size(); ++i) {
            const std::string state = shown[i] ? state_in(*shown[i]) : "";
            if (journals[i] && (state == "done" || state == "compensated")) {
                judge(sagas_[i], *shown[i], *journals[i]);
                count(state + " sagas checked");
            }
        }
    }

    // Empty if there is no such saga.
    static std::string state_in(const RespValue& shown) {
        return shown.items.empty() ? "" : shown.items.at(3).text;
    }

    void judge(const PlannedSaga& saga, const RespValue& shown, const RespValue& journal) {
        const std::string state = state_in(shown);
        const bool exists = !state.empty();
        const std::int64_t position = exists ? shown.items.at(5).integer : 0;
        const bool has_failed = state.starts_with("compensat");
        Words entries;
        std::ranges::transform(journal.items, std::back_inserter(entries), &RespValue::text);
        if (entries != saga.journal_at(position, has_failed)) {
            violate(fmt::format("the journal {} does not match its saga {}", to_string(journal),
                                to_string(shown)));
        }
        if (saga.fails == 0 ? has_failed : position >= saga.fails) {
            violate("a saga has gone the wrong way: " + to_string(shown));
        }
        if (!exists && saga.is_acknowledged) {
            violate(saga.id + " was acknowledged, and is gone");
        }
    }

    void check_at_end(bool all_healed) override {
        for (const auto& [node, running] : bed_.reactors) {
            for (const auto& [group, machine] : running->store.machines()) {
                const partition::Record& record = machine->now();
                if (all_healed && record.counts.sagas != 0 && record.state.is_home() &&
                    record.state.access == model::Access::kReadWrite &&
                    running->partitions.replicas.lead_now(group)) {
                    violate(fmt::format("group {} is left with {} sagas that have not ended", group,
                                        record.counts.sagas));
                }
            }
        }
    }

    std::deque<PlannedSaga> sagas_;
    Duration clock_{};  // The latest time that the cluster has acknowledged.
};

}  // namespace

std::unique_ptr<Workload> make_sagas(Testbed& bed) {
    return std::make_unique<Sagas>(bed);
}

}  // namespace distkv::workloads
