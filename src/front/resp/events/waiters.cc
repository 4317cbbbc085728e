#include "resp/events/waiters.h"

#include "commands/table.h"
#include "consistency/need.h"

namespace distkv::resp {

namespace {

constexpr base::ReactorId kKeeperOfLines{0};

}  // namespace

Waiters::Waiter* Waiters::find(std::uint64_t client) const {
    const auto found = waiters_.find(client);
    return found != waiters_.end() && found->second->is_blocked_ ? found->second : nullptr;
}

void Waiters::find_awaited(KeyspaceId keyspace, std::span<const model::Op> ops,
                           std::vector<Bytes>& keys) const {
    const auto note = [&](ByteView key) {
        if (awaited_.contains({keyspace, Bytes(key)})) {
            keys.emplace_back(key);
        }
    };
    for (const model::Op& op : ops) {
        const auto* const call = std::get_if<model::Call>(&op.action);
        if (call != nullptr && call->writes && call->is_wide) {
            std::ranges::for_each(commands::keys_named_by(op), note);
        } else if (call != nullptr && call->needs_room) {
            note(op.key);
        }
    }
}

Task<void> Waiters::offer(KeyspaceId keyspace, std::vector<Bytes> keys) {
    if (awaited_.empty()) {
        co_return;
    }
    auto offering =
        reactors_.ask(kKeeperOfLines, [keyspace, keys = std::move(keys)](Waiters& keeper) {
            return keeper.lines_.offer(keyspace, keys);
        });
    static_cast<void>(co_await world::with_deadline(
        world_.scheduler(), world_.mono_now() + WaitingLines::kOfferedFor, std::move(offering)));
}

// ---- One waiter

Waiters::Waiter::Waiter(Waiters& all, Options options)
    : all_(all), options_(std::move(options)), called_(all.world_.scheduler()) {
    const std::uint64_t client = options_.client;
    CHECK(all_.waiters_.emplace(client, this).second);
    const auto take_call = [client](std::uint64_t attempt, Waiters& here) {
        if (const auto found = here.waiters_.find(client); found != here.waiters_.end()) {
            found->second->called_after_ = attempt;
            found->second->called_.wake_all();
        }
    };
    const base::ReactorId own = all_.world_.reactor();
    all_.reactors_.tell(kKeeperOfLines, [=, wanted = options_.wanted](Waiters& keeper) {
        keeper.tickets_.try_emplace(
            client, keeper.lines_, wanted, [=, &keeper](std::uint64_t attempt) {
                keeper.reactors_.tell(own, std::bind_front(take_call, attempt));
            });
    });
}

Waiters::Waiter::~Waiter() {
    all_.waiters_.erase(options_.client);
    set_awaits(false);
    all_.reactors_.tell(kKeeperOfLines, [client = options_.client](Waiters& keeper) {
        keeper.tickets_.erase(client);
    });
}

void Waiters::Waiter::tell_ticket(auto work) {
    all_.reactors_.tell(kKeeperOfLines, [client = options_.client, work](Waiters& keeper) {
        if (const auto found = keeper.tickets_.find(client); found != keeper.tickets_.end()) {
            work(found->second);
        }
    });
}

void Waiters::Waiter::set_awaits(bool awaits) {
    if (std::exchange(awaits_, awaits) == awaits) {
        return;
    }
    all_.reactors_.tell_all([awaits, wanted = options_.wanted](Waiters& there) {
        for (const Bytes& key : wanted.keys) {
            if (awaits) {
                there.awaited_.emplace(wanted.keyspace, key);
            } else {
                there.awaited_.extract({wanted.keyspace, key});  // Only one of them.
            }
        }
    });
}

// The attempt waits for the answer. A change that the line has heard before is then not missed.
Task<Result<void>> Waiters::Waiter::begin_attempt(model::Context& context) {
    attempt_ = ++all_.last_attempt_;
    const auto begin = [client = options_.client, attempt = attempt_](Waiters& keeper) {
        const auto found = keeper.tickets_.find(client);
        return found == keeper.tickets_.end() ? std::nullopt
                                              : std::optional(found->second.begin_attempt(attempt));
    };
    std::optional<Hlc> heard;
    if (all_.world_.reactor() == kKeeperOfLines) {
        heard = begin(all_);
    } else {
        const auto answer =
            co_await world::with_deadline(all_.world_.scheduler(), context.budget.deadline(),
                                          all_.reactors_.ask(kKeeperOfLines, begin));
        heard = answer.value_or(std::nullopt);
    }
    if (!heard) {
        co_return fail(Errc::kRetry, "the first event loop thread of this node does not answer");
    }
    consistency::catch_up(context, *heard);
    co_return Result<void>();
}

void Waiters::Waiter::found_nothing() {
    is_blocked_ = true;
    tell_ticket([](WaitingLines::Ticket& ticket) { ticket.found_nothing(); });
}

void Waiters::Waiter::served(bool took_the_last) {
    set_awaits(false);
    tell_ticket([took_the_last](WaitingLines::Ticket& ticket) { ticket.served(took_the_last); });
}

// Offers begin here: a client that does not read its earlier replies must not hold writers back.
Task<Result<void>> Waiters::Waiter::wait() {
    if (options_.takes && !awaits_) {
        tell_ticket([](WaitingLines::Ticket& ticket) { ticket.take_offers(); });
        set_awaits(true);
    }
    while (called_after_ != attempt_ && released_ == Release::kNo) {
        co_await called_.wait();
    }
    co_return Result<void>();
}

void Waiters::Waiter::release(Release how) {
    released_ = how;
    called_.wake_all();
}

}  // namespace distkv::resp
