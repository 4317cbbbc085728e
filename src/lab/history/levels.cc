#include "history/levels.h"

namespace distkv::history {

namespace {

using Counts = std::map<std::uint64_t, std::uint64_t>;  // A lower bound for each counter.

void learn(Counts& known, std::uint64_t key, std::uint64_t count) {
    known[key] = std::max(known[key], count);
}
void learn(Counts& known, const Counts& more) {
    for (const auto& [key, count] : more) {
        learn(known, key, count);
    }
}

// The four guarantees of a session. Each sets a minimum for each counter.
enum class Guarantee : std::uint8_t {
    kReadYourWrites,
    kMonotonicReads,
    kMonotonicWrites,
    kWritesFollowReads,
};
constexpr std::string_view kNames[] = {"read your writes", "monotonic reads", "monotonic writes",
                                       "writes follow reads"};
struct Known {
    Counts by[std::size(kNames)];
    Counts writes_of;  // The session has learnt what the writers up to this count knew.
    Counts& operator[](Guarantee guarantee) { return by[static_cast<std::size_t>(guarantee)]; }
};

class Checker {
public:
    // Notes what the session knew when it wrote: readers of the write must see that, too.
    void call(const Visit& write) {
        Known& known = sessions_[write.session];
        Before& before = writes_[{write.key, write.count}];
        before.written = known[Guarantee::kReadYourWrites];
        for (const Guarantee each : {Guarantee::kMonotonicReads, Guarantee::kMonotonicWrites,
                                     Guarantee::kWritesFollowReads}) {
            learn(before.seen, known[each]);
        }
    }

    void check(const Visit& visit) {
        Known& known = sessions_[visit.session];
        if (!visit.increments && visit.promise == Promise::kSession) {
            for (std::size_t i = 0; i < std::size(kNames); ++i) {
                if (!expect(visit, known.by[i][visit.key], kNames[i])) {
                    break;
                }
            }
        }
    }

    void answer(const Visit& visit) {
        if (visit.may_vanish) {
            return;
        }
        Known& known = sessions_[visit.session];
        std::uint64_t& learnt = known.writes_of[visit.key];
        for (auto at = writes_.upper_bound({visit.key, learnt});
             at != writes_.end() && at->first <= std::pair(visit.key, visit.count); ++at) {
            learn(known[Guarantee::kMonotonicWrites], at->second.written);
            learn(known[Guarantee::kWritesFollowReads], at->second.seen);
        }
        learnt = std::max(learnt, visit.count);
        learn(known[visit.increments ? Guarantee::kReadYourWrites : Guarantee::kMonotonicReads],
              visit.key, visit.count);
    }

    bool expect(const Visit& visit, std::uint64_t least, std::string_view promise) {
        if (visit.count < least) {
            violate(visit, promise, std::to_string(least) + " was promised");
        }
        return visit.count >= least;
    }
    void expect_at_most(const Visit& visit, std::uint64_t most) {
        if (visit.count > most) {
            violate(visit, "any level", "only " + std::to_string(most) + " had been requested");
        }
    }

    [[nodiscard]] std::vector<std::string> violations() && { return std::move(violations_); }

private:
    // The counts that a writer had written and seen before a write.
    struct Before {
        Counts written;
        Counts seen;
    };

    void violate(const Visit& visit, std::string_view promise, const std::string& why) {
        violations_.push_back(
            fmt::format("{}: session {} saw counter {} at {}, and {}; answered at {} ms", promise,
                        visit.session, visit.key, visit.count, why, *visit.returned / 1'000'000));
    }

    std::map<std::uint64_t, Known> sessions_;
    std::map<std::pair<std::uint64_t, std::uint64_t>, Before> writes_;  // By counter and count.
    std::vector<std::string> violations_;
};

// The highest count of each counter so far, over time.
class Progress {
public:
    void take(std::uint64_t key, std::int64_t when, std::uint64_t count) {
        auto& steps = by_key_[key];
        steps.emplace_back(when, std::max(count, steps.empty() ? 0 : steps.back().second));
    }
    [[nodiscard]] std::uint64_t before(std::uint64_t key, std::int64_t when) const {
        const auto found = by_key_.find(key);
        if (found == by_key_.end()) {
            return 0;
        }
        const auto later = std::ranges::lower_bound(found->second, when, {},
                                                    [](const auto& step) { return step.first; });
        return later == found->second.begin() ? 0 : std::prev(later)->second;
    }

private:
    std::map<std::uint64_t, std::vector<std::pair<std::int64_t, std::uint64_t>>> by_key_;
};

}  // namespace

std::vector<std::string> check_levels(std::vector<Visit> visits) {
    std::ranges::sort(visits, {}, &Visit::called);
    Progress asked;
    std::map<std::uint64_t, std::uint64_t> begun;
    for (const Visit& visit : visits) {
        if (visit.increments) {
            asked.take(visit.key, visit.called, ++begun[visit.key]);
        }
    }
    std::erase_if(visits, [](const Visit& visit) { return !visit.returned; });
    const auto question = [](const Visit& visit) {
        return std::pair(*visit.returned, visit.session);
    };
    std::ranges::sort(visits, {}, question);
    Progress answered;
    for (const Visit& visit : visits) {
        answered.take(visit.key, *visit.returned, visit.may_vanish ? 0 : visit.count);
    }
    Checker checker;
    for (const Visit& visit : visits) {
        checker.expect_at_most(visit, asked.before(visit.key, *visit.returned));
        if (visit.increments || visit.promise == Promise::kStrong) {
            const std::uint64_t own = visit.increments ? 1 : 0;
            checker.expect(visit, answered.before(visit.key, visit.called) + own, "strong");
        } else if (visit.promise == Promise::kBounded) {
            checker.expect(visit, answered.before(visit.key, visit.called - visit.age_max),
                           "bounded");
        }
        if (visit.age) {
            checker.expect(visit, answered.before(visit.key, visit.called - *visit.age), "age");
        }
    }
    // A session may ask again at the very moment of an answer.
    std::vector<const Visit*> calls;
    for (const Visit& visit : visits) {
        calls.push_back(&visit);
    }
    std::ranges::sort(calls, {}, &Visit::called);
    auto call = calls.begin();
    for (auto first = visits.begin(); first != visits.end();) {
        for (; call != calls.end() && (*call)->called < *first->returned; ++call) {
            if ((*call)->increments) {
                checker.call(**call);
            }
        }
        const auto next = std::find_if(first, visits.end(), [&](const Visit& visit) {
            return question(visit) != question(*first);
        });
        std::for_each(first, next, [&](const Visit& visit) { checker.check(visit); });
        std::for_each(first, next, [&](const Visit& visit) { checker.answer(visit); });
        first = next;
    }
    return std::move(checker).violations();
}

}  // namespace distkv::history
