// What each consistency level means. A level and a session make a *need*. The coordinator routes by
// it, and a replica answers if its freshness meets it (freshness.h). See decision 38.
#pragma once

#include "model/context.h"

namespace distkv::consistency {

inline constexpr Duration kAnyAge = Duration::max();
inline constexpr std::uint64_t kAnyVersions = UINT64_MAX;
inline constexpr std::uint64_t kVersionsMax = 100'000;  // The greatest bound that can be named.
inline constexpr Duration kPromiseLasts = std::chrono::seconds(1);  // See backlog.h.

enum class Answerer : std::uint8_t {
    kHomeLeader,    // Only it knows all writes and all locks.
    kHomeMajority,  // That leader, or a replica of the home that has asked a majority.
    kFreshReplica,  // A replica of any branch whose freshness meets the need.
    kAnyReplica,    // It may also show writes that are not acknowledged.
};

struct Need {
    Answerer who = Answerer::kHomeLeader;
    bool keeps_session = false;  // The replica must know of each failover that the session knows.
    bool is_snapshot = false;    // All keys are read as of one moment.
    std::uint64_t versions_max = kAnyVersions;  // The acknowledged writes that it may miss.
    Hlc closed_min = {};
    Hlc safe_min = {};
    Duration age_max = kAnyAge;

    [[nodiscard]] bool needs_home() const { return who <= Answerer::kHomeMajority; }
    [[nodiscard]] bool takes_anything() const { return who == Answerer::kAnyReplica; }
    [[nodiscard]] bool counts_versions() const { return versions_max != kAnyVersions; }
};

inline Need need_of(const model::Context& context) {
    using enum Answerer;
    constexpr std::uint64_t kAgeMsMax = std::uint64_t{1} << 40;  // More would overflow.
    const Hlc read = std::max(context.snapshot, context.moment);
    switch (context.as_of ? model::Level::kStrong : context.level) {
        case model::Level::kStrong:
            break;
        case model::Level::kQuorum:
            return {.who = kHomeMajority};
        case model::Level::kBounded:
            return {.who = kFreshReplica,
                    .keeps_session = context.shows_seen,
                    .versions_max = context.versions_max > 0 ? context.versions_max : kAnyVersions,
                    .closed_min = context.shows_seen ? context.seen : Hlc{},
                    .age_max = context.versions_max > 0 ? kPromiseLasts
                                                        : std::chrono::milliseconds(std::min(
                                                              context.age_max_ms, kAgeMsMax))};
        case model::Level::kCausal:
            return {.who = kFreshReplica,
                    .keeps_session = true,
                    .is_snapshot = true,
                    .safe_min = std::max(read, context.seen)};
        case model::Level::kPrefix:
            return {
                .who = kFreshReplica, .keeps_session = true, .is_snapshot = true, .safe_min = read};
        case model::Level::kSession:
            // A snapshot may have shown a transaction whose entries have later stamps.
            return {.who = kFreshReplica,
                    .keeps_session = true,
                    .closed_min = context.seen,
                    .safe_min = read};
        case model::Level::kEventual:
        case model::Level::kNone:
            return {.who = kAnyReplica};
    }
    return {};
}

inline bool is_snapshot(model::Level level) {
    return need_of({.level = level}).is_snapshot;
}

// Whether reads and writes stay in the memory of the client's node, and reach no partition.
inline bool is_scratch(model::Level level) {
    return level == model::Level::kNone;
}
// The error for something that cannot be done there, such as "PUBLISH".
std::unexpected<Error> needs_replicas(std::string_view what);

// The error for something that an active keyspace cannot do, such as "BEGIN".
std::unexpected<Error> needs_primary(std::string_view what);

// Refuses what the client has asked for if it needs one order of all writes.
Result<void> check_for_active(const model::Context& context);

// Returns the weakest level that keeps the promise of this one, and also shows what a session has
// seen. A client that brings a token reads at it, unless it names a level. Many clients send their
// token with every request, so it must never weaken a read.
inline model::Level level_with_token(model::Level level) {
    using enum model::Level;
    return level == kEventual ? kSession : level == kPrefix ? kCausal : level;
}

// For a write, and for a read that a write or a transaction depends on. It is never downgraded.
inline void make_strong(model::Context& context) {
    context.level = is_scratch(context.level) ? context.level : model::Level::kStrong;
    context.on_partition = model::OnPartition::kConsistent;
}

// Makes a read show the writes up to that stamp, and keep its own promise too.
void catch_up(model::Context& context, Hlc until);

// Says where a read goes next. Both functions may downgrade it.
enum class Next : std::uint8_t { kNearby, kHome, kFail };

// The nearest branch could not answer. `is_misled`: it has only said which node leads it.
Next after_lag(model::Context& context, bool is_home, bool is_misled);
// The home cannot answer.
Next without_home(model::Context& context);

}  // namespace distkv::consistency
