#include "resp/handlers/monitor.h"

#include "resp/handlers/handlers.h"
#include "resp/session.h"
#include "service/database.h"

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
