// Transactions increment two counters of different partitions together. Sessions in all regions
// read them in turn, from the nearest branch. A session that has seen a transaction's write to one
// must not miss its write to the other, so the numbers that it reads never decrease.

#include "workloads/support/transactions.h"

namespace distkv::workloads {

namespace {

constexpr Duration kPairWriterPause = 800ms;
constexpr Duration kPairReaderPause = 300ms;
constexpr std::uint64_t kPairReadsAtOnce = 4;
constexpr std::uint64_t kPairVisits = 10;  // Of one session.

class CounterPairs final : public Transacting {
public:
    using Transacting::Transacting;

    void start_on_client(world::Scope& tasks, World& world) override {
        tasks.spawn("pair writer", write(world));
        tasks.spawn("pair reader", read(world));
    }

private:
    Task<void> write(World& world) {
        RespClient client(world);
        for (; !bed_.is_quiet(); co_await rest(world, kPairWriterPause)) {
            const std::uint64_t first = world.rng().below(2);
            // It does not use INCR, because the short way of a GET takes only plain strings.
            constexpr const char* kRaisesBoth =
                "local n = (redis.call('get', KEYS[1]) or 0) + 1 "
                "redis.call('set', KEYS[1], n) redis.call('set', KEYS[2], n)";
            std::vector<Words> requests{
                Words{"EVAL", kRaisesBoth, "2", keys_.at(first), keys_.at(1 - first)}};
            if (co_await stay_connected(world, client)) {
                static_cast<void>(co_await ask_last(client, std::move(requests)));
            }
        }
    }

    Task<void> read(World& world) {
        for (; !bed_.is_quiet(); co_await rest(world, kPairReaderPause)) {
            RespClient client(world);
            std::int64_t seen = 0;
            co_await stay_connected(world, client, "session");
            for (std::uint64_t n = 0; n < kPairVisits && client.is_connected(); ++n) {
                co_await visit(client, world.rng().next(), seen);
                co_await pause(world, kPairReaderPause);
            }
        }
    }

    Task<void> visit(RespClient& client, std::uint64_t drawn, std::int64_t& seen) {
        // A blind write makes the session wait for more in that slot than in the other.
        if (drawn / 2 % 2 == 0) {
            std::vector<Words> note{Words{"SET", "{" + keys_.at(drawn % 2) + "}note", "x"}};
            static_cast<void>(co_await ask_last(client, std::move(note)));
        }
        for (std::uint64_t n = 0; n < kPairReadsAtOnce; ++n) {
            const std::string& key = keys_.at((drawn + n) % 2);
            std::vector<Words> get{Words{"GET", key}};
            const auto reply = co_await ask_last(client, std::move(get));
            if (!reply) {
                continue;
            }
            if (integer_of(*reply) < seen) {
                violate(fmt::format("a session has seen transaction {}, but finds {} at {}", seen,
                                    key, integer_of(*reply)));
            }
            seen = integer_of(*reply);
            count("pairs of counters checked");
        }
    }

    const std::array<std::string, 2> keys_{key_on(0, "paired"), key_on(1, "paired")};
};

}  // namespace

std::unique_ptr<Workload> make_counter_pairs(Testbed& bed) {
    return std::make_unique<CounterPairs>(bed);
}

}  // namespace distkv::workloads
