// Each client appends to event streams of its own, and ranks a hash of its own, often in one
// transaction. One client creates a view and an index under that load, and rebuilds them now and
// then. The view counts the events of each stream, and of all together. The checks are:
//
//  - After VIEW WAIT, the view has the session's event. It has counted no event twice.
//  - INDEX shows the session's last rank, and no other.
//  - A reader of the view never goes back, not even at a rebuild, unless it has heard LOST.
//  - At the end, both equal their source. That holds after a failover with loss too.
#include "admin/api/views.h"

#include "workloads/support/operating.h"
#include "workloads/support/replayed.h"
#include "workloads/support/transactions.h"

namespace distkv::workloads {

using wire::RespValue;

namespace {

// The state of a stream is its count and its version, which must be the same.
constexpr const char* kTallies =
    "#!lua name=tallies\n"
    "redis.register_function('tally_keys', function(event) return {event.stream, 'all'} end)\n"
    "redis.register_function('tally', function(state, event) "
    "return {(state and state[1] or 0) + 1, event.key == 'all' and 0 or event.version} end)";

class Views final : public Transacting {
public:
    using Transacting::Transacting;

    void start_on_client(world::Scope& tasks, World& world) override {
        tasks.spawn("view_writer", write_and_wait(world));
        if (keeper_ == NodeId{} || keeper_ == world.node()) {
            keeper_ = world.node();
            tasks.spawn("view_keeper", keep(world));
            tasks.spawn("view_reader", read_total(world));
        }
    }

private:
    static std::string stream_of(std::uint64_t number) {
        return key_on(number, fmt::format("tallied:{}", number));
    }
    static std::string hash_of(std::uint64_t number) {
        return key_on(number + 1, fmt::format("ranked:{}", number));
    }
    static std::string tally_of(std::int64_t events, std::int64_t version) {
        return events == 0 ? "" : fmt::format("[{},{}]", events, version);
    }

    // After an unknown outcome it takes new keys, so each key has one writer at a time.
    Task<void> write_and_wait(World& world) {
        base::Rng& rng = world.rng();
        RespClient client(world);
        for (std::uint64_t number = keys_++; !bed_.is_quiet(); co_await rest(world, 800ms)) {
            if (!co_await stay_connected(world, client, "session")) {
                continue;
            }
            const std::string rank = std::to_string(++ranks_);
            std::vector<Words> writes{{"EAPPEND", stream_of(number), "ANY", rank, "added", "1"},
                                      {"HSET", hash_of(number), "rank", rank}};
            const bool is_atomic = rng.below(2) == 0;
            writes = is_atomic ? in_multi(std::move(writes)) : writes;
            const Replies replies = co_await ask(client, std::move(writes));
            const bool is_done = std::ranges::all_of(replies, &Result<RespValue>::has_value);
            if (is_done && rng.below(2) == 0) {
                const auto version =
                    (is_atomic ? replies.back()->items.at(0) : *replies[0]).integer;
                co_await read_own_writes(client, number, version, rank);
            }
            number = is_done && rng.below(16) != 0 ? number : keys_++;
        }
    }

    Task<void> read_own_writes(RespClient& client, std::uint64_t number, std::int64_t version,
                               std::string rank) {
        const std::vector<Words> reads{{"INDEX", "ranks", "-", "+", "COUNT", "1000"},
                                       {"VIEW", "WAIT", "tallies"},
                                       {"SELECT", "tallies"},
                                       {"GET", stream_of(number)},
                                       {"SELECT", "default"}};
        const Replies found = co_await ask(client, reads, 3 * kTimeout);
        if (!found[4]) {
            client.hang_up();
        }
        if (found[0] && ranks_in(*found[0])[hash_of(number)] != rank) {
            stale_.push_back(fmt::format("an index lacks the rank {} of its session", rank));
        }
        if (found[1] && found[2] && found[3] && found[3]->text != tally_of(version, version)) {
            stale_.push_back(fmt::format("a view has '{}' for its session's version {}",
                                         found[3]->text, version));
        }
        count("sessions that waited for an index", found[0] ? 1 : 0);
        count("sessions that waited for a view", found[1] && found[3] ? 1 : 0);
    }

    // Its session lasts as long as its connection.
    Task<void> read_total(World& world) {
        const std::vector<Words> greeting{{"CONSISTENCY", "session"}, {"SELECT", "tallies"}};
        const std::vector<Words> read{{"GET", "all"}};
        RespClient client(world);
        for (std::int64_t seen = 0; !is_healed(); co_await pause(world, 400ms)) {
            if (!client.is_connected()) {
                seen = 0;
                co_await connect(client, world.rng().next(), greeting);
            } else if (const auto reply = (co_await ask(client, read)).back()) {
                const std::int64_t total = reply->text.empty() ? 0 : std::stoll(&reply->text[1]);
                if (total < std::exchange(seen, total)) {
                    stale_.push_back(fmt::format("a reader of a view went back to {}", total));
                }
                count("totals of a view read");
            } else if (reply.error().detail.starts_with("LOST ")) {
                seen = 0;  // A view can fail over with loss even if its source has lost nothing.
            }
        }
    }

