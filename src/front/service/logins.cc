#include "service/logins.h"

#include <algorithm>
#include <utility>

#include "access/passwords.h"
#include "base/check.h"
#include "base/fields.h"
#include "base/format.h"
#include "world/deadline.h"

namespace distkv::service {

using access::Purpose;

namespace {

// About three seconds of work.
constexpr std::size_t kHashingMax = 128;

constexpr ByteView kWrongPassword = "invalid username-password pair or user is disabled.";

struct LoginToken {
    std::string user;
    time::Hlc expires;
    Bytes proof;  // Its keyed digest: the client can read a token.
};
constexpr auto kLoginTokenFields = [](auto& f, auto& token) {
    f.bytes(token.user, base::kUnbounded);
    f(token.expires);
    f.bytes(token.proof, base::kUnbounded);
};

// Returns the hash that fits, or nothing. It takes as long for a user that does not exist.
std::string hash_that_fits(const std::string& password, const std::vector<std::string>& hashes) {
    const access::PasswordDigest digest = access::digest_of_password(password);
    if (hashes.empty()) {
        static_cast<void>(access::hash_password(digest, {}));
    }
    const auto found = std::ranges::find_if(
        hashes, [&digest](const std::string& each) { return access::is_hash_of(digest, each); });
    return found == hashes.end() ? "" : *found;
}

}  // namespace

class Logins::Place {
public:
    Place(Logins& logins, const std::string& name)
        : logins_(logins), line_(logins.lines_.try_emplace(name, logins.world_.scheduler()).first) {
        ++line().length;
    }
    ~Place() {
        CHECK(line().length > 0);
        if (has_turn_) {
            CHECK(line().is_busy, "one place at a time has the turn");
            line().is_busy = false;
            line().moved.wake_one();
        }
        if (--line().length == 0 && line().opens_at <= logins_.world_.mono_now()) {
            logins_.lines_.erase(line_);
        }
    }
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;

