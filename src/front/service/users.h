// This node's copy of the users, and the resources that their connections use here. The directory
// decides who the users are (access/users.h), and logins.h lets clients in.
//
// The copy moves only to newer versions, so a directory that replays its log after a restart
// revives no right. Users::drop_false_news() is the one way back. It repairs a copy that claims a
// version which the directory never had.
#pragma once

#include <expected>

#include "access/users.h"
#include "service/cluster.h"
#include "world/counterparts.h"
#include "world/off_reactor.h"
#include "world/signal.h"
#include "world/world.h"

namespace distkv::service {

// Limits on all clients of a node together. A user may have lower ones.
struct ClientLimits {
    std::uint64_t reply_bytes = std::uint64_t{128} << 20;
    // Requests that are being received or answered, and replies that are not sent yet. Only those
    // above access::kSmallBytes count, and only those are refused.
    std::uint64_t bytes_in_flight = std::uint64_t{1} << 30;

    // A request is copied about this many times on its way from the socket into the store. So
    // requests begin to wait when they hold this fraction of `bytes_in_flight`.
    static constexpr std::uint64_t kCopies = 8;
};

// The shared settings of access, as of one version of all settings.
struct KnownUsers {
    base::ClusterId cluster;
    model::SharedSettings settings;
};

struct Account {
    access::User user;  // A deleted user appears here as turned off.
    bool exists = false;
    std::uint64_t rights_version = 0;  // Grows when its rights change.
    world::Tally connections;
    world::Tally bytes_in_flight;
    // For maxrequests. The monotonic time, in nanoseconds, until which the admitted requests have
    // used up the rate; and how many requests it has delayed and refused.
    world::Tally rate_used_until;
    world::Tally delayed;
    world::Tally refused;
    // A cache that avoids slow hashing: for the keyed digest of a correct password, its stored
    // hash.
    std::map<Bytes, std::string> verified;

    // `proof` is how a client has logged in: the hash of its password, or one of those below.
    [[nodiscard]] bool accepts(ByteView proof) const;
    static constexpr ByteView kNoPassword = "no password";
    static constexpr ByteView kCertificate = "certificate";
};

class Users;

// One connection of a user. An empty one stands for a stranger. It must end before Users does.
class Login {
public:
    // Says whether the token or certificate with which the client came has been revoked since.
    using IsRevoked = std::function<bool()>;

    Login() = default;
    Login(Users& users, Account& account, std::string proof, IsRevoked is_revoked = {});
    Login(Login&& other) noexcept { swap(other); }
    Login& operator=(Login&& other) noexcept {
        Login(std::move(other)).swap(*this);
        return *this;
    }
    ~Login();

    explicit operator bool() const { return account_ != nullptr; }
    [[nodiscard]] const access::User& user() const { return account_->user; }
    [[nodiscard]] const std::string& proof() const { return proof_; }
    [[nodiscard]] std::uint64_t rights_version() const { return account_->rights_version; }

    // False once the user is off or deleted, or has lost the password that was given.
    [[nodiscard]] bool is_valid() const { return account_->accepts(proof_); }
    // For work that has waited, as at a node that was cut off. Fails with kInvalid unless the login
    // is still valid, its rights are still of that version, and its token or certificate is not
    // revoked.
    [[nodiscard]] Result<void> check_same(std::uint64_t rights_version) const;
    // Keeps a connection logged in that has changed its own user's passwords. Returns false if the
    // user is off.
    bool renew();
    // The same login for work on behalf of this connection. No limit refuses it.
    [[nodiscard]] Login again() const { return {*users_, *account_, proof_, is_revoked_}; }

    // Counts requests against the user's maxrequests. Returns how long they must wait before they
    // run. If that is more than `wait_max`, they are not counted and must be refused; the error is
    // that wait.
    std::expected<Duration, Duration> take_requests(std::uint64_t count, Duration wait_max);
    [[nodiscard]] std::string too_many_requests() const;  // The text of that refusal.

