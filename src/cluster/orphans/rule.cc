#include "orphans/rule.h"

#include "crdt/elements.h"

namespace distkv::orphans {

using directory::OrphanRule;

namespace {

using Orphans = std::vector<Orphan*>;

constexpr std::size_t kNotedBytesMax = 256;

void mark(const Orphans& orphans, State state, const std::string& note) {
    CHECK(state != State::kApplied, "only a repair that was written applies an orphan");
    CHECK(!note.empty(), "the operator is told why");
    for (Orphan* orphan : orphans) {
        orphan->state = state;
        orphan->note = note;
    }
}

void leave_open(const Orphans& orphans, const std::string& why) {
    mark(orphans, State::kOpen, why);
}

// Returns the last orphan that changed more than the lifetime, if there is one.
Orphan& last_of(const Orphans& orphans) {
    CHECK(!orphans.empty());
    return **std::find_if(orphans.rbegin(), orphans.rend() - 1,
                          [](const Orphan* one) { return one->kind != Kind::kExpire; });
}

// Makes the key what it was at the old home. If the key changes first, all are decided anew.
void restore(const Present& present, const Orphans& orphans) {
    const Orphan& last = last_of(orphans);
    CHECK(last.has_key());
    CHECK(last.kind != Kind::kElements);
    if (last.kind == Kind::kIncrement && last.value.empty()) {
        return leave_open(orphans, "the result of the increment is not known");
    }
    Repair repair{.kind = last.kind == Kind::kIncrement ? Kind::kSet : last.kind,
                  .lifetime = {.kind = model::Lifetime::Kind::kKeeps},
                  .watched = present.version,
                  .source = last.write.at};
    for (const Orphan* one : orphans) {
        if (one->kind == Kind::kDelete) {
            repair.lifetime = {};
        } else if (one->lifetime.kind != model::Lifetime::Kind::kKeeps) {
            repair.lifetime = one->lifetime;
        }
    }
    const std::string before =
        present.value ? "was '" + present.value->substr(0, kNotedBytesMax) + "'" : "was missing";
    mark(orphans, State::kResolving, "the key is restored; it " + before);
    for (Orphan* one : orphans) {
        one->repair = repair;
    }
}

void add_up(const Present& present, const Orphans& orphans) {
    auto sum = crdt::parse_integer(present.value.value_or("0"));
    std::int64_t by = 0;
    for (const Orphan* one : orphans) {
        CHECK(one->kind == Kind::kIncrement);
        if (!sum || __builtin_add_overflow(by, one->by, &by) ||
            __builtin_add_overflow(*sum, one->by, &*sum)) {
            return leave_open(orphans, "the key holds no integer, or the sum would overflow");
        }
    }
    mark(orphans, State::kResolving, "the increment is added");
    for (Orphan* one : orphans) {
        one->repair = {.kind = Kind::kIncrement, .by = by};
    }
}

// Both homes have written the key.
void settle_conflict(OrphanRule rule, const Present& present, const Orphans& orphans) {
    const Orphan& last = last_of(orphans);
    CHECK(rule != OrphanRule::kReview);
    const auto lost = crdt::parse_integer(last.value);
    const auto now = crdt::parse_integer(present.value.value_or(""));
    switch (rule) {
        case OrphanRule::kNewest:
            return present.version.hlc < last.write.at
                       ? restore(present, orphans)
                       : mark(orphans, State::kDiscarded, "the key has a newer write");
        case OrphanRule::kFirstWrite:
            return last.kind == Kind::kSet
                       ? restore(present, orphans)
                       : leave_open(orphans,
                                    "first-write decides only between values that were set");
        case OrphanRule::kMinimum:
            if (!lost || !now) {
                return leave_open(orphans, "minimum needs two integers");
            }
            return *lost < *now ? restore(present, orphans)
                                : mark(orphans, State::kDiscarded,
                                       "the new home wrote the key too, and its value " +
                                           *present.value + " is not greater");
        case OrphanRule::kSum:
            return leave_open(orphans, "both homes wrote the key, and sum adds only increments");
        case OrphanRule::kUnion:
            return leave_open(orphans, "both homes wrote the key, and strings have no union");
        case OrphanRule::kReview:
        case OrphanRule::kSaga:
            break;
    }
}

constexpr std::size_t kTogetherBytesMax = std::size_t{3} << 20;
constexpr std::size_t kListEntryBytesMax = 2048;  // Without its key.

}  // namespace

void Repaired::add(const Orphan& orphan) {
    if (orphan.state != State::kApplied) {
        return;
    }
    const Repair& repair = orphan.repair;
    Written written{.source = orphan.write.at, .count = orphan.value};
    if (repair.kind != Kind::kIncrement) {
        const auto found = versions_.find({orphan.key, repair.watched.hlc});
        const Written before = found == versions_.end() || found->second.count
                                   ? Written{{}, repair.watched.hlc <= orphan.write.cutoff}
                                   : found->second;
        written = {repair.kind == Kind::kExpire ? before.source : repair.source,
                   before.is_as_at_old_home};
    }
    versions_[{orphan.key, orphan.repaired_at}] = std::move(written);
}

void Repaired::explain(const Orphan& first, Present& present) const {
    const auto found = versions_.find({first.key, present.version.hlc});
    if (!present.value || found == versions_.end()) {
        return;
    }
    const auto& [source, is_as_at_old_home, count] = found->second;
    present.restored = count ? std::nullopt : std::optional(source);
    present.is_as_at_old_home =
        source < first.write.at && (count ? count == present.value : is_as_at_old_home);
}

void decide(OrphanRule rule, bool insists, const Present& present, Orphans orphans) {
    if (rule == OrphanRule::kReview) {
        return;
    }
    if (present.has_lost_transaction && !insists) {
        return leave_open(orphans,
                          "a lost transaction wrote this key, and a rule could apply half of it; "
                          "review all its parts, then resolve each by its id");
    }
    for (Orphan* one : orphans) {
        if (!one->has_key()) {
            leave_open({one}, "rules apply only to single keys; discard this entry after review");
        } else if (one->never_acknowledged && !insists) {
            mark({one}, State::kDiscarded, "it was never acknowledged");
        }
    }
    std::erase_if(orphans, [](const Orphan* one) { return !one->has_key() || one->is_resolved(); });
    if (orphans.empty()) {
        return;
    }
    if (present.has_other_type ||
        (rule != OrphanRule::kSaga &&
         std::ranges::count(orphans, Kind::kElements, &Orphan::kind) > 0)) {
        return leave_open(orphans,
                          "rules apply only to strings and counters; repair the key by "
                          "hand, then discard this entry");
    }
    if (!insists && std::ranges::any_of(orphans, &Orphan::unsure)) {
        return leave_open(
            orphans,
            "a lost write to this key may have been retried at the new home, had a fence, or is "
            "part of a request that is too large for one repair");
    }
    if (rule == OrphanRule::kSaga) {
        return mark(orphans, State::kResolving, "a saga compensates it");
    }
    const Orphan& first = *orphans.front();
    if (!present.value && first.key_existed && !insists && last_of(orphans).kind != Kind::kDelete) {
        return leave_open(orphans, "the key has been deleted or has expired since");
    }
    if (present.restored > orphans.back()->write.at) {
        return mark(orphans, State::kDiscarded, "a later lost write to the key is restored");
    }
    const auto adds = [](const Orphan* one) {
        return one->kind == Kind::kIncrement && one->has_request() && !one->value.empty();
    };
    if (rule == OrphanRule::kSum && std::ranges::all_of(orphans, adds)) {
        return add_up(present, orphans);
    }
    const bool is_untouched = present.version.hlc <= first.write.cutoff ||
                              present.is_as_at_old_home ||
                              (present.restored && rule != OrphanRule::kMinimum);
    return is_untouched ? restore(present, orphans) : settle_conflict(rule, present, orphans);
}

// ---- Lost requests

void KeySets::join(const Bytes& one, const Bytes& other) {
    const auto [least, greater] = std::minmax({least_with(one), least_with(other)});
    if (least != greater) {
        lesser_[greater] = least;
    }
}

Bytes KeySets::least_with(const Bytes& key) {
    Bytes least = key;
    for (auto at = lesser_.find(least); at != lesser_.end(); at = lesser_.find(least)) {
        least = at->second;
    }
    for (auto at = lesser_.find(key); at != lesser_.end();) {  // Shortens the next search.
        at = lesser_.find(std::exchange(at->second, least));
    }
    return least;
}

bool are_of_one_request(const Orphan& one, const Orphan& other) {
    return one.has_request() && one.part == Part::kNone && !one.was_pipelined &&
           one.write.request == other.write.request;
}

std::size_t count_of_step(std::span<Orphan* const> orphans) {
    CHECK(!orphans.empty());
    std::map<ByteView, std::size_t> largest;  // A repair writes one value for each key.
    std::size_t list_bytes = 0;
    std::size_t repair_bytes = 0;
    std::size_t in_whole_requests = 0;
    for (std::size_t i = 0; i < orphans.size(); ++i) {
        const Orphan& one = *orphans[i];
        if (i > 0 && !are_of_one_request(one, *orphans[i - 1])) {
            in_whole_requests = i;
        }
        list_bytes += one.key.size() + kListEntryBytesMax;
        const std::size_t value = std::max<std::size_t>(one.value.size(), one.value_bytes);
        if (std::size_t& known = largest[one.key]; value > known) {
            repair_bytes += value - std::exchange(known, value);
        }
        if (list_bytes > kTogetherBytesMax ||
            (largest.size() > 1 && repair_bytes > kTogetherBytesMax)) {
            CHECK(i > 0, "one orphan always fits");
            return in_whole_requests > 0 ? in_whole_requests : i;
        }
    }
    return orphans.size();
}

void keep_together(std::span<Orphan* const> earlier, std::span<Orphan* const> step) {
    for (const std::span<Orphan* const> some : {earlier, step}) {
        if (const auto open = std::ranges::find(some, State::kOpen, &Orphan::state);
            open != some.end()) {
            return reopen(step,
                          "a rule could apply half of what lost requests wrote together; "
                          "first resolve the open orphan " +
                              (*open)->id());
        }
    }
    const auto torn = std::ranges::adjacent_find(step, [](const Orphan* one, const Orphan* next) {
        return are_of_one_request(*one, *next) && one->state != next->state;
    });
    if (torn != step.end()) {
        const Orphan& discarded = *(torn[0]->state == State::kDiscarded ? torn[0] : torn[1]);
        reopen(step, "the rule would apply only half of a lost request; first resolve the orphan " +
                         discarded.id() + ", which it would discard");
    }
}

void reopen(std::span<Orphan* const> orphans, const std::string& why) {
    for (Orphan* one : orphans) {
        if (one->state == State::kResolving ||
            (one->state == State::kDiscarded && !one->never_acknowledged)) {
            one->state = State::kOpen;
            one->note = why;
            one->repair = {};
        }
    }
}

}  // namespace distkv::orphans
