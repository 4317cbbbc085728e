// One client copies the default keyspace under load, as a backup does, and restores it into a
// keyspace with other partitions, up to a random moment. It uses any server, and sends old batches
// again. At the end it compares the restored keys with a feed that it has replayed up to that
// moment. Each batch also counts itself, in two partitions at once.

#include "admin/calls.h"
#include "admin/keyspaces/new_keyspace.h"
#include "commands/copies/pieces.h"
#include "workloads/support/replayed.h"
#include "workloads/support/transactions.h"

namespace distkv::workloads {

using commands::Fill;
using wire::RespValue;

namespace {

constexpr std::string_view kRestoredKeyspace = "restored";

class Restores final : public Transacting {
public:
    using Transacting::Transacting;

    void configure(NodeId node, node::AssemblyOptions& options) override {
        options.http.endpoint = http_endpoint_of(node);
    }

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("tend_restored", tend(running));
    }

    void start_on_client(world::Scope& tasks, World& world) override {
        if (client_ == NodeId{} || client_ == world.node()) {
            client_ = world.node();
            tasks.spawn("restore", restore(world));
        }
    }

private:
    // It survives the crashes of its client.
    struct Attempt {
        std::uint64_t run = 0;  // 0: the keyspace must be emptied first.
        std::string cursor = "snapshot";
        std::vector<Fill> batches = {};
        std::size_t sent = 0;
        bool had_mark = false;
        std::optional<Hlc> moment = {};  // Set once the last batch is made.

        [[nodiscard]] bool is_done() const { return moment && sent == batches.size(); }
    };

    // Creates the keyspace, and lets readers in once it is filled. After the comparison it lets
    // writers in, so that the restored sagas go on. No operator looks after it.
    Task<void> tend(node::Running& running) {
        for (;; co_await running.world.sleep_for(500ms)) {
            const directory::State& state = running.directory.state();
            const auto id = state.keyspace_named(kRestoredKeyspace);
            if (running.directory.leads_in_term() == 0 || bed_.joined.size() < run_.nodes) {
                continue;
            }
            if (id) {
                const directory::Keyspace& keyspace = *state.find(*id);
                for (const directory::Failover& failover : keyspace.failovers) {
                    has_lost_ = has_lost_ || failover.lossy > 0;
                }
                using enum model::Access;
                const model::Access next = keyspace.access == kClosed ? kReadOnly : kReadWrite;
                if (keyspace.access != next &&
                    (next == kReadOnly ? attempt_.is_done() : is_compared_ && !bed_.is_quiet())) {
                    co_await submit(
                        running,
                        directory::set_policy(*id, keyspace, &directory::Policy::access, next), 3s);
                }
            } else if (auto command = admin::planned({.name = std::string(kRestoredKeyspace),
                                                      .partitions = 2,
                                                      .replication = bed_.layout.replicas},
                                                     running.clock, state, running.probes)) {
                command->policy.access = model::Access::kClosed;
                command->policy.protection =
                    run_.disasters
                        ? directory::Protection{.failover = directory::FailoverRule::kAlways}
                        : directory::Protection{.acknowledge = directory::Acknowledge::kAsync};
                co_await submit(running, *std::move(command), 3s);
            }
        }
    }

    admin::CopiesClient copies_of(World& world, std::string_view keyspace) const {
        const auto send = [this, &world](admin::HttpQuestion question) {
            question.endpoint = http_endpoint_of({1 + world.rng().below(run_.nodes)});
            return admin::http_call(world, std::move(question),
                                    time::Budget::starting(world.mono_now(), kTimeout));
        };
        return {world, send, std::string(keyspace)};
    }

    Task<void> restore(World& world) {
        while (feed_cursor_ == "snapshot" && !have_all_a_journal(bed_)) {
            co_await world.sleep_for(200ms);
        }
        RespClient client(world);
        while (!first_mark_) {
            co_await read_feed(world, client);
        }
        const auto gap = attempt_.run == 0 ? run_.length / 4 : 1ms;
        co_await pause(world, gap);
        for (; !attempt_.is_done(); co_await pause(world, 1s)) {
            // A node refuses a fill while its disk is full, and notices new room within a second.
            const bool may_be_full = bed_.planet.stage().now() < bed_.planet.heals_at() + 1s;
            const Result<void> step = co_await step_on(world);
            if (!step && may_be_full && step.error().detail.contains("have free disk space")) {
                continue;
            }
            if (!step && step.error().code != Errc::kRetry && step.error().code != Errc::kUnknown &&
                step.error().code != Errc::kNotFound &&
                !step.error().detail.contains("use another node")) {
                troubles_.push_back(step.error().detail);
                attempt_ = {};
            }
        }
        while (mark_ < *attempt_.moment) {
            co_await read_feed(world, client);
        }
        while (!is_compared_) {
            is_compared_ = co_await compare(world);
            co_await pause(world, 1s);
        }
        // Some compensations wait for this clock (sagas.cc), which stands still in the copy.
        const std::vector<Words> select{{"SELECT", std::string(kRestoredKeyspace)}};
        const std::vector<Words> wind{{"ZADD", "saga-clock", std::to_string(INT32_MAX - 1), "now"}};
        for (bool is_wound = false; !is_wound && !is_settled(); co_await pause(world, 1s)) {
            if (co_await connect(client, world.rng().next(), select)) {
                is_wound = (co_await ask(client, wind)).back().has_value();
            }
        }
    }

