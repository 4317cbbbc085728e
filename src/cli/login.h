// Which server a verb calls, whether over TLS, and as whom. Options win over the environment.
// No error shows a password, or a URL that could hold one.
#pragma once

#include "cli/options.h"
#include "os/node.h"

namespace distkv::cli {

// Nodes ignore these variables, so that one shell can run a node and call it.
inline constexpr std::string_view kLoginVariables[] = {"DISTKV_AT", "DISTKV_CA", "DISTKV_USER",
                                                       "DISTKV_PASSWORD", "DISTKV_PASSWORD_FILE"};

// "host:port", or "scheme://[user[:password]@]host[:port][/keyspace]".
struct ServerUrl {
    std::string scheme;  // "http", "https", "redis" or "rediss"; empty for "host:port".
    std::string address;
    std::string user = {};
    std::optional<std::string> password = {};
    std::string keyspace = {};  // Only Redis's schemes have one.

    [[nodiscard]] bool is_http() const { return scheme.starts_with("http"); }
    [[nodiscard]] bool is_redis() const { return scheme.starts_with("redis"); }
};
Result<ServerUrl> parse_server_url(std::string_view text);

struct LoginOptions {
    std::string ca;
    std::string cert;
    std::string key;
    std::string user;
    std::string password_file;
    std::optional<os::TlsOptions> other_tls = {};  // For a server that is no node of DistKV.
};
void add_login_options(Verb verb, LoginOptions& into);

struct Login {
    std::optional<os::TlsOptions> tls = {};  // For os::NodeOptions::client_tls.
    std::string user = "default";
    std::optional<std::string> password = {};

    // Returns what world::Streams::connect() takes for "host:port".
    [[nodiscard]] std::string endpoint(std::string_view address) const;

    // Asks for the password without echo. Returns false if no person is there, or gives none.
    bool ask_for_password(const Output& output);

    // Says what to do after the server has refused this login.
    [[nodiscard]] std::string refused() const;
    // Adds what to do to the error of a connection.
    [[nodiscard]] std::string unreachable(const std::string& error) const;
};

// Reads the password's file. Asks for the password of a user who is named without one.
Result<Login> settle_login(const ServerUrl& url, const LoginOptions& options, const Output& output);

// Makes a node that calls with that login. An error is a mistake in the files of TLS.
Result<std::unique_ptr<os::Node>> calling_node(const Login& login, bool stop_on_signals = false);

// Returns "host:port" of an endpoint, which may begin with "tls://".
std::string address_of(std::string_view endpoint);

// Returns `option` unless it is empty; then the variable's value, or "".
std::string or_variable(const std::string& option, const char* variable);

}  // namespace distkv::cli