    [[nodiscard]] std::size_t reply_bytes_max() const;
    // Sets how many bytes this connection has in flight. kRetry names the limit that more would
    // exceed; nothing changes then.
    Result<void> hold(std::size_t bytes) {
        return bytes <= access::kSmallBytes && held_ == 0 ? Result<void>() : hold_many(bytes);
    }
    // The same for bytes that the connection can do without. Failing here refuses no request.
    bool hold_if_free(std::size_t bytes) {
        return !must_wait(bytes) && limit_passed_by(bytes) == 0 && hold(bytes);
    }
    // Whether a request must call await_room() before it holds that many bytes.
    [[nodiscard]] bool must_wait(std::size_t bytes) const;
    // Returns when there is room, or when it is this connection's *turn*. Requests that have half
    // arrived could fill the room and then wait for each other for ever. So on each reactor one
    // connection at a time may go on regardless, until it gives bytes back. Fails with kRetry if no
    // connection of this reactor has given any back for time::kDefaultTimeout.
    Task<Result<void>> await_room(std::size_t bytes);
    [[nodiscard]] std::size_t held() const { return held_; }

private:
    [[nodiscard]] std::uint64_t limit_passed_by(std::size_t bytes) const;  // 0: none.
    Result<void> hold_many(std::size_t bytes);
    void set_held(std::size_t bytes);
    void swap(Login& other) noexcept;

    Users* users_ = nullptr;
    Account* account_ = nullptr;
    std::string proof_;
    IsRevoked is_revoked_;  // Empty for a password.
    std::size_t held_ = 0;
};

class Users {
public:
    // It begins with the open default user.
    Users(World& world, Cluster& cluster);

    // The node refuses every login until adopt() is called.
    void forget() { is_known_ = false; }
    [[nodiscard]] bool is_known() const { return is_known_; }
    void adopt(base::ClusterId cluster, const model::SharedSettings& settings);
    // Has all reactors adopt these users, if they are newer.
    void offer(const KnownUsers& users);
    // Adopts the cluster's settings if they are newer. Cheap if they are not.
    void follow();
    // The only function that takes the users back to an older version. Users that came from the
    // node's file or from a peer may claim a version that the directory never had, and follow()
    // would then ignore the directory for ever. So this catches up with the directory, and if the
    // copy is still ahead, all reactors adopt the directory's users.
    Task<void> drop_false_news(time::Budget budget);
    [[nodiscard]] const KnownUsers& known() const { return known_; }
    [[nodiscard]] access::Signer signer() const { return {known_.cluster, known_.settings}; }

    // Returns null if there is no such user. The result is valid until the caller waits.
    [[nodiscard]] Account* find(ByteView name);
    [[nodiscard]] std::vector<const access::User*> all() const;
    // Whether a client that gives no credentials is let in.
    [[nodiscard]] bool is_open();

    // These two change the users of the whole cluster; errors are those of cluster.h. On success
    // this node has the change. Neither leaves the cluster without a user who can manage users.
    //
    // The change takes effect only if the directory confirms the rights of `by`, since a node that
    // was cut off may still know a user who has been deleted. `by` must outlive the task.
    Task<Result<void>> set(const Login& by, std::string name, std::vector<std::string> rules,
                           time::Budget budget);
    // Returns how many there were.
    Task<Result<std::size_t>> remove(const Login& by, std::vector<std::string> names,
                                     time::Budget budget);
    // Call it with the changes that turn on a user who is off, or that create one. It adds what
    // keeps the earlier login tokens of that name from holding again.
    void end_former_tokens(ByteView name, std::vector<model::SettingChange>& changes) const;

    std::function<void()> on_change = [] {};
    // Whether the node is asking its peers for their users. Only then does it accept their answers.
    bool asks_peers = false;
    ClientLimits limits;
    world::Tally bytes_in_flight;
    world::Tally overloads;  // Refusals by a limit of a user, or by `limits`.

private:
    friend class Login;

    Task<Result<model::SettingChange>> confirm(const Login& by, std::uint64_t rights_version,
                                               time::Budget budget);
    [[nodiscard]] Result<void> check_choices(const access::User& before,
                                             const access::User& user) const;
    [[nodiscard]] model::SettingChange unchanged(ByteView name) const;
    [[nodiscard]] Result<model::SettingChange> keep_manager_but(
        std::span<const std::string> names) const;

    World& world_;
    Cluster& cluster_;
    const Login* turn_ = nullptr;  // See Login::await_room(). It is only compared.
    MonoTime turn_began_;
    world::Signal bytes_freed_{world_.scheduler()};
    bool is_known_ = true;
    KnownUsers known_;
    // Invariant: an account stays while it has connections.
    std::map<std::string, Account, std::less<>> accounts_;
    world::Counterparts<Users> reactors_{world_, *this};
};

// Runs `work` on the thread for computations.
template <class Work>
auto compute(World& world, Work work) {
    return world::off_reactor_through(
        world, [&world](World::BlockingWork it) { world.start_computing(std::move(it)); },
        std::move(work));
}

}  // namespace distkv::service
