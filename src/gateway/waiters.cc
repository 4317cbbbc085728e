#include "gateway/waiters.h"

#include <utility>

#include "base/mutant.h"
#include "model/slot.h"

namespace distkv::gateway {

using model::KeyspaceId;

Waiters::Waiter* Waiters::find(std::uint64_t client) const {
    const auto found = blocked_.find(client);
    return found == blocked_.end() ? nullptr : found->second;
}

bool Waiters::wants(KeyspaceId keyspace) const {
    const auto found = lines_.find(keyspace);
    return found != lines_.end() && !found->second.empty();
}

void Waiters::wake_next(const Line& line) {
    bool is_taken = false;
    for (Waiter* const waiter : line) {
        if (waiter->shares_ || (!waiter->is_woken_ && !std::exchange(is_taken, true))) {
            waiter->wake();
        }
        if (is_taken && !line.back()->shares_) {
            return;
        }
    }
}

void Waiters::hear(KeyspaceId keyspace, const model::Event& event) {
    const Lines& lines = lines_[keyspace];
    if (const auto found = lines.find(event.name); found != lines.end()) {
        wake_next(found->second);
    }
}

void Waiters::miss(KeyspaceId keyspace, model::SlotRange slots) {
    for (const auto& [key, line] : lines_[keyspace]) {
        if (const model::SlotId slot = model::slot_of(key);
            slots.from <= slot && slot < slots.until) {
            std::ranges::for_each(line, &Waiter::wake);
        }
    }
}

Waiters::Waiter::Waiter(Waiters& all, const Options& options)
    : all_(all),
      client_(options.client),
      keyspace_(options.keyspace),
      slot_(model::slot_of(options.keys.empty() ? "" : options.keys.front())),
      shares_(options.shares),
      woken_(all.world_.scheduler()) {
    for (const base::ByteView key : options.keys) {
        const auto line = all_.lines_[keyspace_].try_emplace(base::Bytes(key)).first;
        if (line->second.empty() || line->second.back() != this) {
            places_.emplace_back(line, line->second.insert(line->second.end(), this));
        }
    }
}

Waiters::Waiter::~Waiter() {
    all_.blocked_.erase(client_);
    for (const auto& [line, place] : places_) {
        line->second.erase(place);
        if (line->second.empty()) {
            all_.lines_[keyspace_].erase(line);
        } else if ((is_woken_ || has_turn_) && !shares_ && !MUTANT(gateway_keeps_the_turn)) {
            wake_next(line->second);
        }
    }
}

void Waiters::Waiter::begin_attempt(model::Context& context) {
    all_.blocked_.erase(client_);
    has_turn_ = std::exchange(is_woken_, false);
    all_.feeds_.catch_up(context, slot_);
}

void Waiters::Waiter::found_nothing() {
    has_turn_ = false;
    all_.blocked_.emplace(client_, this);
    all_.feeds_.listen(keyspace_, slot_);
}

// With several keys it keeps its turn: it may have taken from a key that did not wake it.
void Waiters::Waiter::served() {
    has_turn_ = has_turn_ && places_.size() > 1;
}

world::Task<base::Result<void>> Waiters::Waiter::wait() {
    while (!is_woken_ && released_ == Release::kNo) {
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

}  // namespace distkv::gateway
