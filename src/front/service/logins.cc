#include "service/logins.h"

#include "access/passwords.h"
#include "world/deadline.h"

namespace distkv::service {

using access::Purpose;

namespace {

// The most logins that may wait for hashing, which is about three seconds of work.
constexpr std::size_t kHashingMax = 128;

// Logouts are rate-limited, because any user may ask for one, and each makes every node write to
// its disk.
constexpr Duration kBetweenLogouts = std::chrono::milliseconds(100);

constexpr ByteView kWrongPassword = "invalid username-password pair or user is disabled.";

struct LoginToken {
    std::string user;
    Hlc expires;
    Bytes proof;  // Only a keyed digest of the proof, since the client can read its token.
};
constexpr auto kLoginTokenFields = [](auto& f, auto& token) {
    f.bytes(token.user, base::kUnbounded);
    f(token.expires);
    f.bytes(token.proof, base::kUnbounded);
};

LoginToken token_in(const access::Signer& signer, ByteView text) {
    return base::from_bytes<LoginToken>(signer.verify(Purpose::kLogin, text).value_or(""), {},
                                        kLoginTokenFields)
        .value_or(LoginToken());
}

// The signer must be of `settings`.
Bytes digest_of_proof(const access::Signer& signer, const model::SharedSettings& settings,
                      const std::string& user, const std::string& proof) {
    const ByteView enabled = settings.text_of(Bytes(access::kEnabledSetting) + user);
    const ByteView revocations =
        proof == Account::kCertificate ? settings.text_of(access::kRevocationsSetting) : "";
    return signer.digest(Purpose::kInternal,
                         fmt::format("proof {}{}{}", enabled, proof, revocations));
}

// A token is identified by its expiry. This setting lists the expiries of a user's ended tokens,
// the latest first.
std::string logouts_setting(ByteView user) {
    return fmt::format("{}logout:{}", access::kExpiringPrefix, user);
}

std::vector<Hlc> logouts_in(ByteView text) {
    std::vector<Hlc> all;
    for (const auto word : std::views::split(text, ' ')) {
        if (const auto number = base::to_number<std::uint64_t>(ByteView(word))) {
            all.push_back({*number});
        }
    }
    return all;
}

bool has_logged_out(const model::SharedSettings& settings, const LoginToken& token) {
    const std::vector<Hlc> ended = logouts_in(settings.text_of(logouts_setting(token.user)));
    return std::ranges::contains(ended, token.expires) ||
           (ended.size() > Logins::kLogoutsMax && token.expires < ended.back());
}

// Whether the token was issued for that proof, and has not been ended. The caller checks its
// expiry.
bool stands_for(const Users& users, ByteView text, const std::string& proof) {
    const model::SharedSettings& settings = users.known().settings;
    const access::Signer signer = users.signer().of(Purpose::kLogin, text);
    const LoginToken token = token_in(signer, text);
    return !has_logged_out(settings, token) &&
           digest_of_proof(signer, settings, token.user, proof) == token.proof;
}

// Returns the hash that matches the password, or an empty text. A user that does not exist takes as
// long, so that timing does not reveal which users exist.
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

class Logins::Ticket {
public:
    Ticket(Logins& logins, const std::string& name)
        : logins_(logins), line_(logins.lines_.try_emplace(name, logins.world_.scheduler()).first) {
        ++line().length;
    }
    ~Ticket() {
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
    Ticket(const Ticket&) = delete;
    Ticket& operator=(const Ticket&) = delete;

    Task<void> wait_for_turn() {
        while (line().is_busy) {
            co_await line().moved.wait();
        }
        line().is_busy = has_turn_ = true;
        if (const MonoTime now = logins_.world_.mono_now(); now < line().opens_at) {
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
                             : fail(Errc::kRetry, "this node does not know its cluster yet");
}

Result<Login> Logins::seat(Account& account, std::string proof, ByteView how, ByteView peer,
                           Login::IsRevoked is_revoked) {
    CHECK(account.accepts(proof), "no client is let in without a valid proof");
    const access::User& user = account.user;
    if (user.limits.connections != 0 && account.connections.value() >= user.limits.connections) {
        users_.overloads.add(1);
        audit_.note({AuditEntry::kRefusal, user.name, Bytes(peer), "limit", "maxconnections"});
        return fail(Errc::kRetry, "user {} has {} connections to this node (maxconnections)",
                    user.name, account.connections.value());
    }
    if (!how.empty()) {
        audit_.note({AuditEntry::kLogin, user.name, Bytes(peer), Bytes(how), {}});
    }
    return Login(users_, account, std::move(proof), std::move(is_revoked));
}

// The name of a user that does not exist is not kept: it may be a password in the wrong field.
std::unexpected<Error> Logins::turn_away(ByteView user, ByteView how, ByteView peer,
                                         std::string why) {
    const Bytes known(users_.find(user) != nullptr ? user : "");
    audit_.note({AuditEntry::kRefusal, known, Bytes(peer), "auth", Bytes(how)});
    return fail(Errc::kNotFound, std::move(why));
}

Result<Login> Logins::by_connection(ByteView certified_name, ByteView peer,
                                    std::vector<std::string> certified_keys) {
    TRY(check_known());
    Account* const named = certified_name.empty() ? nullptr : users_.find(certified_name);
    if (named != nullptr && named->accepts(Account::kCertificate)) {
        auto is_revoked = [this, keys = std::move(certified_keys)] {
            return std::ranges::any_of(keys, [this](const std::string& key) {
                return users_.known().settings.texts.contains(
                    fmt::format("{}{}:{}", access::kExpiringPrefix, access::kRevokedKey, key));
            });
        };
        return seat(*named, Bytes(Account::kCertificate), "certificate", peer,
                    std::move(is_revoked));
    }
    // A certificate never falls back to the default user. Otherwise turning its user off could give
    // its holder all rights.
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
    // Even a cached password waits its turn. Otherwise a guesser could take any delay for "wrong",
    // and need not wait for the answer.
    Ticket guess(*this, host + ' ' + given.user.substr(0, 128));
    co_await guess.wait_for_turn();
    Account* account = users_.find(given.user);
    const Bytes digest = users_.signer().digest(Purpose::kInternal, "password " + given.password);
    if (account != nullptr && account->accepts(Account::kNoPassword)) {
        co_return Bytes(Account::kNoPassword);
    }
    if (account != nullptr && account->user.is_enabled && account->verified.contains(digest)) {
        co_return account->verified[digest];
    }
    const MonoTime now = world_.mono_now();
    std::erase_if(lines_, [now](const auto& each) {
        return each.second.length == 0 && each.second.opens_at <= now;
    });
    guess.line().opens_at = now + kPause;
    auto hash = [password = given.password, hashes = account != nullptr
                                                         ? account->user.passwords
                                                         : std::vector<std::string>()] {
        return hash_that_fits(password, hashes);
    };
    Ticket of_host(*this, host);
    co_await of_host.wait_for_turn();
    Ticket at_thread(*this, "");  // Only counts: the thread has its own queue.
    if (at_thread.line().length > kHashingMax) {
        users_.overloads.add(1);
        co_return fail(Errc::kRetry, "overloaded: too many clients are logging in");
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
    // Only the first reactor checks passwords, so that more reactors do not allow more guesses.
    const auto prove = [=](Logins& first) -> Task<Result<std::string>> {
        CO_TRY(first.check_known());
        co_return co_await world::with_deadline(first.world_.scheduler(), budget.deadline(),
                                                first.find_proof(given, Bytes(host_of_peer(peer))));
    };
    Result<std::string> proof = co_await reactors_.ask(world::kFirstReactor, prove);
    users_.follow();
    if (!proof) {
        co_return fail(Errc::kRetry, proof.error().code == Errc::kRetry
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
    // The random counter tells two tokens of the same moment apart.
    const Hlc expires{cluster_.now().ahead_by(kTokenLasts).word ^
                      world_.rng().below(Hlc::kCounterMax)};
    const LoginToken token{.user = login.user().name,
                           .expires = expires,
                           .proof = digest_of_proof(signer, users_.known().settings,
                                                    login.user().name, login.proof())};
    return signer.sign(Purpose::kLogin, base::to_bytes(token, kLoginTokenFields));
}

Task<Result<void>> Logins::log_out(std::string text, time::Budget budget) {
    if (cluster_.facts().feature_level < model::kFeatureLevel2) {
        co_return fail(Errc::kInvalid,
                       "ending a token needs feature level 2; upgrade all nodes first");
    }
    const LoginToken token = token_in(users_.signer(), text);
    const std::string name = logouts_setting(token.user);
    while (!budget.spent(world_.mono_now())) {
        Ticket place(*this, name);
        co_await place.wait_for_turn();
        place.line().opens_at = world_.mono_now() + kBetweenLogouts;
        CO_TRY(co_await cluster_.change_settings({}, budget));
        users_.follow();
        if (has_logged_out(users_.known().settings, token)) {
            co_return Result<void>();
        }
        model::SettingChange change{name, "", model::SettingChange::Only::kIfUnchanged,
                                    std::string(cluster_.settings().text_of(name))};
        std::vector<Hlc> ended = logouts_in(change.before);
        ended.push_back(token.expires);
        std::ranges::sort(ended, std::greater());
        for (const Hlc each : std::views::take(ended, kLogoutsMax + 1)) {
            *change.text += fmt::format("{} ", each.word);
        }
        std::vector<model::SettingChange> changes{std::move(change)};
        const Result<void> done = co_await cluster_.change_settings(std::move(changes), budget);
        if (done || done.error().code != Errc::kNotFound) {
            co_return done;
        }
    }
    co_return fail(Errc::kRetry, "too many tokens of this user are being ended");
}

Result<Login> Logins::by_token(ByteView text, ByteView peer) {
    TRY(check_known());
    const LoginToken token = token_in(users_.signer(), text);
    if (Account* const account = users_.find(token.user);
        account != nullptr && cluster_.now() < token.expires) {
        std::vector<std::string> proofs = account->user.passwords;
        proofs.emplace_back(Account::kNoPassword);
        proofs.emplace_back(Account::kCertificate);
        for (const std::string& proof : proofs) {
            if (account->accepts(proof) && stands_for(users_, text, proof)) {
                return seat(*account, proof, "token", peer, [this, kept = Bytes(text), proof] {
                    return !stands_for(users_, kept, proof);
                });
            }
        }
    }
    return turn_away(
        token.user, "token", peer,
        "the token is invalid, has expired or was ended; POST /v1/login gives a new one");
}

}  // namespace distkv::service