    Task<void> wait_for_turn() {
        while (line().is_busy) {
            co_await line().moved.wait();
        }
        line().is_busy = has_turn_ = true;
        if (const time::MonoTime now = logins_.world_.mono_now(); now < line().opens_at) {
            co_await logins_.world_.sleep_for(line().opens_at - now);
        }
    }
    Line& line() { return line_->second; }

private:
    Logins& logins_;
    std::map<std::string, Line>::iterator line_;
    bool has_turn_ = false;
};

Result<void> Logins::check_known() {
    users_.follow();
    return users_.is_known() ? Result<void>()
                             : base::fail(Errc::kRetry, "this node does not know its cluster yet");
}

Result<Login> Logins::seat(Account& account, std::string proof, ByteView how, ByteView peer) {
    CHECK(account.accepts(proof), "no client is let in without a valid proof");
    const access::User& user = account.user;
    if (user.limits.connections != 0 && account.connections.value() >= user.limits.connections) {
        users_.overloads.add(1);
        audit_.note({AuditEntry::kRefusal, user.name, Bytes(peer), "limit", "maxconnections"});
        return base::fail(Errc::kRetry,
                          fmt::format("user {} has {} connections to this node (maxconnections)",
                                      user.name, account.connections.value()));
    }
    if (!how.empty()) {
        audit_.note({AuditEntry::kLogin, user.name, Bytes(peer), Bytes(how), {}});
    }
    return Login(users_, account, std::move(proof));
}

// The name of a user that does not exist is not kept: it may be a password in the wrong field.
std::unexpected<base::Error> Logins::turn_away(ByteView user, ByteView how, ByteView peer,
                                               std::string why) {
    const Bytes known(users_.find(user) != nullptr ? user : "");
    audit_.note({AuditEntry::kRefusal, known, Bytes(peer), "auth", Bytes(how)});
    return base::fail(Errc::kNotFound, std::move(why));
}

Result<Login> Logins::by_connection(ByteView certified_name, ByteView peer) {
    TRY(check_known());
    Account* const named = certified_name.empty() ? nullptr : users_.find(certified_name);
    if (named != nullptr && named->accepts(Account::kCertificate)) {
        return seat(*named, Bytes(Account::kCertificate), "certificate", peer);
    }
    // If it became the default user, turning a user off would give its holder all rights.
    if (!certified_name.empty()) {
        return turn_away(
            certified_name, "certificate", peer,
            "Authentication required. The certificate names a user that does not exist or is off.");
    }
    if (!users_.is_open()) {
        return turn_away({}, "no credentials", peer, "Authentication required.");
    }
    return seat(*users_.find(access::kDefaultUser), Bytes(Account::kNoPassword), {}, peer);
}

// Returns an empty proof if the password is wrong.
Task<Result<std::string>> Logins::find_proof(const Credentials& given, std::string host) {
    // A known password waits here too. Otherwise a guess that is not answered at once is wrong.
    Place guess(*this, host + ' ' + given.user.substr(0, 128));
    co_await guess.wait_for_turn();
    Account* account = users_.find(given.user);
    const Bytes digest = users_.signer().digest(Purpose::kInternal, "password " + given.password);
    if (account != nullptr && account->accepts(Account::kNoPassword)) {
        co_return Bytes(Account::kNoPassword);
    }
    if (account != nullptr && account->user.is_enabled && account->verified.contains(digest)) {
        co_return account->verified[digest];
    }
    const time::MonoTime now = world_.mono_now();
    std::erase_if(lines_, [now](const auto& each) {
        return each.second.length == 0 && each.second.opens_at <= now;
    });
    guess.line().opens_at = now + kPause;
    auto hash = [password = given.password, hashes = account != nullptr
                                                         ? account->user.passwords
                                                         : std::vector<std::string>()] {
        return hash_that_fits(password, hashes);
    };
    Place of_host(*this, host);
    co_await of_host.wait_for_turn();
    Place at_thread(*this, "");  // Only counts: the thread has its own queue.
    if (at_thread.line().length > kHashingMax) {
        users_.overloads.add(1);
        co_return base::fail(Errc::kRetry, "overloaded: too many clients are logging in");
    }
    std::string proof = co_await compute(world_, std::move(hash));
    account = users_.find(given.user);
    if (proof.empty() || account == nullptr || !account->accepts(proof)) {
        co_return std::string();
    }
    guess.line().opens_at = now;
    account->verified[digest] = proof;
    co_return proof;
}

Task<Result<Login>> Logins::by_password(Credentials given, std::string peer, time::Budget budget) {
    CO_TRY(check_known());
    // The first reactor has the lines, so that more reactors allow no more guesses.
    const auto prove = [=](Logins& first) -> Task<Result<std::string>> {
        CO_TRY(first.check_known());
        co_return co_await world::with_deadline(first.world_.scheduler(), budget.deadline(),
                                                first.find_proof(given, Bytes(host_of_peer(peer))));
    };
    Result<std::string> proof = co_await reactors_.ask(world::kFirstReactor, prove);
    users_.follow();
    if (!proof) {
        co_return base::fail(Errc::kRetry, proof.error().code == Errc::kRetry
                                               ? proof.error().detail
                                               : "too many logins from this address have failed");
    }
    Account* const account = users_.find(given.user);
    if (proof->empty() || account == nullptr || !account->accepts(*proof)) {
        co_return turn_away(given.user, "password", peer, Bytes(kWrongPassword));
    }
    co_return seat(*account, *std::move(proof), "password", peer);
}

std::string Logins::token_for(const Login& login) {
    const access::Signer signer = users_.signer();
    const LoginToken token{.user = login.user().name,
                           .expires = cluster_.now().ahead_by(kTokenLasts),
                           .proof = signer.digest(Purpose::kInternal, "proof " + login.proof())};
    return signer.sign(Purpose::kLogin, base::to_bytes(token, kLoginTokenFields));
}

Result<Login> Logins::by_token(ByteView text, ByteView peer) {
    TRY(check_known());
    const access::Signer signer = users_.signer();
    const LoginToken token =
        base::from_bytes<LoginToken>(signer.verify(Purpose::kLogin, text).value_or(""), {},
                                     kLoginTokenFields)
            .value_or(LoginToken());
    if (Account* const account = users_.find(token.user);
        account != nullptr && cluster_.now() < token.expires) {
        std::vector<std::string> proofs = account->user.passwords;
        proofs.emplace_back(Account::kNoPassword);
        proofs.emplace_back(Account::kCertificate);
        for (std::string& proof : proofs) {
            if (account->accepts(proof) &&
                signer.digest(Purpose::kInternal, "proof " + proof) == token.proof) {
                return seat(*account, std::move(proof), "token", peer);
            }
        }
    }
    return turn_away(token.user, "token", peer,
                     "the token is invalid or has expired; POST /v1/login gives a new one");
}

}  // namespace distkv::service
