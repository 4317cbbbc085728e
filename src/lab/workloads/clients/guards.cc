// Payers count their payments, each under an idempotency key. They send a payment through one node
// after another until it is answered, and sometimes once more. Each must count exactly once.
//
// Holders take turns at one lock, and write their token to a key of another partition. They often
// pause beyond their lease. Tokens must grow, and no write may land after that of a later holder.

#include "workloads/support/transactions.h"

namespace distkv::workloads {

namespace {

constexpr Duration kGuardedPause = 1s;
constexpr Duration kPayerHangsUpWithin = 300ms;
constexpr Duration kHolderLease = 1500ms;

class Guards final : public Transacting {
public:
    using Transacting::Transacting;

    void start_on_client(world::Scope& tasks, World& world) override {
        tasks.spawn("payer", pay(world, payers_++));
        tasks.spawn("holder", hold(world));
    }

private:
    // The key is in the counter's partition or in another, in turn.
    static std::vector<Words> payment(std::uint64_t payer, std::uint64_t number) {
        const std::string counter = key_on(payer, fmt::format("paid{}", payer));
        const std::string key = number % 2 == 0
                                    ? fmt::format("{{{}}}{}", counter, number)
                                    : key_on(payer + 1, fmt::format("pay{}-{}", payer, number));
        if (number % 3 == 0) {
            return {Words{"MULTI"}, Words{"INCR", counter}, Words{"IDEMPOTENT", key, "EXEC"}};
        }
        return {Words{"IDEMPOTENT", key, "INCR", counter}};
    }

    Task<void> pay(World& world, std::uint64_t payer) {
        base::Rng& rng = world.rng();
        RespClient client(world);
        std::uint64_t number = 1;
        for (bool is_retry = false; !bed_.is_quiet(); co_await pause(world, kGuardedPause)) {
            if (!co_await connect(client, rng.next())) {
                continue;
            }
            const Duration patience =
                rng.below(3) == 0 ? up_to(rng, kPayerHangsUpWithin) : kTimeout;
            const auto reply = (co_await ask(client, payment(payer, number), patience)).back();
            if (outcome_of(reply) != Outcome::kAnswered) {
                is_retry = true;
                continue;
            }
            if (!reply || std::cmp_not_equal(
                              (reply->items.empty() ? *reply : reply->items[0]).integer, number)) {
                violate(fmt::format("payment {} of payer {} is not counted once: {}", number, payer,
                                    reply ? to_string(*reply) : reply.error().detail));
                co_return;
            }
            count("retried payments checked", is_retry ? 1 : 0);
            is_retry = rng.below(4) == 0;
            number += is_retry ? 0 : 1;
        }
    }

    Task<void> hold(World& world) {
        RespClient client(world);
        for (; !bed_.is_quiet(); co_await pause(world, kGuardedPause)) {
            if (!co_await stay_connected(world, client)) {
                continue;
            }
            const std::string before = latest_token_;
            std::vector<Words> requests{Words{"LOCK", lock_, std::to_string(kHolderLease / 1ms)}};
            const auto taken = co_await ask_last(client, std::move(requests));
            if (!taken || taken->text.empty()) {
                continue;
            }
            if (taken->text <= before) {
                violate(fmt::format("the token {} came after {}", taken->text, before));
            }
            latest_token_ = std::max(latest_token_, taken->text);
            co_await pause(world, 3 * kHolderLease);
            co_await write_fenced(client, taken->text);
            if (world.rng().below(2) == 0 && client.is_connected()) {
                requests = {Words{"UNLOCK", lock_, taken->text}};
                static_cast<void>(co_await ask_last(client, std::move(requests)));
            }
        }
    }

    Task<void> write_fenced(RespClient& client, std::string token) {
        const bool is_stale = token < latest_token_;
        std::vector<Words> requests{Words{"FENCE", lock_, token, "SET", fenced_, token, "GET"}};
        const auto reply = (co_await ask(client, std::move(requests))).back();
        if (reply && (is_stale || reply->text > token)) {
            violate(fmt::format("the stale holder of {} has written", token));
        }
        const bool is_fenced = !reply && reply.error().detail.starts_with("FENCED");
        if (!reply && !is_fenced && outcome_of(reply) == Outcome::kAnswered) {
            violate("FENCE answered " + reply.error().detail);
        }
        count("fenced writes checked", reply ? 1 : 0);
        count("stale holders checked", is_stale && is_fenced ? 1 : 0);
    }

    std::string lock_ = key_on(0, "lock");
    std::string fenced_ = key_on(1, "fenced");
    std::string latest_token_;  // Of all that have been answered.
    std::uint64_t payers_ = 0;  // A machine that starts again is a new payer.
};

}  // namespace

std::unique_ptr<Workload> make_guards(Testbed& bed) {
    return std::make_unique<Guards>(bed);
}

}  // namespace distkv::workloads
