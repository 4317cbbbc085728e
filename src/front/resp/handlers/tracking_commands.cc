// CLIENT TRACKING, CACHING, FRESH, GETREDIR and TRACKINGINFO.
#include "consistency/need.h"
#include "resp/answer.h"
#include "resp/handlers/handlers.h"

namespace distkv::resp::answer {

using Opt = Tracked::Opt;

namespace {

// Kept small: each change is compared with all prefixes.
constexpr std::size_t kPrefixesMax = 256;
constexpr std::size_t kPrefixBytesMax = 1024;

constexpr const char* kNoSuchRedirect = "ERR The client ID you want redirect to does not exist";

bool is_known_gone(const Turn& turn, std::uint64_t client) {
    const RespSessions& sessions = turn.service.sessions();
    return sessions.reactor_of(client) == sessions.world.reactor() &&
           sessions.find(client) == nullptr;
}

Result<Tracked> options_in(const Turn& turn) {
    Tracked wanted;
    bool has_both = false;
    for (std::size_t i = 3; i < turn.words.size(); ++i) {
        const ByteView word = turn.words[i];
        const bool has_more = i + 1 < turn.words.size();
        if (says(word, "REDIRECT") && has_more) {
            if (wanted.redirect != 0) {
                return refuse("ERR A client can only redirect to a single other client");
            }
            wanted.redirect = static_cast<std::uint64_t>(TRY(integer_in(turn.words[++i])));
            if (is_known_gone(turn, wanted.redirect) || wanted.redirect == 0) {
                return refuse(kNoSuchRedirect);
            }
        } else if (says(word, "PREFIX") && has_more) {
            wanted.prefixes.emplace_back(turn.words[++i]);
        } else if (says(word, "BCAST")) {
            wanted.broadcasts = true;
        } else if (says(word, "NOLOOP")) {
            wanted.skips_own = true;
        } else if (says(word, "OPTIN") || says(word, "OPTOUT")) {
            const Opt opt = says(word, "OPTIN") ? Opt::kIn : Opt::kOut;
            has_both = has_both || (wanted.opt != Opt::kNo && wanted.opt != opt);
            wanted.opt = opt;
        } else {
            return refuse(kSyntaxError);
        }
    }
    if (has_both && !wanted.broadcasts) {
        return refuse("ERR You can't use both OPTIN and OPTOUT");
    }
    return wanted;
}

// Returns the prefixes that the client has afterwards.
Result<std::vector<Bytes>> joined(std::vector<Bytes> prefixes, const std::vector<Bytes>& more) {
    for (const Bytes& prefix : more) {
        if (prefixes.size() >= kPrefixesMax || prefix.size() > kPrefixBytesMax) {
            return refuse("ERR a client can track at most {} prefixes of {} bytes", kPrefixesMax,
                          kPrefixBytesMax);
        }
        for (const Bytes& other : prefixes) {
            if (other.starts_with(prefix) || prefix.starts_with(other)) {
                return refuse(
                    "ERR Prefix {} overlaps with an existing prefix {}. Prefixes for a single "
                    "client must not overlap.",
                    in_quotes(prefix), in_quotes(other));
            }
        }
        prefixes.push_back(prefix);
    }
    if (prefixes.empty()) {
        prefixes.emplace_back();
    }
    return prefixes;
}

Result<void> check_change(const std::optional<Tracked>& now, Tracked& wanted) {
    constexpr ByteView kFirst =
        " before disabling tracking for this client, and then re-enabling it with a different "
        "mode.";
    if (!wanted.broadcasts && !wanted.prefixes.empty()) {
        return refuse("ERR PREFIX option requires BCAST mode to be enabled");
    }
    if (now && now->broadcasts != wanted.broadcasts) {
        return refuse("ERR You can't switch BCAST mode on/off" + std::string(kFirst));
    }
    if (wanted.broadcasts && wanted.opt != Opt::kNo) {
        return refuse("ERR OPTIN and OPTOUT are not compatible with BCAST");
    }
    if (now && now->opt != Opt::kNo && wanted.opt != Opt::kNo && now->opt != wanted.opt) {
        return refuse("ERR You can't switch OPTIN/OPTOUT mode" + std::string(kFirst));
    }
    if (wanted.broadcasts) {
        wanted.prefixes = TRY(joined(now.value_or(Tracked()).prefixes, wanted.prefixes));
    }
    return {};
}

}  // namespace

Task<Result<void>> client_tracking(Turn& turn) {
    Tracked wanted = CO_TRY(options_in(turn));
    if (const std::uint64_t id = wanted.redirect; id != 0) {
        const auto exists = [id](RespService& there) {
            return there.sessions().find(id) != nullptr;
        };
        if (!CO_TRY(co_await turn.service.reactors().ask(turn.service.sessions().reactor_of(id),
                                                         exists))) {
            co_return refuse(kNoSuchRedirect);
        }
    }
    Tracking& tracking = turn.service.tracking();
    if (says(turn.words[2], "OFF")) {
        tracking.stop(turn.client);
        say_ok(turn);
        co_return Result<void>();
    }
    if (!says(turn.words[2], "ON")) {
        co_return refuse(kSyntaxError);
    }
    CO_TRY(check_change(turn.client.tracked, wanted));
    const KeyspaceId keyspace = CO_TRY(keyspace_of(turn));
    if (consistency::is_scratch(level_of(turn.client))) {
        co_return consistency::needs_replicas("tracking");
    }
    CO_TRY(co_await tracking.prepare(keyspace, turn.service.budget()));
    turn.client.tracked = std::move(wanted);
    tracking.start(turn.client);
    say_ok(turn);
    co_return Result<void>();
}

void client_caching(Turn& turn) {
    std::optional<Tracked>& how = turn.client.tracked;
    const bool yes = says(turn.words[2], "YES");
    if (!how) {
        turn.out.error(
            "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN "
            "or OPTOUT mode enabled");
    } else if (!yes && !says(turn.words[2], "NO")) {
        turn.out.error(kSyntaxError);
    } else if (how->opt != (yes ? Opt::kIn : Opt::kOut)) {
        turn.out.error(std::string("ERR CLIENT CACHING ") + (yes ? "YES" : "NO") +
                       " is only valid when tracking is enabled in " + (yes ? "OPTIN" : "OPTOUT") +
                       " mode.");
    } else {
        how->opts_next = true;
        turn.out.simple("OK");
    }
}

// The age is meaningful only if invalidations arrive on this same connection, ahead of this reply.
void client_fresh(Turn& turn) {
    const Connection& client = turn.client;
    if (!client.tracked || client.tracked->redirect != 0 ||
        client.version != wire::RespVersion::k3) {
        turn.out.error(
            "ERR CLIENT FRESH needs the invalidations on this connection; send HELLO 3, and CLIENT "
            "TRACKING ON without REDIRECT");
    } else if (const auto age = turn.service.tracking().age(client); age == consistency::kAnyAge) {
        turn.out.null();
    } else {
        turn.out.integer(std::chrono::ceil<std::chrono::milliseconds>(age).count());
    }
}

void client_getredir(Turn& turn) {
    const std::optional<Tracked>& how = turn.client.tracked;
    turn.out.integer(how ? static_cast<std::int64_t>(how->redirect) : -1);
}

void client_trackinginfo(Turn& turn) {
    const Tracked how = turn.client.tracked.value_or(Tracked());
    const bool is_broken =
        how.redirect != 0 && (how.is_broken || is_known_gone(turn, how.redirect));
    std::vector<ByteView> flags = {turn.client.tracked ? "on" : "off"};
    for (const auto& [holds, name] : std::initializer_list<std::pair<bool, ByteView>>{
             {how.broadcasts, "bcast"},
             {how.opt == Opt::kIn, "optin"},
             {how.opt == Opt::kOut, "optout"},
             {how.is_opted, how.opt == Opt::kIn ? "caching-yes" : "caching-no"},
             {how.skips_own, "noloop"},
             {is_broken, "broken_redirect"}}) {
        if (holds) {
            flags.push_back(name);
        }
    }
    turn.out.map(3);
    turn.out.bulk("flags");
    turn.out.set(flags.size());
    std::ranges::for_each(flags, [&turn](ByteView flag) { turn.out.bulk(flag); });
    turn.out.bulk("redirect");
    client_getredir(turn);
    say_values(turn.out, "prefixes", how.prefixes);
}

}  // namespace distkv::resp::answer
