#include "workloads/support/kv_history.h"

namespace distkv::workloads {

namespace {

constexpr std::uint64_t kStepsMax = 200'000;
constexpr std::int64_t kMilli = 1'000'000;

}  // namespace

std::size_t KvHistory::begin(const history::Op& op) {
    ops_.push_back({op, true});
    return ops_.size() - 1;
}

KvHistory::Verdict KvHistory::check(std::optional<std::int64_t> skew, Lag lag) const {
    Verdict verdict;
    check_registers(verdict);
    check_glances(verdict);
    check_looks(verdict);
    check_increments(verdict);
    if (skew) {
        check_lifetimes(*skew, lag, verdict);
    }
    if (pairs_torn > 0) {
        verdict.violations.push_back("a read saw only half of an atomic write of two keys, " +
                                     std::to_string(pairs_torn) + " times");
    }
    if (pasts_changed > 0) {
        verdict.violations.push_back("two reads of the same past moment differed, " +
                                     std::to_string(pasts_changed) + " times");
    }
    if (pipelines_torn > 0) {
        verdict.violations.push_back("commands of one pipeline did not see those before them, " +
                                     std::to_string(pipelines_torn) + " times");
    }
    return verdict;
}

void KvHistory::check_registers(Verdict& verdict) const {
    std::map<std::uint64_t, std::vector<history::Op>> by_key;
    for (const auto& [op, counts, may_have_shown] : ops_) {
        if (counts) {
            by_key[op.key].push_back(op);
            ++verdict.checked;
        }
    }
    for (const auto& [key, ops] : by_key) {
        const auto answer = history::check_linearizable(ops, {.steps_max = kStepsMax});
        if (answer.answer == history::Verdict::Answer::kViolated) {
            verdict.violations.push_back(
                fmt::format("register {} is not linearizable: {}", key, answer.why));
        }
        verdict.undecided += answer.answer == history::Verdict::Answer::kUndecided ? 1 : 0;
    }
}

void KvHistory::check_glances(Verdict& verdict) const {
    for (const Glance& glance : glances) {
        const auto known = stamps.find(glance.key);
        if (known == stamps.end()) {
            continue;
        }
        Hlc seen;
        if (glance.read) {
            const auto set = known->second.find(*glance.read);
            if (set == known->second.end()) {
                continue;  // The writer got no answer, so the stamp is unknown.
            }
            seen = set->second;
        }
        ++verdict.checked;
        const bool is_from_later = seen > glance.at;
        const bool is_too_old = std::ranges::any_of(known->second, [&](const auto& set) {
            return set.second > seen && set.second <= glance.at;
        });
        if (is_from_later || is_too_old) {
            verdict.violations.push_back(
                fmt::format("a replica showed register {}{} the time that it named", glance.key,
                            is_too_old ? " as it was before" : " as it was after"));
        }
    }
}

// Each value is written only once, so it identifies its write.
void KvHistory::check_looks(Verdict& verdict) const {
    std::map<std::pair<std::uint64_t, std::uint64_t>, std::int64_t>
        asked;  // When each (register, value) was sent.
    for (const auto& [op, counts, may_have_shown] : ops_) {
        if ((counts || may_have_shown) && op.to) {
            asked[{op.key, *op.to}] = op.called;
        }
    }
    for (const Look& look : looks) {
        ++verdict.checked;
        const auto set = asked.find({look.key, look.read});
        if (set == asked.end() || set->second > look.returned) {
            verdict.violations.push_back(
                fmt::format("a replica showed {} in register {}, but no client had written that",
                            look.read, look.key));
        }
    }
}

void KvHistory::check_increments(Verdict& verdict) const {
    for (const auto& [key, all] : increments) {
        std::vector<Increment> known;
        std::ranges::copy_if(all, std::back_inserter(known),
                             [](const Increment& one) { return one.returned.has_value(); });
        std::ranges::sort(known, {}, &Increment::sum);
        verdict.checked += known.size();
        const std::int64_t possible = std::ranges::count(all, false, &Increment::is_refused);
        std::int64_t latest_call = 0;  // Among the increments with a lower sum.
        for (std::size_t i = 0; i < known.size(); ++i) {
            const std::string name = "counter " + std::to_string(key);
            if (i > 0 && known[i].sum == known[i - 1].sum) {
                verdict.violations.push_back(
                    fmt::format("{} reached {} twice", name, known[i].sum));
            }
            if (*known[i].returned < latest_call) {
                verdict.violations.push_back(fmt::format(
                    "{}: {} was returned before the increment with a lower sum was sent", name,
                    known[i].sum));
            }
            if (known[i].sum < 1 || known[i].sum > possible) {
                verdict.violations.push_back(fmt::format("{} reached {} with only {} increments",
                                                         name, known[i].sum, possible));
            }
            latest_call = std::max(latest_call, known[i].called);
        }
    }
}

void KvHistory::check_lifetimes(std::int64_t skew, Lag lag, Verdict& verdict) const {
    for (const auto& [key, life] : lifetimes) {
        const auto seen = lifetime_reads.find(key);
        if (!life.returned || seen == lifetime_reads.end()) {
            continue;
        }
        const std::string name = "key " + std::to_string(key);
        const std::int64_t late_max = skew + (life.called <= lag.until ? lag.by : 0);
        std::int64_t seen_gone = INT64_MAX;  // When a reply first showed the key missing.
        for (const LifetimeRead& read : seen->second) {
            if (!read.there && read.called > *life.returned) {
                seen_gone = std::min(seen_gone, read.returned);
            }
        }
        for (const LifetimeRead& read : seen->second) {
            ++verdict.checked;
            const bool is_after = read.called > *life.returned;
            if (is_after && !read.there && read.returned < life.called + life.ms * kMilli - skew) {
                verdict.violations.push_back(
                    fmt::format("{} expired early, by {} ms", name,
                                (life.called - read.returned) / kMilli + life.ms));
            }
            if (read.there && read.called > *life.returned + life.ms * kMilli + late_max) {
                verdict.violations.push_back(
                    fmt::format("{} expired late, by {} ms", name,
                                (read.called - *life.returned) / kMilli - life.ms));
            }
            if (read.there && read.called > seen_gone) {
                verdict.violations.push_back(name + " came back after it had expired");
            }
        }
    }
}

}  // namespace distkv::workloads