    std::map<std::string, std::string> ranks_in(const RespValue& page) {
        std::map<std::string, std::string> ranks;
        for (const RespValue& each : member_of(page, "keys").items) {
            if (!ranks.emplace(member_of(each, "key").text, member_of(each, "term").text).second) {
                violate("an index has a key twice");
            }
        }
        return ranks;
    }

    template <class Request>
    Task<bool> call(World& world, admin::Operation<Request, admin::Changed> operation,
                    Request request) {
        const NodeId node{1 + world.rng().below(run_.nodes)};
        const auto said = co_await call_node(world, node, operation, request);
        co_return said || said.error().detail.contains("already exists");
    }

    // Disasters may delay the creation so long that a whole pause would leave no time to compare.
    Task<void> await_rebuild(World& world) const {
        const Duration left = bed_.quiet_from() + kTimeout - bed_.now();
        co_await world.sleep_for(std::min(up_to(world.rng(), 40s), std::max(left, {})));
    }

    Task<void> keep(World& world) {
        const admin::ViewDefinition both[] = {
            {"tallies", "default", "tallied:*", "tally", "tally_keys", {}, false, 2},
            {"ranks", "default", "ranked:*", {}, {}, "rank", false, 2}};
        RespClient client(world);
        for (co_await pause(world, run_.length / 8); created_ < 2; co_await pause(world, 1s)) {
            if (co_await stay_connected(world, client)) {
                const std::vector<Words> load{{"FUNCTION", "LOAD", "REPLACE", kTallies}};
                static_cast<void>(co_await ask(client, load));
                created_ += co_await call(world, admin::kCreateView, both[created_]) ? 1 : 0;
            }
        }
        for (co_await await_rebuild(world); !is_healed(); co_await await_rebuild(world)) {
            const admin::KeyspaceRequest one{both[world.rng().below(2)].name};
            count("views rebuilt", co_await call(world, admin::kRebuildView, one) ? 1 : 0);
        }
        for (co_await until_settled(world); !is_compared_; co_await pause(world, 1s)) {
            is_compared_ = co_await compare(world);
        }
    }

    // Returns whether all reads were answered.
    Task<bool> compare(World& world) {
        std::vector<Words> reads;
        for (std::uint64_t number = 0; number < keys_; ++number) {
            reads.push_back({"XLEN", stream_of(number)});
            reads.push_back({"HGET", hash_of(number), "rank"});
        }
        const std::size_t index = reads.size();
        reads.insert(reads.end(), {{"INDEX", "ranks", "-", "+", "COUNT", "1000"},
                                   {"VIEW", "WAIT", "tallies"},
                                   {"SELECT", "tallies"},
                                   {"GET", "all"}});
        for (std::uint64_t number = 0; number < keys_; ++number) {
            reads.push_back({"GET", stream_of(number)});
        }
        RespClient client(world);
        if (!co_await stay_connected(world, client, "strong")) {
            co_return false;
        }
        const Replies found = co_await ask(client, reads, 3 * kTimeout);
        if (!std::ranges::all_of(found, &Result<RespValue>::has_value)) {
            co_return false;
        }
        std::map<std::string, std::string> ranks = ranks_in(*found[index]);
        std::int64_t all = 0;
        for (std::uint64_t number = 0; number < keys_; ++number) {
            const std::int64_t events = found[2 * number]->integer;
            all += events;
            if (const std::string& tally = found[index + 4 + number]->text;
                tally != tally_of(events, events)) {
                violate(fmt::format("a view differs from its source: '{}' for {} events", tally,
                                    events));
            }
            if (ranks[hash_of(number)] != found[(2 * number) + 1]->text) {
                violate("an index differs from its source in " + hash_of(number));
            }
        }
        if (found[index + 3]->text != tally_of(all, 0)) {
            violate(fmt::format("a view differs from its source: '{}' for all {} events",
                                found[index + 3]->text, all));
        }
        count("events found in a view", static_cast<std::uint64_t>(all));
        co_return true;
    }

    void check_at_end(bool all_healed) override {
        count("views compared", is_compared_ ? 1 : 0);
        for (std::size_t i = 0; i < stale_.size() && !bed_.has_lost_writes(); ++i) {
            violate(stale_[i]);
        }
        if (all_healed && (run_.is_mixed || bed_.knew_the_time()) && !is_compared_) {
            violate("a view has not caught up");
        }
    }

    [[nodiscard]] bool is_excused() const override { return false; }

    NodeId keeper_;
    std::size_t created_ = 0;
    std::uint64_t keys_ = 0;
    std::uint64_t ranks_ = 0;
    std::vector<std::string> stale_;
    bool is_compared_ = false;
};

}  // namespace

std::unique_ptr<Workload> make_views(Testbed& bed) {
    return std::make_unique<Views>(bed);
}

}  // namespace distkv::workloads
