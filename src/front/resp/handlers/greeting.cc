// What clients say about the connection itself.

#include "resp/answer.h"
#include "resp/handlers/handlers.h"
#include "resp/rights.h"

namespace distkv::resp::answer {

using wire::RespVersion;

namespace {

constexpr ByteView kNoUsers =
    "ERR AUTH <password> called without any password configured for the default user. Are you "
    "sure your configuration is correct?";

constexpr ByteView kHelloNeedsLogin =
    "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO "
    "<proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP "
    "protocol version at the same time";

using Credentials = service::Logins::Credentials;

// Returns true if the login failed and the error is written. The client keeps any earlier login.
Task<bool> fails_to_log_in(Turn& turn, Credentials given) {
    auto login =
        co_await turn.service.logins().by_password(given, turn.client.peer, turn.service.budget());
    if (!login) {
        note_refused_login(turn.service, turn.client, given.user);
        turn.out.error(login.error().code == Errc::kNotFound ? "WRONGPASS " + login.error().detail
                                                             : error_text(login.error(), false));
        co_return true;
    }
    log_in(turn.service, turn.client, *std::move(login));
    co_return false;
}

// A name appears in lists with one line per connection, so it must be one printable word.
Result<void> check_name(ByteView name, ByteView what) {
    if (name.size() > base::limits::kErrorTextBytesMax) {
        return refuse("ERR " + std::string(what) + " is too long");
    }
    if (std::ranges::any_of(name, [](char each) { return each < '!' || each > '~'; })) {
        return refuse("ERR {} cannot contain spaces, newlines or special characters.", what);
    }
    return {};
}

// What HELLO asks for; nothing of it is done unless all of it can be.
struct Hello {
    RespVersion version;
    std::optional<ByteView> name;
    std::optional<Credentials> credentials = {};
};

Result<Hello> hello_in(wire::RespArguments words, RespVersion now) {
    Hello hello{.version = now, .name = {}};
    if (words.size() > 1) {
        const auto version = integer_in(words[1]);
        if (!version) {
            return refuse("ERR Protocol version is not an integer or out of range");
        }
        if (*version != 2 && *version != 3) {
            return refuse("NOPROTO unsupported protocol version");
        }
        hello.version = *version == 3 ? RespVersion::k3 : RespVersion::k2;
    }
    for (std::size_t i = 2; i < words.size();) {
        if (says(words[i], "AUTH") && i + 2 < words.size()) {
            hello.credentials = {std::string(words[i + 1]), std::string(words[i + 2])};
            i += 3;
            continue;
        }
        if (!says(words[i], "SETNAME") || i + 1 == words.size()) {
            return refuse("ERR Syntax error in HELLO option " + in_quotes(words[i]));
        }
        TRY(check_name(words[i + 1], "Client names"));
        hello.name = words[i + 1];
        i += 2;
    }
    return hello;
}

// A node advertises only one endpoint, so the four endpoint types all mean the same.
Result<Notices> notices_in(wire::RespArguments words) {
    constexpr ByteView kTypes = "INTERNAL-IP INTERNAL-FQDN EXTERNAL-IP EXTERNAL-FQDN NONE";
    const bool has_type = words.size() == 5 && says(words[3], "MOVING-ENDPOINT-TYPE") &&
                          is_among(upper_case(words[4]), kTypes);
    if (words.size() == 3 || has_type) {
        if (says(words[2], "OFF")) {
            return Notices::kOff;
        }
        if (says(words[2], "ON")) {
            return has_type && says(words[4], "NONE") ? Notices::kWithoutEndpoint
                                                      : Notices::kWithEndpoint;
        }
    }
    return refuse(
        "ERR syntax error; expected ON|OFF [moving-endpoint-type "
        "internal-ip|internal-fqdn|external-ip|external-fqdn|none]");
}

// `word` is what the client has called the keyspace.
Result<void> check_may_select(const Turn& turn, const std::string& name, ByteView word) {
    const access::User& user = turn.client.login.user();
    if (std::ranges::any_of(user.rights, [&name](const auto& each) { return each.covers(name); })) {
        return {};
    }
    std::string text =
        deny(turn.service, turn.client, {commands::Denial::Reason::kKeyspace, std::string(word)});
    if (!user.keyspace.empty() && name != user.keyspace) {
        text += fmt::format(
            "; its own keyspace '{0}' is database 0, and data in another database may leave its "
            "regions. Use database 0 with a prefix for the keys, or grant keyspaces={0},{1}",
            user.keyspace, word == name ? name.substr(0, 64) : "NAME");
    }
    return refuse(text);
}

Result<service::Keyspace> keyspace_to_select(const Turn& turn, std::optional<std::int64_t> number) {
    service::Cluster& cluster = turn.service.cluster();
    if (number && *number < 0) {
        return refuse("ERR DB index is out of range");
    }
    if (!number || std::cmp_less(*number, service::kDatabases)) {
        const std::string name = number
                                     ? service::database_name(static_cast<std::uint64_t>(*number),
                                                              turn.client.login.user())
                                     : std::string(turn.words[1]);
        TRY(check_may_select(turn, name, name));
        return cluster.topology().find_keyspace(name);
    }
    Result<service::Keyspace> found =
        cluster.topology().find_numbered(static_cast<std::uint64_t>(*number));
    if (!found && found.error().code == Errc::kNotFound) {
        return refuse("ERR DB index is out of range");
    }
    TRY(found ? check_may_select(turn, found->name, turn.words[1]) : Result<void>());
    return found;
}

}  // namespace

void ping(Turn& turn) {
    if (turn.words.size() > 2) {
        turn.out.error("ERR wrong number of arguments for 'ping' command");
    } else if (turn.client.is_resp2_subscriber()) {
        say_array(turn.out, "pong", turn.words.size() == 2 ? turn.words[1] : "");
    } else if (turn.words.size() == 2) {
        turn.out.bulk(turn.words[1]);
    } else {
        turn.out.simple("PONG");
    }
}

void echo(Turn& turn) {
    turn.out.bulk(turn.words[1]);
}

Task<Result<void>> hello(Turn& turn) {
    const Result<Hello> parsed = hello_in(turn.words, turn.client.version);
    for (std::size_t i = 2; !parsed && i + 1 < turn.words.size(); ++i) {
        if (says(turn.words[i], "AUTH")) {
            note_refused_login(turn.service, turn.client, turn.words[i + 1]);
        }
    }
    const Hello hello = CO_TRY(parsed);
    if (hello.credentials && co_await fails_to_log_in(turn, *hello.credentials)) {
        co_return Result<void>();
    }
    if (const auto known = recognise(turn.service, turn.client); !known) {
        const ByteView why = known.error().detail;
        co_return refuse(why.starts_with("NOAUTH") ? kHelloNeedsLogin : why);
    }
    turn.client.version = hello.version;
    turn.out.set_version(hello.version);
    if (hello.name) {
        turn.client.name = *hello.name;
    }
    const std::string zone =
        turn.service.cluster().topology().region_of(turn.service.world().node());
    turn.out.map(zone.empty() ? 7 : 8);
    say_values(turn.out, "server", "distkv", "version", commands::kRedisVersion);
    say_values(turn.out, "proto", std::to_underlying(hello.version), "id", turn.client.id);
    say_values(turn.out, "mode", turn.client.chooses_nodes ? "cluster" : "standalone");
    say_values(turn.out, "role", "master");
    if (!zone.empty()) {
        say_values(turn.out, "availability_zone", zone);  // As Valkey names it.
    }
    turn.out.bulk("modules");
    turn.out.array(0);
    co_return Result<void>();
}

Task<void> auth(Turn& turn) {
    const ByteView user = turn.words.size() == 2 ? access::kDefaultUser : turn.words[1];
    Credentials given{std::string(user), std::string(turn.words.back())};
    if (turn.words.size() > 3) {
        note_refused_login(turn.service, turn.client, user);
        turn.out.error(kSyntaxError);
    } else if (turn.words.size() == 2 && turn.service.users().is_open()) {
        turn.out.error(kNoUsers);
    } else if (!co_await fails_to_log_in(turn, std::move(given))) {
        turn.out.simple("OK");
    }
}

void select(Turn& turn) {
    const auto parsed = integer_in(turn.words[1]);
    const auto number = parsed ? std::optional(*parsed) : std::nullopt;
    auto found = keyspace_to_select(turn, number);
    if (!found) {
        turn.out.error(error_text(found.error(), false));
        note_refused_select(turn.client);
        // Commands that are already on their way must not run in the keyspace from before.
        turn.client.closing = turn.client.closing || found.error().code == Errc::kRetry;
        return;
    }
    const auto now = keyspace_of(turn);
    if (!turn.client.watched.empty() && (!now || *now != found->id)) {
        turn.out.error("ERR cannot SELECT another database while keys are watched; UNWATCH first");
        return;
    }
    enter_keyspace(turn.client, *std::move(found), number);
    turn.out.simple("OK");
}

void quit(Turn& turn) {
    turn.client.closing = true;
    turn.out.simple("OK");
}

void reset(Turn& turn) {
    turn.service.channels().unsubscribe_all(turn.client);
    turn.service.tracking().stop(turn.client);
    stop_monitoring(turn.service, turn.client);
    turn.client.forget();
    start_afresh(turn.service, turn.client);
    turn.out.set_version(turn.client.version);
    turn.out.simple("RESET");
}

void say_ok(Turn& turn) {
    turn.out.simple("OK");
}

void client_id(Turn& turn) {
    turn.out.integer(static_cast<std::int64_t>(turn.client.id));
}

void client_getname(Turn& turn) {
    turn.client.name.empty() ? turn.out.null() : turn.out.bulk(turn.client.name);
}

Result<void> client_setname(Turn& turn) {
    TRY(check_name(turn.words[2], "Client names"));
    turn.client.name = turn.words[2];
    turn.out.simple("OK");
    return {};
}

Result<void> client_setinfo(Turn& turn) {
    const bool is_name_of_it = says(turn.words[2], "LIB-NAME");
    if (!is_name_of_it && !says(turn.words[2], "LIB-VER")) {
        return refuse("ERR Unrecognized option " + in_quotes(turn.words[2]));
    }
    const ByteView what = is_name_of_it ? "lib-name" : "lib-ver";
    TRY(check_name(turn.words[3], what));
    (is_name_of_it ? turn.client.library : turn.client.library_version) = turn.words[3];
    turn.out.simple("OK");
    return {};
}

void client_maint_notifications(Turn& turn) {
    const auto notices = notices_in(turn.words);
    if (!notices) {
        turn.out.error(notices.error().detail);
    } else if (*notices != Notices::kOff && turn.client.version != RespVersion::k3) {
        turn.out.error("ERR notifications require RESP3; send HELLO 3 first");
    } else if (*notices != Notices::kOff && turn.client.chooses_nodes) {
        turn.out.error("ERR the cluster port sends no notifications; it redirects with MOVED");
    } else {
        turn.client.notices = *notices;
        turn.out.simple("OK");
    }
}

void client_on_or_off(Turn& turn) {
    if (says(turn.words[2], "ON") || says(turn.words[2], "OFF")) {
        turn.out.simple("OK");
    } else {
        turn.out.error(kSyntaxError);
    }
}

}  // namespace distkv::resp::answer
