// Commands about the RESP connections of this node: CLIENT INFO, LIST, KILL, PAUSE, REPLY.

#include <numeric>

#include "resp/handlers/handlers.h"
#include "resp/session.h"

namespace distkv::resp::answer {
namespace {

std::string flags_of(RespService& service, RespSession& session) {
    const Connection& client = session.client();
    const std::string flags = std::string(client.subscribed.empty() ? "" : "P") +
                              (client.transaction ? "x" : "") + (session.is_blocked() ? "b" : "") +
                              (client.tracked ? "t" : "") +
                              (service.sessions().monitors.contains(client.id) ? "O" : "");
    return flags.empty() ? "N" : flags;
}

std::string user_of(const Connection& client) {
    return client.login ? client.login.user().name : std::string(access::kDefaultUser);
}

std::string line_of(RespService& service, RespSession& session, distkv::time::MonoTime now) {
    const Connection& client = session.client();
    const Command* const last = session.watch().last();
    const auto& names = client.subscribed.names;
    return fmt::format(
        "id={} addr={} name={} age={} idle={} flags={} db={} sub={} psub={} ssub={} multi={} "
        "watch={} cmd={} user={} resp={} lib-name={} lib-ver={}\n",
        client.id, client.peer, client.name, (now - client.since) / 1s,
        (now - session.watch().last_began()) / 1s, flags_of(service, session), client.database,
        names.at(Subscriptions::kChannel).size(), names.at(Subscriptions::kPattern).size(),
        names.at(Subscriptions::kShard).size(),
        client.transaction ? std::ssize(client.transaction->queue) : -1, client.watched.size(),
        last == nullptr ? "NULL" : last->name, user_of(client), static_cast<int>(client.version),
        client.library, client.library_version);
}

// A connection fits if it meets every condition that was given.
struct Filter {
    std::set<std::uint64_t> ids;
    std::optional<std::string> address;
    std::optional<std::string> type;
    std::optional<std::string> user;
    bool skips_caller = false;
    std::uint64_t caller = 0;

    [[nodiscard]] std::vector<RespSession*> sessions(RespService& service) const {
        std::vector<RespSession*> found;
        for (const auto& [id, session] : service.sessions().by_id) {
            if ((ids.empty() || ids.contains(id)) &&
                (!address || *address == session->client().peer) &&
                (!type || *type == (session->client().subscribed.empty() ? "normal" : "pubsub")) &&
                (!user || *user == user_of(session->client())) && (!skips_caller || id != caller)) {
                found.push_back(session);
            }
        }
        return found;
    }
};

Result<std::string> type_in(ByteView word) {
    if (!is_among(upper_case(word), "NORMAL PUBSUB MASTER REPLICA SLAVE")) {
        return refuse("ERR Unknown client type " + in_quotes(word));
    }
    return lower_case(word);
}

Result<Filter> filter_of_list(wire::RespArguments words) {
    Filter filter;
    if (words.size() == 2 && says(words[0], "TYPE")) {
        filter.type = TRY(type_in(words[1]));
    } else if (words.size() > 1 && says(words[0], "ID")) {
        for (const ByteView word : words.subspan(1)) {
            const auto id = integer_in(word);
            if (!id) {
                return refuse("ERR Invalid client ID");
            }
            filter.ids.insert(static_cast<std::uint64_t>(*id));
        }
    } else if (!words.empty()) {
        return refuse(kSyntaxError);
    }
    return filter;
}

Result<void> add_condition(ByteView name, ByteView value, Filter& filter) {
    if (says(name, "ID")) {
        const std::int64_t id = integer_in(value).value_or(0);
        if (id < 1) {
            return refuse("ERR client-id should be greater than 0");
        }
        filter.ids = {static_cast<std::uint64_t>(id)};
    } else if (says(name, "TYPE")) {
        filter.type = TRY(type_in(value));
    } else if (says(name, "ADDR")) {
        filter.address = value;
    } else if (says(name, "SKIPME") && (says(value, "YES") || says(value, "NO"))) {
        filter.skips_caller = says(value, "YES");
    } else if (says(name, "LADDR")) {
        return refuse("ERR LADDR is not supported; use ADDR or ID");
    } else if (says(name, "USER")) {
        filter.user = value;
    } else {
        return refuse(kSyntaxError);
    }
    return {};
}

Result<Filter> filter_of_kill(wire::RespArguments words) {
    if (words.size() == 1) {
        return Filter{.address = std::string(words[0])};
    }
    Filter filter{.skips_caller = true};
    for (std::size_t i = 0; i < words.size(); i += 2) {
        if (i + 1 == words.size()) {
            return refuse(kSyntaxError);
        }
        TRY(add_condition(words[i], words[i + 1], filter));
    }
    return filter;
}

std::string lines_of(const Filter& filter, RespService& service) {
    const auto now = service.world().mono_now();
    std::string text;
    for (RespSession* const session : filter.sessions(service)) {
        text += line_of(service, *session, now);
    }
    return text;
}

// Returns how many connections fit.
std::int64_t kill_all(const Filter& filter, RespService& service) {
    const std::vector<RespSession*> sessions = filter.sessions(service);
    for (RespSession* const session : sessions) {
        if (session->client().id == filter.caller) {
            session->client().closing = true;
        } else {
            service.sessions().by_id.erase(session->client().id);
            session->cancel();
        }
    }
    return std::ssize(sessions);
}

}  // namespace

void client_info(Turn& turn) {
    turn.out.verbatim("txt", lines_of({.ids = {turn.client.id}}, turn.service));
}

Task<Result<void>> client_list(Turn& turn) {
    const Filter filter = CO_TRY(filter_of_list(turn.words.subspan(2)));
    const auto each = co_await turn.service.reactors().ask_all(std::bind_front(lines_of, filter));
    turn.out.verbatim("txt", std::accumulate(each.begin(), each.end(), std::string()));
    co_return Result<void>();
}

void client_pause(Turn& turn) {
    constexpr std::int64_t kPauseMsMax = std::int64_t{1} << 40;  // 35 years.
    const auto ms = integer_in(turn.words[2]);
    const ByteView mode = turn.words.size() > 3 ? turn.words[3] : "ALL";
    if (turn.words.size() > 4) {
        turn.out.error(wrong_subcommand_words(turn.words).error().detail);
    } else if (!says(mode, "ALL") && !says(mode, "WRITE")) {
        turn.out.error("ERR CLIENT PAUSE mode must be WRITE or ALL");
    } else if (!ms || *ms > kPauseMsMax) {
        turn.out.error("ERR timeout is not an integer or out of range");
    } else if (*ms < 0) {
        turn.out.error("ERR timeout is negative");
    } else {
        turn.service.tell_all(turn.client, [ms = *ms, all = says(mode, "ALL")](RespService& there) {
            there.pause().begin(std::chrono::milliseconds(ms), all);
        });
        turn.out.simple("OK");
    }
}

void client_unpause(Turn& turn) {
    turn.service.tell_all(turn.client, [](RespService& there) { there.pause().lift(); });
    turn.out.simple("OK");
}

void client_reply(Turn& turn) {
    using enum Mute::Replies;
    const ByteView mode = turn.words[2];
    if (says(mode, "ON")) {
        turn.client.mute.ask_for(kOn);
        turn.out.simple("OK");
    } else if (says(mode, "OFF") || says(mode, "SKIP")) {
        turn.client.mute.ask_for(says(mode, "OFF") ? kOff : kSkipNext);
    } else {
        turn.out.error(kSyntaxError);
    }
}

Task<Result<void>> client_kill(Turn& turn) {
    auto filter = CO_TRY(filter_of_kill(turn.words.subspan(2)));
    if (filter.user && turn.service.users().find(*filter.user) == nullptr) {
        co_return refuse("ERR No such user " + in_quotes(ByteView(*filter.user)));
    }
    filter.caller = turn.client.id;
    const auto each = co_await turn.service.reactors().ask_all(std::bind_front(kill_all, filter));
    const std::int64_t killed = std::reduce(each.begin(), each.end());
    if (turn.words.size() > 3) {
        turn.out.integer(killed);
    } else if (killed == 0) {
        turn.out.error("ERR No such client");
    } else {
        turn.out.simple("OK");
    }
    co_return Result<void>();
}

}  // namespace distkv::resp::answer