    Task<Result<void>> step_on(World& world) {
        const admin::CopiesClient target = copies_of(world, kRestoredKeyspace);
        if (attempt_.run == 0) {
            // A FLUSHDB that was not answered may come late, so the first attempt does without.
            if (!troubles_.empty()) {
                CO_TRY(co_await target.empty());
            }
            attempt_.run = 1 + troubles_.size();
        }
        if (attempt_.sent == attempt_.batches.size()) {
            take(CO_TRY(co_await copies_of(world, "default").read(attempt_.cursor)), world.rng());
        }
        if (attempt_.sent > 0 && world.rng().below(2) == 0) {
            CO_TRY(co_await target.fill(attempt_.batches[world.rng().below(attempt_.sent)]));
        }
        CO_TRY(co_await target.fill(attempt_.batches[attempt_.sent]));
        ++attempt_.sent;
        co_return Result<void>();
    }

    // A moment may be any stamp from the first mark on.
    void take(const service::CopyPage& page, base::Rng& rng) {
        const bool had_mark = attempt_.had_mark;
        if (had_mark && !page.changes.empty() && page.changes.front().at >= *first_mark_ &&
            rng.below(4) == 0) {
            const Hlc at = page.changes[rng.below(page.changes.size())].at;
            attempt_.moment = at <= *page.mark ? std::optional(at) : std::nullopt;
        } else if (page.mark >= first_mark_ && (rng.below(8) == 0 || bed_.is_quiet())) {
            attempt_.moment = page.changes.empty() || page.changes.back().at <= *page.mark
                                  ? page.mark
                                  : std::nullopt;
        }
        const std::uint64_t from = attempt_.batches.empty() ? 0 : attempt_.batches.back().until;
        Fill batch{attempt_.run, from, from};
        for (const model::Change& change : page.changes) {
            if (change.at <= attempt_.moment.value_or(time::kHlcMax)) {
                batch.steps.push_back({++batch.until, commands::write_piece(change)});
            }
        }
        batch.steps.push_back({++batch.until, {"RPUSH", key_on(0, "batches"), "1"}});
        batch.steps.push_back(
            {++batch.until, {"RPOPLPUSH", key_on(0, "batches"), key_on(1, "batches")}});
        attempt_.batches.push_back(std::move(batch));
        attempt_.cursor = page.cursor;
        attempt_.had_mark = page.mark.has_value();
    }

    Task<void> read_feed(World& world, RespClient& client) {
        co_await pause(world, 200ms);
        if (!co_await stay_connected(world, client)) {
            co_return;
        }
        const std::vector<Words> request{{"FEED", "FROM", feed_cursor_, "COUNT", "1000"}};
        const auto reply = (co_await ask(client, request)).back();
        if (!reply) {
            co_return;
        }
        std::ranges::copy(member_of(*reply, "changes").items, std::back_inserter(changes_));
        feed_cursor_ = member_of(*reply, "cursor").text;
        if (const RespValue& mark = member_of(*reply, "mark"); !mark.text.empty()) {
            mark_ = stamp_of(mark);
            first_mark_ = first_mark_.value_or(mark_);
        }
    }

    // Returns whether all reads were answered.
    Task<bool> compare(World& world) {
        std::vector<RespValue> until_then;
        std::ranges::copy_if(changes_, std::back_inserter(until_then), [this](const auto& one) {
            return stamp_of(member_of(one, "time")) <= *attempt_.moment;
        });
        std::map<std::string, Replayed> keys = replay(until_then);
        for (const RespValue& change : changes_) {
            keys.try_emplace(member_of(change, "key").text);  // It came later.
        }
        std::erase_if(keys, [](const auto& at) { return at.second.expires; });
        std::vector<Words> reads{{"LLEN", key_on(1, "batches")}};
        for (const auto& [key, replayed] : keys) {
            reads.push_back(replayed.read(key));
        }
        RespClient client(world);
        std::vector<Words> greeting{{"SELECT", std::string(kRestoredKeyspace)},
                                    {"CONSISTENCY", "strong"}};
        if (!co_await connect(client, world.rng().next(), std::move(greeting))) {
            co_return false;
        }
        const Replies found = co_await ask(client, reads);
        if (!std::ranges::all_of(found, [](const auto& one) {
                return one || one.error().detail.starts_with("WRONGTYPE");
            })) {
            co_return false;
        }
        if (std::cmp_not_equal(found[0]->integer, attempt_.batches.size())) {
            violate(fmt::format("a restore has applied {} batches, not {}", found[0]->integer,
                                attempt_.batches.size()));
        }
        for (std::size_t i = 1; i < reads.size(); ++i) {
            if (!found[i] || !keys[reads[i][1]].equals(*found[i])) {
                violate(fmt::format("a restore differs from the feed in '{}'", reads[i][1]));
            }
        }
        count("restored keys compared", keys.size());
        co_return true;
    }

    void check_at_end(bool all_healed) override {
        count("restores compared", is_compared_ ? 1 : 0);
        if (!troubles_.empty() && bed_.facts.failovers.empty()) {
            violate("a restore was refused: " + troubles_.front());
        }
        if (all_healed && is_calm_run(run_) && !run_.disasters && !is_compared_) {
            violate("a restore has not come to its end");
        }
    }

    [[nodiscard]] bool is_excused() const override { return bed_.has_lost_writes() || has_lost_; }

    NodeId client_;
    Attempt attempt_;
    std::vector<std::string> troubles_;
    bool has_lost_ = false;  // The restored keyspace may have.
    bool is_compared_ = false;

    // The feed that it is compared with.
    std::string feed_cursor_ = "snapshot";
    std::vector<RespValue> changes_;
    std::optional<Hlc> first_mark_;
    Hlc mark_;
};

}  // namespace

std::unique_ptr<Workload> make_restores(Testbed& bed) {
    return std::make_unique<Restores>(bed);
}

}  // namespace distkv::workloads
