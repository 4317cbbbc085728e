#include "cli/server/reset_password.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/secrets/trust.h"
#include "cli/arguments.h"
#include "node/joining/identity.h"
#include "os/endpoint.h"
#include "os/tls/certificates.h"
#include "wire/crypto.h"
#include "world/deadline.h"

namespace distkv::cli {
namespace {

constexpr std::size_t kResetBytesMax = 4096;
constexpr std::chrono::seconds kResetTakesAtMost{15};

// The request is the name of a user, until the end of the stream.
struct ResetAnswer {
    std::string password;
    std::string error;
    admin::Fields fields() { return {{"password", password}, {"error", error}}; }
};

// Other system users cannot read the incarnation, and so cannot take this name in advance.
std::string reset_socket_of(const directory::Incarnation& incarnation) {
    const wire::Digest digest =
        wire::digest_of(Bytes(incarnation.bytes.begin(), incarnation.bytes.end()));
    return "distkv-" + base::hex(Bytes(digest.begin(), digest.begin() + 16));
}

// Gives a user a new random password, and turns the user on. The user keeps its rights, but loses
// all other passwords, which ends the logins that were made with them.
Task<Result<std::string>> reset(service::Service& service, std::string name) {
    // The budget ends before the verb stops waiting, so that the operator is told why it has
    // failed.
    const auto budget = service.world().budget(kResetTakesAtMost - 3s);
    if (const Result<void> current = co_await service.cluster().change_settings({}, budget);
        !current) {
        co_return fail(Errc::kRetry, current.error().detail + "; nothing was changed");
    }
    service.users().follow();
    const service::Account* const account = service.users().find(name);
    if (account == nullptr) {
        std::string names;
        for (const access::User* const user : service.users().all()) {
            names += " " + user->name;
        }
        co_return fail(Errc::kInvalid,
                       "there is no such user; name one of:" + names.substr(0, 2000));
    }
    const std::string password = os::random_secret();
    const std::vector<std::string> rules{"on", "resetpass", ">" + password};
    model::SettingChange change = admin::change_from(service.users().known().settings,
                                                     Bytes(access::kUserSetting) + name, "");
    std::vector<model::SettingChange> changes;
    if (!account->user.is_enabled) {
        service.users().end_former_tokens(name, changes);
    }
    const auto apply = [user = account->user, rules] {
        return access::with_rules(user, rules, os::random_secret());
    };
    change.text = access::to_setting(CO_TRY(co_await service::compute(service.world(), apply)));
    service.audit().note({service::AuditEntry::kAct, "", fmt::format("local uid {}", ::geteuid()),
                          "reset-password", name});
    changes.push_back(std::move(change));
    CO_TRY(co_await service.cluster().change_settings(std::move(changes), budget));
    service.note_change("", fmt::format("the password of user {} was reset at node {}", name,
                                        service.world().node()));
    co_return password;
}

Task<Result<void>> answer_reset(service::Service& service, world::Stream& stream) {
    std::string name;
    for (Bytes more = "-"; !more.empty() && name.size() < kResetBytesMax; name += more) {
        more = CO_TRY(co_await stream.read(kResetBytesMax));
    }
    const Result<std::string> password = co_await reset(service, name);
    const ResetAnswer answer{password.value_or(""), password ? "" : password.error().detail};
    co_return co_await stream.write(admin::to_json(answer).line());
}

Result<std::string> ask_own_node(const ResetPassword& options) {
    struct stat folder{};
    if (::stat(options.data.c_str(), &folder) == 0 && folder.st_uid != ::geteuid()) {
        return fail(Errc::kInvalid,
                    "only the node's own system user may do this; put `sudo -u "
                    "'#{}'` before the command",
                    folder.st_uid);
    }
    const node::Identity identity =
        TRY(node::decode_identity(TRY(read_config_file(options.data + "/identity"))));
    const std::string at = os::local_address(reset_socket_of(identity.incarnation)).bytes;
    const os::Fd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const timeval patience{.tv_sec = kResetTakesAtMost.count(), .tv_usec = 0};
    if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(at.data()),
                  static_cast<socklen_t>(at.size())) != 0 ||
        !os::is_own_user(socket)) {
        return fail(Errc::kRetry, "no node of this system user runs on " + options.data +
                                      " here; start it, or go into its container");
    }
    ::setsockopt(socket.get(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    ::send(socket.get(), options.user.data(), options.user.size(), MSG_NOSIGNAL);
    ::shutdown(socket.get(), SHUT_WR);
    std::array<char, kResetBytesMax> text{};
    const ssize_t size = ::recv(socket.get(), text.data(), text.size(), MSG_WAITALL);
    const auto answer =
        admin::from_json<ResetAnswer>({text.data(), size < 0 ? 0 : static_cast<std::size_t>(size)});
    if (!answer || answer->password.empty()) {
        return fail(Errc::kUnknown,
                    answer ? answer->error : "the node has not answered; run this again");
    }
    return answer->password;
}

}  // namespace

Task<void> serve_password_resets(node::Running& running, directory::Incarnation incarnation) {
    World& world = running.world;
    const auto listener =
        co_await world.streams().listen("local://" + reset_socket_of(incarnation));
    if (!listener) {
        world.log().warn("password_cannot_be_reset_here", {{"why", listener.error().detail}});
        co_return;
    }
    for (;;) {
        const auto stream = co_await (*listener)->accept();
        if (!stream) {
            co_return;
        }
        static_cast<void>(co_await world::with_deadline(world.scheduler(),
                                                        world.mono_now() + kResetTakesAtMost,
                                                        answer_reset(running.service, **stream)));
    }
}

Result<Exit> run_reset_password(const ResetPassword& options, const Output& output) {
    const Result<std::string> password = ask_own_node(options);
    if (!password) {
        return complain(output, Exit::kRefused, password.error().detail);
    }
    const wire::Json::Object json{{"user", options.user}, {"password", *password}};
    output.out << (output.json ? wire::Json(json).line() : *password) << "\n";
    output.err << "That is the only password of the user " << options.user
               << " now. Those who have logged in with another are logged out.\n";
    return Exit::kFine;
}

}  // namespace distkv::cli