namespace distkv::resp {

namespace {

// One large command must not fill a monitor's buffer, which would disconnect it.
constexpr std::size_t kMonitoredBytesMax = std::size_t{64} << 10;

// Escapes as redis-cli does.
void append_escaped(std::string& line, ByteView word) {
    constexpr ByteView kSpecial = "\\\"\n\r\t\a\b";
    constexpr ByteView kLetters = "\\\"nrtab";
    for (const char byte : word) {
        if (const std::size_t at = kSpecial.find(byte); at != ByteView::npos) {
            line += {'\\', kLetters[at]};
        } else if (byte >= ' ' && byte <= '~') {
            line += byte;
        } else {
            line += fmt::format("\\x{:02x}", static_cast<std::uint8_t>(byte));
        }
    }
}

std::string line_for_monitors(const Turn& turn) {
    const std::int64_t us = time::to_micros(turn.service.world().wall_now().time_since_epoch());
    const std::string keyspace(turn.client.keyspace_name());
    const auto database = service::database_named(keyspace);
    std::string line =
        fmt::format("+{}.{:06} [{} {}]", us / 1'000'000, us % 1'000'000,
                    database ? std::to_string(*database) : keyspace, turn.client.peer);
    bool may_be_secret = false;
    for (const ByteView word : turn.words) {
        if (may_be_secret || line.size() + word.size() > kMonitoredBytesMax) {
            line += may_be_secret ? " \"(redacted)\"" : " \"(too long)\"";
            break;
        }
        append_escaped(line += " \"", word);
        line += '"';
        may_be_secret = turn.command.has_secrets || may_precede_secret(word);
    }
    return line + "\r\n";
}

}  // namespace

void tell_monitors(const Turn& turn) {
    if ((turn.command.flags & flag::kAdmin) != 0) {
        return;
    }
    const std::string line = line_for_monitors(turn);
    const RespSessions& sessions = turn.service.sessions();
    for (const std::uint64_t id : sessions.monitors) {
        const auto push = [id, line](RespService& there) {
            RespSession* const session = there.sessions().find(id);
            if (session != nullptr && there.sessions().monitors.contains(id)) {
                session->client().push(line);
            }
        };
        turn.service.reactors().tell(sessions.reactor_of(id), push, world::IfFull::kDrop);
    }
}

void stop_monitoring(RespService& service, Connection& client) {
    if (service.sessions().monitors.contains(client.id)) {
        service.tell_all(
            client, [id = client.id](RespService& there) { there.sessions().monitors.erase(id); });
    }
}

void answer::monitor(Turn& turn) {
    if (turn.client.outer != nullptr) {
        turn.out.error("ERR MONITOR needs a connection; use RESP, or follow a feed");
        return;
    }
    turn.service.tell_all(turn.client, [id = turn.client.id](RespService& there) {
        there.sessions().monitors.insert(id);
    });
    turn.out.simple("OK");
}

}  // namespace distkv::resp
