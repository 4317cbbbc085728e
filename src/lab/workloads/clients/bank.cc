// Tellers move money between accounts of different partitions. Some accounts are strings, and some
// are fields of hashes. One is hot, so that batches form. All begin at 0, and may go below it.
//
// - The sum is 0 in every transaction and snapshot that reads all accounts.
// - A coin moves between purses, which are collections. Each snapshot finds it in exactly one.
// - In the end every region shows the same balances as the home.
//
// All this holds after a failover with loss too, if it has cut the keyspace (decision 27).
#include <numeric>

#include "workloads/support/transactions.h"

namespace distkv::workloads {

namespace {

constexpr Duration kTellerPause = 700ms;
constexpr std::uint64_t kTellersPerMachine = 4;
constexpr std::uint64_t kAccounts = 6;  // Account 0 is the hot one.
constexpr std::int64_t kAmountMax = 1000;

// KEYS: a list, a set, and a mark that the coin exists.
constexpr const char* kMovesTheCoin =
    "if redis.call('LPOP', KEYS[1]) then return redis.call('SADD', KEYS[2], 'coin') end "
    "if redis.call('SPOP', KEYS[2]) or redis.call('SETNX', KEYS[3], 1) == 1 then "
    "  return redis.call('RPUSH', KEYS[1], 'coin') "
    "end";

using Balances = std::vector<std::int64_t>;

// `verb` is the command for a string. That for a hash has an H in front.
Words on_account(std::uint64_t account, const std::string& verb,
                 std::optional<std::int64_t> number = {}) {
    const std::string key = key_on(account, fmt::format("account{}", account));
    Words words = account % 3 == 2 ? Words{"H" + verb, key, "balance"} : Words{verb, key};
    if (number) {
        words.push_back(std::to_string(*number));
    }
    return words;
}

std::vector<Words> reads_of_all_accounts() {
    std::vector<Words> reads;
    for (std::uint64_t account = 0; account < kAccounts; ++account) {
        reads.push_back(on_account(account, "GET"));
    }
    return reads;
}

class Bank final : public Transacting {
public:
    using Transacting::Transacting;

    void start_on_client(world::Scope& tasks, World& world) override {
        for (std::uint64_t i = 0; i < kTellersPerMachine; ++i) {
            tasks.spawn("teller", tell(world));
        }
        tasks.spawn("juggler", juggle(world));
        for (std::uint64_t region = 0; region < regions(); ++region) {
            tasks.spawn("auditor", audit_region(world, region));
        }
    }

private:
    struct Transfer {
        std::uint64_t from = 0;
        std::uint64_t to = 0;
        std::int64_t amount = 0;
    };

    [[nodiscard]] std::size_t regions() const { return run_.branches ? run_.regions.size() : 1; }

    Task<void> tell(World& world) {
        base::Rng& rng = world.rng();
        RespClient client(world);
        for (; !bed_.is_quiet(); co_await rest(world, kTellerPause)) {
            if (!co_await stay_connected(world, client)) {
                continue;
            }
            Transfer transfer{.from = rng.below(2) == 0 ? 0 : rng.below(kAccounts)};
            transfer.to = (transfer.from + 1 + (2 * rng.below(kAccounts))) % kAccounts;
            transfer.amount = rng.between(1, kAmountMax);
            if (const std::uint64_t what = rng.below(3); what == 0) {
                co_await audit(world, client, rng.below(2) == 0);
            } else if (what == 1) {
                co_await add(world, client, transfer);
            } else {
                co_await read_and_set(client, transfer);
            }
        }
    }

    // The coin moves between two reads of a snapshot, which must find it in a purse that is gone.
    Task<void> juggle(World& world) {
        const Words move{
            "EVAL", kMovesTheCoin, "3", key_on(0, "list purse"), key_on(1, "set purse"), "minted"};
        const std::vector<Words> begin{Words{"BEGIN", "READONLY"}, Words{"EXISTS", move[5]}};
        const std::vector<Words> end{Words{"LLEN", move[3]}, Words{"SCARD", move[4]},
                                     Words{"COMMIT"}};
        RespClient mover(world);
        for (; !bed_.is_quiet(); co_await rest(world, 4 * kTellerPause)) {
            RespClient reader(world);
            if (!co_await stay_connected(world, reader) || !co_await stay_connected(world, mover)) {
                continue;
            }
            const auto minted = co_await numbers_from(reader, begin);
            static_cast<void>(co_await ask_last(mover, std::vector<Words>(1, move)));
            if (!minted) {
                continue;
            }
            if (const auto found = co_await numbers_from(reader, end)) {
                if (const std::int64_t coins = found->at(0) + found->at(1);
                    coins != minted->at(1)) {
                    violate(fmt::format("the purses do not add up: they hold {} coins", coins));
                }
                count("purses checked");
            }
        }
    }

