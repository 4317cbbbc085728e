// examples/ledger: customers send each payment twice, through two connections. A payment changes
// two balances, and appends an entry to the event stream of each account.
//
// - The total never changes, and no account is overdrawn.
// - Both answers to a payment are equal. An account has it at most once, and never if refused.
// - Each receipt names the payment's entry, and the sum of the entries up to it.
// - A balance is such a sum too, and so is the balance as of the time of an entry.

#include "workloads/support/example.h"
#include "workloads/support/replayed.h"

namespace distkv::workloads {

using wire::RespValue;

namespace {

constexpr std::int64_t kOpeningCents = 1000;
constexpr std::size_t kLedgerAccounts = 5;
constexpr std::uint64_t kPayersPerMachine = 2;

constexpr const char* kLedgerLibrary = R"lua(#!lua name=ledger
local function post(account, id, cents)
    local version = redis.call('eappend', '{' .. account .. '}entries', 'ANY', id, 'entry', cents)
    return {version, redis.call('incrby', account, cents)}
end
redis.register_function('ledger_open', function(keys, args)
    return post(keys[1], 'opening', args[1])
end)
redis.register_function('ledger_pay', function(keys, args)
    -- An error would not undo the writes before it, so all checks come first.
    local cents = tonumber(args[2])
    if cents <= 0 or cents % 1 ~= 0 or keys[1] == keys[2] or redis.call('exists', keys[2]) == 0
        or tonumber(redis.call('get', keys[1]) or 0) < cents then return false end
    local id = args[1] .. ' from ' .. keys[1] .. ' at ' .. redis.call('time')[1]
    return {post(keys[1], id, -cents), post(keys[2], id, cents)}
end)
redis.register_function('ledger_sum', function(sum, entry) return (sum or 0) + entry.data end)
)lua";

class LedgerExample final : public AuditedExample {
public:
    explicit LedgerExample(Testbed& bed) : AuditedExample(bed, "ledger") {}

    void start_on_client(world::Scope& tasks, World& world) override {
        for (std::uint64_t i = 0; i < kPayersPerMachine; ++i) {
            tasks.spawn("ledger_customer", be_customer(world));
        }
        tasks.spawn("ledger_auditor", keep_auditing(world));
    }

private:
    struct Posting {
        std::int64_t cents = 0;
        std::int64_t version = 0;  // This and the balance are from the receipt; 0: none yet.
        std::int64_t balance = 0;
    };
    using Postings = std::map<std::string, Posting>;  // By payment. Refused ones are removed.

    static std::string name_of(std::size_t account) {
        return key_on(account, fmt::format("ledger{}", account));
    }

    Task<void> be_customer(World& world) {
        Caller here{.world = world, .level = "strong"};
        Caller there{.world = world, .level = "strong"};
        const Words load{"FUNCTION", "LOAD", "REPLACE", kLedgerLibrary};
        while (bed_.joined.empty()) {  // There is no cluster yet.
            co_await pause(world, 1s);
        }
        if (opened_ == 0) {
            co_await insist(here, load);
        }
        for (std::size_t account = opened_; account < kLedgerAccounts; account = opened_) {
            const Words open =
                split(fmt::format("IDEMPOTENT {{{0}}}opening FCALL ledger_open 1 {0} {1}",
                                  name_of(account), kOpeningCents));
            co_await insist(here, open);
            postings_[account]["opening"] = {kOpeningCents, 1, kOpeningCents};
            opened_ = std::max(opened_, account + 1);
        }
        for (;; co_await rest(world, 700ms)) {
            co_await pay(here, there, fmt::format("payment-{}", ++payments_));
        }
    }

    Task<void> pay(Caller& here, Caller& there, std::string id) {
        base::Rng& rng = here.world.rng();
        const std::size_t payer = rng.below(kLedgerAccounts);
        const std::size_t payee = (payer + 1 + rng.below(kLedgerAccounts - 1)) % kLedgerAccounts;
        const std::int64_t cents = rng.between(1, 400);
        postings_[payer][id] = {.cents = -cents};
        postings_[payee][id] = {.cents = cents};
        const Words command =
            split(fmt::format("IDEMPOTENT {{{0}}}{2} FCALL ledger_pay 2 {0} {1} {2} {3}",
                              name_of(payer), name_of(payee), id, cents));
        const RespValue receipt = co_await insist(here, command);
        for (std::size_t side = 0; const std::size_t account : {payer, payee}) {
            if (receipt.items.empty()) {
                postings_[account].erase(id);
            } else {
                const std::vector<RespValue>& told = receipt.items.at(side++).items;
                postings_[account][id].version = told.at(0).integer;
                postings_[account][id].balance = told.at(1).integer;
            }
        }
        if (const RespValue again = co_await insist(there, command); again != receipt) {
            breaks(fmt::format("{} has two receipts: {} and {}", id, to_string(receipt),
                               to_string(again)));
        }
        count("payments checked");
    }

