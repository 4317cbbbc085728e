// Lets clients in: by password, by certificate, by bearer token, or with nothing.
//
// Guessing passwords is made slow. A host may try only one password of a user at a time, and must
// wait kPause after a wrong one. A host also has only one password hashed at a time, so that it
// cannot delay the logins of other hosts.
//
// Errors:
//     kNotFound   the credentials are wrong or missing
//     kRetry      the node does not know the users yet, is overloaded, or the user is at its limit
#pragma once

#include "service/audit_log.h"
#include "service/users.h"
#include "world/signal.h"

namespace distkv::service {

class Logins {
public:
    static constexpr Duration kPause = std::chrono::milliseconds(500);
    static constexpr Duration kTokenLasts = std::chrono::hours(1);

    Logins(World& world, Cluster& cluster, Users& users, AuditLog& audit)
        : world_(world), cluster_(cluster), users_(users), audit_(audit) {}

    // For a client that has given no credentials. It is the user that its certificate names, if it
    // has one. Otherwise it is the default user, if that needs no password.
    Result<Login> by_connection(ByteView certified_name, ByteView peer,
                                std::vector<std::string> certified_keys = {});

    struct Credentials {
        std::string user;
        std::string password;
    };
    Task<Result<Login>> by_password(Credentials given, std::string peer, time::Budget budget);

    // A token is valid at every node, until it expires or its user loses the credential behind it.
    [[nodiscard]] std::string token_for(const Login& login);
    Result<Login> by_token(ByteView token, ByteView peer);
    // Ends a token that by_token() has accepted, at every node. Errors are those of cluster.h.
    // The directory remembers kLogoutsMax tokens of a user. Beyond that it forgets the oldest, and
    // ends all that are older still.
    Task<Result<void>> log_out(std::string token, time::Budget budget);
    static constexpr std::size_t kLogoutsMax = 32;

private:
    // A queue whose members proceed one at a time.
    struct Line {
        explicit Line(world::Scheduler& scheduler) : moved(scheduler) {}
        std::size_t length = 0;  // Counts the one whose turn it is.
        bool is_busy = false;
        MonoTime opens_at = MonoTime::min();
        world::Signal moved;
    };
    class Ticket;

    Task<Result<std::string>> find_proof(const Credentials& given, std::string host);
    Result<Login> seat(Account& account, std::string proof, ByteView how, ByteView peer,
                       Login::IsRevoked is_revoked = {});
    Result<void> check_known();
    std::unexpected<Error> turn_away(ByteView user, ByteView how, ByteView peer, std::string why);

    World& world_;
    Cluster& cluster_;
    Users& users_;
    AuditLog& audit_;
    std::map<std::string, Line> lines_;  // By host; by host and user; and "" for all.
    world::Counterparts<Logins> reactors_{world_, *this};
};

}  // namespace distkv::service
