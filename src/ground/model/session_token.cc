#include "model/session_token.h"

namespace distkv::model {
namespace {

constexpr std::string_view kLostCode = "LOST ";

bool concerns(const Losses::Loss& loss, const SessionToken& session) {
    const Hlc at_stake = loss.region != RegionId{} ? session.regions.of(loss.region)
                         : loss.only_quorum        ? session.unprotected
                                                   : session.seen;
    return loss.revision > session.checked && at_stake > loss.kept_until;
}

}  // namespace

std::uint64_t Losses::checked_for(const SessionToken& session) const {
    const bool stays = session.checked >= latest || std::ranges::any_of(all, [&](const Loss& loss) {
                           return concerns(loss, session);
                       });
    return stays ? session.checked : latest;
}

SessionToken Losses::join(SessionToken one, SessionToken other) const {
    if (!one.regions.empty()) {
        other.regions.join(one.regions);
    }
    if (one.seen == Hlc{}) {
        return other;
    }
    return {.seen = std::max(one.seen, other.seen),
            .checked = std::min(checked_for(one), checked_for(other)),
            .unprotected = std::max(one.unprotected, other.unprotected),
            .snapshot = std::max(one.snapshot, other.snapshot),
            .regions = std::move(other.regions)};
}

std::optional<std::string> Losses::check(SessionToken& session, std::string_view keyspace) const {
    session.checked = checked_for(session);
    if (session.checked >= latest) {
        return std::nullopt;
    }
    std::map<std::string_view, Hlc> cuts;
    bool is_affected = false;
    bool keeps_later_writes = false;
    bool has_failed_over = false;
    RegionStamps regions = session.regions;
    for (const Loss& loss : all) {
        if (concerns(loss, session)) {
            Hlc& cut = cuts.try_emplace(loss.keyspace, loss.kept_until).first->second;
            cut = std::min(cut, loss.kept_until);
            is_affected = is_affected || loss.keyspace == keyspace ||
                          (!loss.parent.empty() && loss.parent == keyspace);
            const bool is_drop = loss.region != RegionId{};
            keeps_later_writes = keeps_later_writes || loss.only_quorum || is_drop;
            has_failed_over = has_failed_over || !is_drop;
            // With that stamp, the session would wait for the region once it is added again.
            regions = is_drop && !loss.writes_elsewhere ? regions.without(loss.region) : regions;
        }
    }
    if (!is_affected) {
        return std::nullopt;
    }
    std::string where;
    Hlc kept;
    for (const auto& [name, cut] : cuts) {
        where += fmt::format("{}{}' after {}", where.empty() ? "in '" : ", in '", name,
                             to_string(cut.physical()));
        kept = std::max(kept, cut);
    }
    // One stamp serves all keyspaces. It stays if one of them has later writes for certain, or
    // reads there could go back in time. The new home stamps above it in any case.
    if (cuts.size() >= keyspaces && !keeps_later_writes) {
        session.seen = kept;
        session.snapshot = std::min(session.snapshot, kept);
    }
    session.checked = latest;
    session.regions = std::move(regions);
    return fmt::format(
        "data that this session wrote or read {} may be lost {}; this request was not executed, "
        "and the session remains usable",
        where, has_failed_over ? "in failover" : "with a dropped region");
}

Error lost_in_failover(std::string_view text) {
    return {Errc::kSessionLost, std::string(kLostCode) + std::string(text)};
}

bool is_lost_in_failover(const Error& error) {
    return error.code == Errc::kSessionLost;
}

}  // namespace distkv::model
