#include "consistency/backlog.h"

namespace distkv::consistency {

namespace {

constexpr Duration kPromiseKeptFor = kPromiseLasts * 21 / 20;  // Clocks drift.
constexpr Duration kRetiredFor = std::chrono::seconds(5);

}  // namespace

Backlog::Backlog(MonoTime now) : inherited_until_(now + kPromiseKeptFor) {}

bool Backlog::promise(GroupId branch, Hlc newest, MonoTime heard_at) {
    if (heard_at < retired_until_) {
        return false;
    }
    forget_ended(heard_at);
    Promise& promise = promises_.try_emplace(branch, Promise{heard_at, newest}).first->second;
    promise.ends = std::max(promise.ends, heard_at + kPromiseKeptFor);
    return true;
}

void Backlog::take_receipt(GroupId branch, Hlc newest) {
    if (const auto found = promises_.find(branch); found != promises_.end()) {
        found->second.has = std::max(found->second.has, newest);
    }
}

std::optional<MonoTime> Backlog::acknowledge(const Write& write, std::uint64_t bound,
                                             MonoTime now) {
    if (now < inherited_until_) {
        return inherited_until_;
    }
    forget_ended(now);
    Promise last{now, time::kHlcMax};
    for (const auto& [branch, promise] : promises_) {
        last = promise.has < last.has ? promise : last;
    }
    lacking_.erase(lacking_.begin(), lacking_.upper_bound(last.has));
    if (write.at <= last.has || MUTANT(partition_outruns_its_promise)) {
        return std::nullopt;
    }
    if (write.versions > bound || lacking_.size() > bound - write.versions) {
        return last.ends;
    }
    for (std::uint64_t i = 0; i < write.versions; ++i) {
        lacking_.insert(write.at);
    }
    return std::nullopt;
}

bool Backlog::retire(MonoTime now) {
    retired_until_ = now + kRetiredFor;
    forget_ended(now);
    return promises_.empty() && now >= inherited_until_;
}

void Backlog::forget_ended(MonoTime now) {
    std::erase_if(promises_, [now](const auto& at) { return at.second.ends <= now; });
}

}  // namespace distkv::consistency
