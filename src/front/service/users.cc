#include "service/users.h"

#include "service/logins.h"
#include "world/deadline.h"

namespace distkv::service {

using access::User;
using model::SettingChange;

namespace {

// For this long after a turn begins, no other connection may exceed an eighth of limits.in_flight.
constexpr Duration kTurnAlone = std::chrono::seconds(1);

constexpr int kUserChangeAttemptsMax = 8;
constexpr ByteView kNoManagerLeft =
    "ERR no user would be left who is on, has a password or nopass, and may run ACL SETUSER; "
    "create another one first";

bool is_manager(const User& user) {
    return user.is_enabled && (user.needs_no_password || !user.passwords.empty()) &&
           std::ranges::any_of(user.rights, [](const access::Grant& grant) {
               return grant.allows_command("acl|setuser", access::kAdminCategories);
           });
}

std::string setting_of_user(ByteView name) {
    return std::string(access::kUserSetting).append(name);
}

}  // namespace

bool Account::accepts(ByteView proof) const {
    return user.is_enabled && (user.needs_no_password || proof == kCertificate ||
                               std::ranges::count(user.passwords, proof) > 0);
}

// ---- Login

Login::Login(Users& users, Account& account, std::string proof, IsRevoked is_revoked)
    : users_(&users),
      account_(&account),
      proof_(std::move(proof)),
      is_revoked_(std::move(is_revoked)) {
    account_->connections.add(1);
}

Login::~Login() {
    if (account_ != nullptr) {
        account_->connections.subtract(1);
        set_held(0);
    }
}

void Login::swap(Login& other) noexcept {
    std::swap(users_, other.users_);
    std::swap(account_, other.account_);
    std::swap(proof_, other.proof_);
    std::swap(is_revoked_, other.is_revoked_);
    std::swap(held_, other.held_);
}

Result<void> Login::check_same(std::uint64_t rights_version) const {
    return is_valid() && rights_version == account_->rights_version &&
                   !(is_revoked_ && is_revoked_())
               ? Result<void>()
               : fail(Errc::kInvalid, "NOPERM the user has changed meanwhile; nothing happened");
}

bool Login::renew() {
    if (!is_valid() && !user().passwords.empty()) {
        proof_ = user().passwords.back();
    }
    return is_valid();
}

// The generic cell rate algorithm: a token bucket kept in one number, which all reactors can update
// atomically. The bucket holds the requests of one second. A request that must wait is charged at
// once, so waiting requests run in the order of their arrival.
std::expected<Duration, Duration> Login::take_requests(std::uint64_t count, Duration wait_max) {
    constexpr std::uint64_t kSecond = 1'000'000'000;
    const std::uint64_t rate = user().limits.requests_per_s;
    if (rate == 0 || count == 0) {
        return Duration::zero();
    }
    const std::uint64_t each = kSecond / rate;
    const std::uint64_t now =
        users_->world_.mono_now().time_since_epoch() / std::chrono::nanoseconds(1);
    for (;;) {
        const std::uint64_t used = account_->rate_used_until.value();
        const std::uint64_t from = std::max(used, now);
        const Duration wait =
            std::chrono::nanoseconds(std::max(from - now + each, kSecond) - kSecond);
        if (wait > wait_max) {
            account_->refused.add(count);
            users_->overloads.add(1);
            return std::unexpected(wait);
        }
        if (account_->rate_used_until.replace(used, from + (count * each))) {
            if (wait > Duration::zero() && count == 1) {
                account_->delayed.add(1);
            }
            return wait;
        }
    }
}

std::string Login::too_many_requests() const {
    return fmt::format("user {} may send {} requests a second to this node (maxrequests)",
                       user().name, user().limits.requests_per_s);
}

std::size_t Login::reply_bytes_max() const {
    const std::uint64_t own = user().limits.reply_bytes;
    return own == 0 ? users_->limits.reply_bytes : std::min(own, users_->limits.reply_bytes);
}

std::uint64_t Login::limit_passed_by(std::size_t bytes) const {
    if (account_ == nullptr || bytes <= std::max(held_, access::kSmallBytes)) {
        return 0;
    }
    const std::uint64_t own_max = user().limits.bytes_in_flight;
    const std::uint64_t all_max = users_->limits.bytes_in_flight;
    if (own_max != 0 && account_->bytes_in_flight.value() - held_ + bytes > own_max) {
        return own_max;
    }
    // The connection that has the turn is not charged for the partial requests that wait for it.
    // Otherwise it could never finish.
    const std::uint64_t others = users_->bytes_in_flight.value() - held_;
    const std::uint64_t all = users_->turn_ == this ? std::max(others, bytes) : others + bytes;
    return all > all_max ? all_max : 0;
}

// The client that has the turn may be slow, blocked, or idle in a MULTI. So after kTurnAlone the
// others go on beside it, as far as their own copies fit.
bool Login::must_wait(std::size_t bytes) const {
    if (account_ == nullptr || bytes <= std::max(held_, access::kSmallBytes) ||
        users_->turn_ == this) {
        return false;
    }
    const std::uint64_t others = users_->bytes_in_flight.value() - held_;
    const std::uint64_t most = users_->limits.bytes_in_flight;
    const bool is_late =
        users_->turn_ != nullptr && users_->world_.mono_now() >= users_->turn_began_ + kTurnAlone;
    return (is_late ? others : others * ClientLimits::kCopies) + (bytes * ClientLimits::kCopies) >
           most;
}

// The connection waits briefly even if the turn is free, so that those which have just been woken
// come first. It also checks periodically, because other reactors give bytes back without waking
// it.
Task<Result<void>> Login::await_room(std::size_t bytes) {
    Users& users = *users_;
    World& world = users.world_;
    const auto freed = [&users]() -> Task<Result<void>> {
        co_await users.bytes_freed_.wait();
        co_return Result<void>();
    };
    for (MonoTime progress = world.mono_now(); must_wait(bytes);) {
        const MonoTime now = world.mono_now();
        if (now >= progress + time::kDefaultTimeout) {
            users.overloads.add(1);
            co_return fail(Errc::kRetry,
                           "overloaded: the large requests of other clients hold the room "
                           "for this one, and none of them ends (limits.in_flight)");
        }
        const MonoTime due = users.turn_ == nullptr ? users.turn_began_ : now + (kTurnAlone / 4);
        if (co_await world::with_deadline(world.scheduler(), due, freed())) {
            progress = world.mono_now();
        }
        const bool is_free =
            users.turn_ == nullptr || world.mono_now() >= users.turn_began_ + time::kDefaultTimeout;
        if (is_free && must_wait(bytes)) {
            users.turn_ = this;
            users.turn_began_ = world.mono_now();
        }
    }
    co_return Result<void>();
}

Result<void> Login::hold_many(std::size_t bytes) {
    if (account_ == nullptr) {
        return {};  // A client without a login can send only small requests.
    }
    if (const std::uint64_t limit = limit_passed_by(bytes); limit != 0) {
        users_->overloads.add(1);
        const bool is_own = limit == user().limits.bytes_in_flight;
        return fail(Errc::kRetry, "overloaded: more than {} bytes would be in flight ({})", limit,
                    is_own ? "the user's maxinflight" : "limits.in_flight");
    }
    set_held(bytes > access::kSmallBytes ? bytes : 0);
    return {};
}

void Login::set_held(std::size_t bytes) {
    account_->bytes_in_flight.add(bytes - held_);  // A decrease wraps around.
    users_->bytes_in_flight.add(bytes - held_);
    const bool gives_back = bytes < std::exchange(held_, bytes);
    if (gives_back || (bytes == 0 && users_->turn_ == this)) {
        users_->turn_ = users_->turn_ == this ? nullptr : users_->turn_;
        users_->bytes_freed_.wake_all();
    }
}

// ---- Users

Users::Users(World& world, Cluster& cluster)
    : bytes_in_flight(world.shared_tally("bytes in flight")),
      overloads(world.shared_tally("overloads")),
      world_(world),
      cluster_(cluster) {
    adopt({}, {});
}

void Users::follow() {
    const base::ClusterId cluster = cluster_.id();
    if (is_known_ && cluster != base::ClusterId{} &&
        (cluster != known_.cluster || cluster_.settings().version > known_.settings.version)) {
        adopt(cluster, cluster_.settings());
    }
}

Task<void> Users::drop_false_news(time::Budget budget) {
    const std::uint64_t version = known_.settings.version;
    const auto is_ahead = [&] {
        return version == known_.settings.version && version > cluster_.settings().version;
    };
    if (!is_ahead()) {
        co_return;
    }
    const Result<void> current = co_await cluster_.change_settings({}, budget);
    if (current && is_ahead()) {
        world_.log().warn("false_users_dropped", {{"version", version}});
        reactors_.tell_all(
            [](Users& there) { there.adopt(there.cluster_.id(), there.cluster_.settings()); });
    }
}

void Users::offer(const KnownUsers& users) {
    reactors_.tell_all([users](Users& there) {
        if (users.cluster == there.known_.cluster &&
            users.settings.version > there.known_.settings.version) {
            there.adopt(users.cluster, users.settings);
        }
    });
}

void Users::adopt(base::ClusterId cluster, const model::SharedSettings& settings) {
    is_known_ = true;
    known_ = {.cluster = cluster, .settings = {.version = settings.version}};
    std::map<std::string, User, std::less<>> users{
        {std::string(access::kDefaultUser), access::open_user()}};
    for (const auto& [name, text] : settings.texts) {
        if (name.starts_with(access::kUserSetting)) {
            const std::string own = name.substr(access::kUserSetting.size());
            users[own] = access::user_from_setting(own, text);
        } else if (!name.starts_with(model::kAccessPrefix)) {
            continue;
        }
        known_.settings.texts.emplace(name, text);
    }
    for (const auto& [name, user] : users) {
        if (const auto [at, is_new] = accounts_.try_emplace(name); is_new) {
            at->second.connections = world_.shared_tally("connections of " + name);
            at->second.bytes_in_flight = world_.shared_tally("bytes of " + name);
            at->second.rate_used_until = world_.shared_tally("rate of " + name);
            at->second.delayed = world_.shared_tally("delays of " + name);
            at->second.refused = world_.shared_tally("refusals of " + name);
        }
    }
    for (auto& [name, account] : accounts_) {
        account.exists = users.contains(name);
        User now = account.exists ? std::move(users[name]) : User{.name = name};
        account.rights_version += now.rights != account.user.rights ? 1 : 0;
        if (now.passwords != account.user.passwords) {
            account.verified.clear();
        }
        // A new limit resets the counters. A backlog under a low limit must not outlast that limit,
        // and a tally is freed only when it is 0.
        if (now.limits.requests_per_s != account.user.limits.requests_per_s) {
            for (world::Tally each : {account.rate_used_until, account.delayed, account.refused}) {
                while (!each.replace(each.value(), 0)) {
                }
            }
        }
        account.user = std::move(now);
    }
    std::erase_if(accounts_, [](const auto& each) {
        return !each.second.exists && each.second.connections.value() == 0;
    });
    on_change();
}

Account* Users::find(ByteView name) {
    const auto found = accounts_.find(name);
    return is_known_ && found != accounts_.end() && found->second.exists ? &found->second : nullptr;
}

std::vector<const User*> Users::all() const {
    std::vector<const User*> users;
    for (const auto& [name, account] : accounts_) {
        if (is_known_ && account.exists) {
            users.push_back(&account.user);
        }
    }
    return users;
}

bool Users::is_open() {
    const Account* const anybody = find(access::kDefaultUser);
    return anybody != nullptr && anybody->accepts(Account::kNoPassword);
}

// Finds a user outside `names` who can manage users, and returns unchanged() for it, so that a
// concurrent change cannot remove that user as well.
Result<SettingChange> Users::keep_manager_but(std::span<const std::string> names) const {
    for (const User* user : all()) {
        if (is_manager(*user) && std::ranges::count(names, user->name) == 0) {
            return unchanged(user->name);
        }
    }
    return fail(Errc::kInvalid, std::string(kNoManagerLeft));
}

// Checks a user's keyspace and level. The keyspace may be dropped later; its requests then fail.
Result<void> Users::check_choices(const User& before, const User& user) const {
    // Release 1.0 takes a user with a rule that it does not know for one who is off.
    if ((user.level || !user.keyspace.empty() || user.limits.requests_per_s != 0) &&
        cluster_.facts().feature_level < model::kFeatureLevel2) {
        return fail(
            Errc::kInvalid,
            "ERR keyspace=, level= and maxrequests= need feature level 2; upgrade all nodes first");
    }
    if (user.keyspace == before.keyspace) {
        return {};
    }
    // A node that is cut off, or has just started, goes on serving the users as it last knew them.
    if (const auto silent = cluster_.facts().silent; silent && accounts_.contains(user.name)) {
        return fail(
            Errc::kInvalid,

            "ERR node {} does not answer, and would go on sending this user's writes to its "
            "present keyspace; start or remove that node first, or use a new name",
            *silent);
    }
    if (user.keyspace.empty()) {
        return {};
    }
    if (const auto number = database_named(user.keyspace)) {
        return fail(Errc::kInvalid,
                    "ERR '{0}' is database {1} for every user; put {1} into the "
                    "URL, and confine the user with keyspaces={0}",
                    user.keyspace, *number);
    }
    const Result<Keyspace> found = cluster_.topology().find_keyspace(user.keyspace);
    if (!found && found.error().code == Errc::kNotFound) {
        return fail(Errc::kInvalid,
                    "ERR {}; a user's keyspace must be created first, with "
                    "distkv keyspace create",
                    found.error().detail);
    }
    return found ? Result<void>() : std::unexpected(found.error());
}

// Returns a change that does nothing, but fails unless the user is as this node knows it.
SettingChange Users::unchanged(ByteView name) const {
    SettingChange change{.name = setting_of_user(name), .only = SettingChange::Only::kIfUnchanged};
    change.before = known_.settings.text_of(change.name);
    change.text = change.before.empty() ? std::nullopt : std::optional(change.before);
    return change;
}

// The number of settings is limited, so a new user gets one only if its name may have tokens. A
// node of release 1.0 would not know the setting, and would refuse the tokens that are bound to it.
void Users::end_former_tokens(ByteView name, std::vector<SettingChange>& changes) const {
    const model::SharedSettings& settings = known_.settings;
    if (cluster_.facts().feature_level >= model::kFeatureLevel2 &&
        (settings.texts.contains(setting_of_user(name)) ||
         settings.texts.contains(access::kDeletionSetting))) {
        changes.push_back({.name = Bytes(access::kEnabledSetting).append(name),
                           .text = std::to_string(settings.version)});
    }
}

// Catches up with the directory. Returns unchanged() for the caller, if that has kept its rights.
Task<Result<SettingChange>> Users::confirm(const Login& by, std::uint64_t rights_version,
                                           time::Budget budget) {
    if (const Result<void> current = co_await cluster_.change_settings({}, budget); !current) {
        co_return fail(Errc::kRetry, current.error().detail);
    }
    follow();
    CO_TRY(by.check_same(rights_version));
    co_return unchanged(by.user().name);
}

// The change is a compare-and-set, retried on conflict. Two concurrent changes of one user could
// otherwise undo each other, and revive a right.
Task<Result<void>> Users::set(const Login& by, std::string name, std::vector<std::string> rules,
                              time::Budget budget) {
    const std::uint64_t rights_version = by.rights_version();
    for (int attempt = 0; attempt < kUserChangeAttemptsMax; ++attempt) {
        SettingChange caller = CO_TRY(co_await confirm(by, rights_version, budget));
        const Account* const old = find(name);
        const User before = old != nullptr ? old->user : User{.name = name};
        SettingChange change = unchanged(name);
        const std::array drawn{world_.rng().next(), world_.rng().next()};
        auto apply = [user = before, rules, salt = fmt::format("{} {}", drawn[0], drawn[1])] {
            return access::with_rules(user, rules, salt);
        };
        const User user = CO_TRY(co_await compute(world_, std::move(apply)));
        CO_TRY(check_choices(before, user));
        change.text = access::to_setting(user);
        if (MUTANT(service_overwrites_users)) {
            change = {.name = change.name, .text = change.text};
        }
        std::vector<SettingChange> changes{std::move(caller), std::move(change)};
        if (user.is_enabled && !before.is_enabled) {
            end_former_tokens(name, changes);
        }
        if (!is_manager(user)) {
            changes.push_back(CO_TRY(keep_manager_but({&name, 1})));
        }
        const Result<void> done = co_await cluster_.change_settings(std::move(changes), budget);
        if (done || done.error().code != Errc::kNotFound) {
            follow();
            co_return done;
        }
    }
    co_return fail(Errc::kRetry, "others keep changing this user");
}

Task<Result<std::size_t>> Users::remove(const Login& by, std::vector<std::string> names,
                                        time::Budget budget) {
    const std::uint64_t rights_version = by.rights_version();
    for (int attempt = 0; attempt < kUserChangeAttemptsMax; ++attempt) {
        SettingChange caller = CO_TRY(co_await confirm(by, rights_version, budget));
        SettingChange manager = CO_TRY(keep_manager_but(names));
        std::vector<SettingChange> changes{std::move(caller), std::move(manager)};
        std::size_t count = 0;
        for (const User* user : all()) {
            if (std::ranges::count(names, user->name) > 0) {
                changes.push_back({.name = setting_of_user(user->name)});
                changes.push_back({.name = Bytes(access::kEnabledSetting) + user->name});
                ++count;
            }
        }
        if (count > 0 && cluster_.facts().feature_level >= model::kFeatureLevel2) {
            // A node that hears of the deletion late gives out tokens until then.
            const Hlc until = cluster_.now().ahead_by(2 * Logins::kTokenLasts);
            changes.push_back({Bytes(access::kDeletionSetting), fmt::format("{} ", until.word)});
        }
        const Result<void> done = co_await cluster_.change_settings(std::move(changes), budget);
        if (done || done.error().code != Errc::kNotFound) {
            follow();
            CO_TRY(done);
            co_return count;
        }
    }
    co_return fail(Errc::kRetry, "others keep changing the users");
}

}  // namespace distkv::service