    Task<void> add(World& world, RespClient& client, Transfer transfer) {
        const std::vector<Words> writes{on_account(transfer.from, "INCRBY", -transfer.amount),
                                        on_account(transfer.to, "INCRBY", transfer.amount)};
        auto asking = world.rng().below(4) == 0 ? begin_and_commit(client, "SNAPSHOT", writes)
                                                : ask_last(client, atomically(writes, world.rng()));
        const auto reply = co_await std::move(asking);
        count("transfers", reply ? 1 : 0);
    }

    Task<void> read_and_set(RespClient& client, Transfer transfer) {
        std::vector<Words> reads{on_account(transfer.from, "GET"), on_account(transfer.to, "GET")};
        reads.insert(reads.begin(), Words{"WATCH", reads[0][1], reads[1][1]});
        const std::optional<Balances> had = co_await numbers_from(client, std::move(reads));
        if (!had) {
            client.hang_up();  // It may still watch.
            co_return;
        }
        std::vector<Words> writes{on_account(transfer.from, "SET", had->at(1) - transfer.amount),
                                  on_account(transfer.to, "SET", had->at(2) + transfer.amount)};
        const auto reply = co_await ask_last(client, in_multi(std::move(writes)));
        count("watched transfers", reply && !reply->items.empty() ? 1 : 0);
    }

    // Returns nullopt unless all requests are answered.
    Task<std::optional<Balances>> numbers_from(RespClient& client, std::vector<Words> requests) {
        const Replies replies = co_await ask(client, std::move(requests));
        Balances numbers;
        for (const auto& reply : replies) {
            if (!reply) {
                co_return std::nullopt;
            }
            numbers.push_back(integer_of(*reply));
        }
        co_return numbers;
    }

    Task<std::optional<Balances>> audit(World& world, RespClient& client,
                                        bool on_snapshot = false) {
        const std::vector<Words> reads = reads_of_all_accounts();
        auto asking = on_snapshot ? begin_and_commit(client, "READONLY", reads)
                                  : ask_last(client, atomically(reads, world.rng()));
        const auto reply = co_await std::move(asking);
        if (!reply) {
            last_error_ = reply.error().detail;
            co_return std::nullopt;
        }
        Balances balances;
        std::ranges::transform(reply->items, std::back_inserter(balances), integer_of);
        if (balances.size() != kAccounts || std::reduce(balances.begin(), balances.end()) != 0) {
            violate("the accounts do not add up: " + to_string(*reply));
        }
        count("sums checked");
        co_return balances;
    }

    // The region's branch answers the plain reads. A late transfer would change the second audit.
    Task<void> audit_region(World& world, std::uint64_t region) {
        co_await until_settled(world);
        const auto server = std::ranges::find_if(bed_.up, [&](const auto& at) {
            return (bed_.layout.stands_like(at.first).value - 1) % regions() == region &&
                   at.first != bed_.layout.leaver;
        });
        // The second audit has a session of its own. The plain reads may show stamps that a wrong
        // clock has left ahead, and a transaction of their session must then wait for the clock.
        RespClient client(world);
        RespClient second(world);
        std::vector<Words> greeting{Words{"CONSISTENCY", "session"}};
        if (server == bed_.up.end()) {
            co_return;
        }
        if (!co_await connect(client, server->first.value - 1, std::move(greeting)) ||
            !co_await connect(second, server->first.value - 1)) {
            co_return;
        }
        const std::optional<Balances> before = co_await audit(world, client);
        const std::optional<Balances> here = co_await numbers_from(client, reads_of_all_accounts());
        const std::optional<Balances> after = co_await audit(world, second);
        if (before && here && before == after) {
            if (here != before) {
                violate(fmt::format("region {} has other balances than the home", region));
            }
            audited_.insert(region);
        }
    }

    void check_at_end(bool all_healed) override {
        count("regions audited", audited_.size());
        if (all_healed && audited_.size() < regions()) {
            violate("the accounts cannot be read in every region in the end: " + last_error_);
        }
    }

    [[nodiscard]] bool is_excused() const override {
        return std::ranges::any_of(bed_.facts.failovers, [](const auto& at) {
            return at.second.lossy > 0 && !(at.second.is_cut && at.second.is_finished());
        });
    }

    std::set<std::uint64_t> audited_;  // Regions.
    std::string last_error_;           // Of an audit.
};

}  // namespace

std::unique_ptr<Workload> make_bank(Testbed& bed) {
    return std::make_unique<Bank>(bed);
}

}  // namespace distkv::workloads