    Task<void> audit(Caller& auditor) override {
        while (opened_ < kLedgerAccounts) {
            co_await pause(auditor.world, 1s);
        }
        const auto known = postings_;  // The reads below must show all of these receipts.
        Words read{"EVAL_RO", "return redis.call('mget', unpack(KEYS))",
                   std::to_string(kLedgerAccounts)};
        for (std::size_t account = 0; account < kLedgerAccounts; ++account) {
            read.push_back(name_of(account));
        }
        const RespValue balances = co_await insist(auditor, read);
        std::int64_t total = 0;
        for (const RespValue& balance : balances.items) {
            total += integer_of(balance);
        }
        if (std::cmp_not_equal(total, kOpeningCents * kLedgerAccounts)) {
            breaks("the total has changed: " + to_string(balances));
        }
        for (std::size_t account = 0; account < kLedgerAccounts; ++account) {
            const std::string stream = fmt::format("{{{}}}entries", name_of(account));
            std::vector<Event> entries;
            co_await read_on(auditor, stream, entries, 1000);
            const std::vector<std::int64_t> sums = add_up(account, entries);
            check_receipts(known[account], entries, sums, integer_of(balances.items.at(account)));
            co_await check_past(auditor, stream, entries, sums);
        }
    }

    // Returns the balance at each version, from 0 on.
    std::vector<std::int64_t> add_up(std::size_t account, const std::vector<Event>& entries) {
        std::vector<std::int64_t> sums{0};
        std::set<std::string> made;
        for (const Event& entry : entries) {
            const std::string id = split(entry.id).at(0);
            const auto posting = postings_[account].find(id);
            sums.push_back(sums.back() + std::stoll(entry.data));
            if (!made.insert(id).second) {
                breaks(id + " was made twice");
            } else if (posting == postings_[account].end() ||
                       posting->second.cents != std::stoll(entry.data) || sums.back() < 0) {
                breaks(id + " was refused, has another amount, or overdraws its account");
            }
        }
        return sums;
    }

    // `balance` was read after the receipts had come, and before the entries.
    void check_receipts(const Postings& known, const std::vector<Event>& entries,
                        const std::vector<std::int64_t>& sums, std::int64_t balance) {
        std::int64_t latest = 0;
        for (const auto& [id, posting] : known) {
            if (posting.version > std::ssize(entries) ||
                (posting.version > 0 && (split(entries[posting.version - 1].id).at(0) != id ||
                                         sums[posting.version] != posting.balance))) {
                breaks(fmt::format("the entries differ from the receipt of {}", id));
                return;
            }
            latest = std::max(latest, posting.version);
        }
        if (std::find(sums.begin() + latest, sums.end(), balance) == sums.end()) {
            breaks(fmt::format("the balance {} is not the sum of its entries", balance));
        }
    }

    // One commit gives several entries the same time.
    Task<void> check_past(Caller& auditor, std::string stream, const std::vector<Event>& entries,
                          const std::vector<std::int64_t>& sums) {
        if (entries.empty()) {
            co_return;
        }
        const Hlc moment = entries[auditor.world.rng().below(entries.size())].at;
        const std::int64_t due = std::ranges::count_if(
            entries, [moment](const Event& entry) { return entry.at <= moment; });
        const Words fold{"ESTATE", stream, "ledger_sum", "AT", to_string(moment)};
        const RespValue past = co_await insist(auditor, fold);
        if (integer_of(member_of(past, "state")) != sums[due]) {
            breaks(fmt::format("the balance as of entry {} was {}, but ESTATE says {}", due,
                               sums[due], to_string(past)));
        }
        count("past balances checked");
    }

    std::array<Postings, kLedgerAccounts> postings_;
    std::size_t opened_ = 0;  // Accounts.
    std::uint64_t payments_ = 0;
};

}  // namespace

std::unique_ptr<Workload> make_ledger(Testbed& bed) {
    return std::make_unique<LedgerExample>(bed);
}

}  // namespace distkv::workloads
