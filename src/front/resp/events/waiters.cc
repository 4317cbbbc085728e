#include "resp/events/waiters.h"

#include "commands/table.h"
#include "consistency/need.h"
#include "model/slot.h"
#include "world/deadline.h"

namespace distkv::resp {

class WaitingLines::Offer {
public:
    explicit Offer(WaitingLines& all)
        : all_(all), number_(++all.last_offer_), returned_(all.world_.scheduler()) {
        all_.offers_.emplace(number_, this);
    }
    ~Offer() { all_.offers_.erase(number_); }
    Offer(const Offer&) = delete;
    Offer& operator=(const Offer&) = delete;

    [[nodiscard]] std::uint64_t number() const { return number_; }
    void add_holder() { ++holders_; }
    void remove_holder() {
        if (--holders_ == 0) {
            returned_.wake_all();
        }
    }
    Task<Result<void>> wait() {
        while (holders_ > 0) {
            co_await returned_.wait();
        }
        co_return Result<void>();
    }

private:
    WaitingLines& all_;
    std::uint64_t number_;
    std::size_t holders_ = 0;
    world::Signal returned_;
};

bool WaitingLines::wants(KeyspaceId keyspace) const {
    const auto found = lines_.find(keyspace);
    return found != lines_.end() && !found->second.empty();
}

std::span<const WaitingLines::Line> WaitingLines::lines_of(KeyspaceId keyspace,
                                                           ByteView key) const {
    const auto lines = lines_.find(keyspace);
    if (lines == lines_.end()) {
        return {};
    }
    const auto found = lines->second.find(key);
    return found == lines->second.end() ? std::span<const Line>() : found->second;
}

void WaitingLines::wake_next(const Line& line) {
    for (Ticket* const waiter : line) {
        if (!waiter->is_woken_) {
            waiter->wake();
            if (!waiter->shares()) {
                return;
            }
        }
    }
}

void WaitingLines::hear(KeyspaceId keyspace, const model::Event& event) {
    std::ranges::for_each(lines_of(keyspace, event.name), wake_next);
}

void WaitingLines::miss(KeyspaceId keyspace, model::SlotRange slots) {
    for (const auto& [key, lines] : lines_[keyspace]) {
        if (const SlotId slot = model::slot_of(key); slots.from <= slot && slot < slots.until) {
            for (const Line& line : lines) {
                std::ranges::for_each(line, &Ticket::wake);
            }
        }
    }
}

// ---- Offers

Task<Result<bool>> WaitingLines::offer(KeyspaceId keyspace, std::vector<Bytes> keys) {
    Offer offer(*this);
    for (const Bytes& key : keys) {
        for (const Line& line : lines_of(keyspace, key)) {
            hand_on(line, offer.number());
        }
    }
    co_return (co_await world::with_deadline(world_.scheduler(), world_.mono_now() + kOfferedFor,
                                             offer.wait()))
        .has_value();
}

// Passes an offer to the next waiter in the line. Clients that blocked after the offer was made do
// not get it, or a busy queue could delay the writer's reply indefinitely.
void WaitingLines::hand_on(const Line& line, std::uint64_t offer) {
    const auto open = offers_.find(offer);
    if (open == offers_.end()) {
        return;
    }
    for (Ticket* const waiter : line) {
        if (waiter->first_offer_.value_or(UINT64_MAX) <= offer &&
            !waiter->offers_tried_.contains(offer) && waiter->offers_next_.insert(offer).second) {
            open->second->add_holder();
            // wake() would mark this waiter as woken. The change event of the same write would then
            // wake a second waiter for one element.
            waiter->call_(waiter->attempt_);
            if (!waiter->shares()) {
                return;
            }
        }
    }
}

void WaitingLines::give_back(std::set<std::uint64_t>& offers) {
    for (const std::uint64_t offer : std::exchange(offers, {})) {
        if (const auto open = offers_.find(offer); open != offers_.end()) {
            open->second->remove_holder();
        }
    }
}

// ---- One waiter

WaitingLines::Ticket::Ticket(WaitingLines& all, const Wanted& wanted, Call call)
    : all_(all), call_(std::move(call)), keyspace_(wanted.keyspace), kind_(wanted.kind) {
    for (const Bytes& key : wanted.keys) {
        slots_.insert(model::slot_of(key));
        const auto lines = all_.lines_[keyspace_].try_emplace(key).first;
        Line& line = lines->second[std::to_underlying(kind_)];
        if (line.empty() || line.back() != this) {
            positions_.emplace_back(lines, line.insert(line.end(), this));
        }
    }
}

WaitingLines::Ticket::~Ticket() {
    leave();
    all_.give_back(offers_tried_);
    all_.give_back(offers_next_);
}

void WaitingLines::Ticket::leave() {
    offers_tried_.merge(offers_next_);
    for (const auto& [lines, position] : std::exchange(positions_, {})) {
        Line& line = lines->second[std::to_underlying(kind_)];
        line.erase(position);
        if (std::ranges::all_of(lines->second, [](const Line& each) { return each.empty(); })) {
            all_.lines_[keyspace_].erase(lines);
        } else if (!shares() && !MUTANT(resp_keeps_the_turn)) {
            if (is_woken_ || has_turn_) {
                wake_next(line);
            }
            for (const std::uint64_t offer : offers_tried_) {
                all_.hand_on(line, offer);
            }
        }
    }
}

Hlc WaitingLines::Ticket::begin_attempt(std::uint64_t number) {
    attempt_ = number;
    has_turn_ = std::exchange(is_woken_, false);
    offers_tried_.merge(offers_next_);
    Hlc heard;
    for (const SlotId slot : slots_) {
        heard = std::max(heard, all_.watch_.last_heard(keyspace_, slot));
    }
    return heard;
}

void WaitingLines::Ticket::found_nothing() {
    has_turn_ = false;
    all_.give_back(offers_tried_);
    for (const SlotId slot : slots_) {
        all_.watch_.listen(keyspace_, slot);
    }
}

// A waiter on several keys passes its turn on when it leaves. It may have been served from another
// key than the one that woke it, whose element is then still there.
void WaitingLines::Ticket::served(bool took_the_last) {
    has_turn_ = has_turn_ && positions_.size() > 1;
    if (took_the_last) {
        all_.give_back(offers_tried_);
    }
    leave();
}

void WaitingLines::Ticket::wake() {
    is_woken_ = true;
    call_(attempt_);
}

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
                // Removes one entry; other waiters may have the same key.
                there.awaited_.extract({wanted.keyspace, key});
            }
        }
    });
}

// The attempt starts only after the first reactor has answered with the last change that it has
// heard of, and reads at least that state. So no change can fall between an attempt and the wait.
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

// A waiter accepts offers only from here on. Before, it may be stuck sending earlier replies to a
// client that does not read them, which must not delay the writers.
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
