#include "resp/events/waiters.h"

#include <utility>

#include "base/mutant.h"
#include "commands/table.h"
#include "model/slot.h"
#include "world/deadline.h"

namespace distkv::resp {

using base::ByteView;
using model::KeyspaceId;

namespace {

// A long line, or a partition without a leader, delays the answer to a write no longer than this.
constexpr time::Duration kOfferedFor = std::chrono::seconds(1);

}  // namespace

class Waiters::Offer {
public:
    explicit Offer(Waiters& all)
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
    world::Task<base::Result<void>> wait() {
        while (holders_ > 0) {
            co_await returned_.wait();
        }
        co_return base::Result<void>();
    }

private:
    Waiters& all_;
    std::uint64_t number_;
    std::size_t holders_ = 0;
    world::Signal returned_;
};

Waiters::Waiter* Waiters::find(std::uint64_t client) const {
    const auto found = blocked_.find(client);
    return found == blocked_.end() ? nullptr : found->second;
}

bool Waiters::wants(KeyspaceId keyspace) const {
    const auto found = lines_.find(keyspace);
    return found != lines_.end() && !found->second.empty();
}

std::span<const Waiters::Line> Waiters::lines_of(KeyspaceId keyspace, ByteView key) const {
    const auto lines = lines_.find(keyspace);
    if (lines == lines_.end()) {
        return {};
    }
    const auto found = lines->second.find(key);
    return found == lines->second.end() ? std::span<const Line>() : found->second;
}

void Waiters::wake_next(const Line& line) {
    for (Waiter* const waiter : line) {
        if (!waiter->is_woken_) {
            waiter->wake();
            if (!waiter->shares()) {
                return;
            }
        }
    }
}

void Waiters::hear(KeyspaceId keyspace, const model::Event& event) {
    std::ranges::for_each(lines_of(keyspace, event.name), wake_next);
}

void Waiters::miss(KeyspaceId keyspace, model::SlotRange slots) {
    for (const auto& [key, lines] : lines_[keyspace]) {
        if (const model::SlotId slot = model::slot_of(key);
            slots.from <= slot && slot < slots.until) {
            for (const Line& line : lines) {
                std::ranges::for_each(line, &Waiter::wake);
            }
        }
    }
}

// ---- Offers

void Waiters::find_awaited(KeyspaceId keyspace, std::span<const model::Op> ops,
                           std::vector<base::Bytes>& keys) const {
    const auto note = [&](ByteView key) {
        if (std::ranges::any_of(lines_of(keyspace, key), [](const Line& line) {
                return std::ranges::any_of(
                    line, [](const Waiter* each) { return each->first_offer_.has_value(); });
            })) {
            keys.emplace_back(key);
        }
    };
    for (const model::Op& op : ops) {
        const auto* const call = std::get_if<model::Call>(&op.action);
        if (call != nullptr && call->writes && call->is_wide) {
            const std::vector<ByteView> words(call->words.begin(), call->words.end());
            std::ranges::for_each(commands::row_for(words)->keys.in(words), note);
        } else if (call != nullptr && call->needs_room) {
            note(op.key);
        }
    }
}

world::Task<void> Waiters::offer(KeyspaceId keyspace, std::vector<base::Bytes> keys) {
    if (takers_ == 0) {
        co_return;
    }
    Offer offer(*this);
    for (const base::Bytes& key : keys) {
        for (const Line& line : lines_of(keyspace, key)) {
            hand_on(line, offer.number());
        }
    }
    static_cast<void>(co_await world::with_deadline(world_.scheduler(),
                                                    world_.mono_now() + kOfferedFor, offer.wait()));
}

// Clients that came later do not get the offer, or a busy queue would hold its writer for ever.
void Waiters::hand_on(const Line& line, std::uint64_t offer) {
    const auto open = offers_.find(offer);
    if (open == offers_.end()) {
        return;
    }
    for (Waiter* const waiter : line) {
        if (waiter->first_offer_.value_or(UINT64_MAX) <= offer &&
            !waiter->offers_tried_.contains(offer) && waiter->offers_next_.insert(offer).second) {
            open->second->add_holder();
            // Not wake(): the event of the same write would then wake the next one beside it.
            waiter->woken_.wake_all();
            if (!waiter->shares()) {
                return;
            }
        }
    }
}

void Waiters::give_back(std::set<std::uint64_t>& offers) {
    for (const std::uint64_t offer : std::exchange(offers, {})) {
        if (const auto open = offers_.find(offer); open != offers_.end()) {
            open->second->remove_holder();
        }
    }
}

// ---- One waiter

Waiters::Waiter::Waiter(Waiters& all, const Options& options)
    : all_(all),
      client_(options.client),
      keyspace_(options.keyspace),
      kind_(options.kind),
      takes_(options.takes),
      woken_(all.world_.scheduler()) {
    for (const ByteView key : options.keys) {
        slots_.insert(model::slot_of(key));
        const auto lines = all_.lines_[keyspace_].try_emplace(base::Bytes(key)).first;
        Line& line = lines->second[std::to_underlying(kind_)];
        if (line.empty() || line.back() != this) {
            places_.emplace_back(lines, line.insert(line.end(), this));
        }
    }
}

Waiters::Waiter::~Waiter() {
    leave();
    all_.give_back(offers_tried_);
    all_.give_back(offers_next_);
}

void Waiters::Waiter::leave() {
    all_.blocked_.erase(client_);
    all_.takers_ -= std::exchange(first_offer_, std::nullopt) ? 1 : 0;
    offers_tried_.merge(offers_next_);
    for (const auto& [lines, place] : std::exchange(places_, {})) {
        Line& line = lines->second[std::to_underlying(kind_)];
        line.erase(place);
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

void Waiters::Waiter::begin_attempt(model::Context& context) {
    all_.blocked_.erase(client_);
    has_turn_ = std::exchange(is_woken_, false);
    offers_tried_.merge(offers_next_);
    for (const model::SlotId slot : slots_) {
        all_.watch_.catch_up(context, slot);
    }
}

void Waiters::Waiter::found_nothing() {
    has_turn_ = false;
    all_.give_back(offers_tried_);
    all_.blocked_.emplace(client_, this);
    for (const model::SlotId slot : slots_) {
        all_.watch_.listen(keyspace_, slot);
    }
}

// With several keys it keeps its turn: it may have taken from a key that did not wake it.
void Waiters::Waiter::served(bool took_the_last) {
    has_turn_ = has_turn_ && places_.size() > 1;
    if (took_the_last) {
        all_.give_back(offers_tried_);
    }
    leave();
}

// Offers begin here: a client that does not read its earlier replies must not hold writers back.
world::Task<base::Result<void>> Waiters::Waiter::wait() {
    if (takes_ && !first_offer_) {
        first_offer_ = all_.last_offer_ + 1;
        ++all_.takers_;
    }
    while (!is_woken_ && offers_next_.empty() && released_ == Release::kNo) {
        co_await woken_.wait();
    }
    co_return base::Result<void>();
}

void Waiters::Waiter::wake() {
    is_woken_ = true;
    woken_.wake_all();
}

void Waiters::Waiter::release(Release how) {
    released_ = how;
    woken_.wake_all();
}

}  // namespace distkv::resp
