#include "gateway/losses.h"

#include <algorithm>
#include <map>

namespace distkv::gateway {

using model::SessionToken;

namespace {

// Returns the keyspaces that were cut below what the session has seen, and where.
std::map<std::string_view, time::Hlc> cuts_for(const Losses& losses, const SessionToken& session) {
    std::map<std::string_view, time::Hlc> cuts;
    if (session.checked >= losses.latest) {
        return cuts;
    }
    for (const Losses::Loss& loss : losses.all) {
        if (loss.failover > session.checked && session.seen > loss.kept_until) {
            time::Hlc& cut = cuts.try_emplace(loss.keyspace, loss.kept_until).first->second;
            cut = std::min(cut, loss.kept_until);
        }
    }
    return cuts;
}

}  // namespace

SessionToken Losses::join(SessionToken one, SessionToken other) const {
    if (one.seen == time::Hlc{}) {
        return other;
    }
    const auto checked = [this](const SessionToken& each) {
        return cuts_for(*this, each).empty() ? std::max(each.checked, latest) : each.checked;
    };
    return {std::max(one.seen, other.seen), std::min(checked(one), checked(other))};
}

std::optional<std::string> Losses::check(SessionToken& session, std::string_view keyspace) const {
    const auto cuts = cuts_for(*this, session);
    if (cuts.empty()) {
        session.checked = std::max(session.checked, latest);
    }
    if (!cuts.contains(keyspace)) {
        return std::nullopt;
    }
    std::string where;
    time::Hlc kept;
    for (const auto& [name, cut] : cuts) {
        where +=
            (where.empty() ? "in '" : ", in '") + std::string(name) + "' after " + to_string(cut);
        kept = std::max(kept, cut);
    }
    // One stamp serves all keyspaces. It stays if one of them has lost nothing, or reads there
    // could go back in time. The new home stamps above it in any case.
    session = {.seen = cuts.size() < keyspaces ? session.seen : kept, .checked = latest};
    return "what this session wrote or read " + where +
           " may be lost in failover; this request was not carried out, and the session goes on";
}

}  // namespace distkv::gateway
