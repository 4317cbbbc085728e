#include "cli/login.h"

#include <termios.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>

#include "admin/http_call.h"
#include "cli/text/format.h"
#include "world/stream.h"

namespace distkv::cli {

using admin::kTlsScheme;

namespace {

constexpr std::size_t kPasswordBytesMax = 4096;

struct UrlScheme {
    std::string_view name;
    std::string_view port;
};
constexpr UrlScheme kUrlSchemes[] = {
    {"http", "80"}, {"https", "443"}, {"redis", "6379"}, {"rediss", "6379"}};

Result<std::string> percent_decoded(std::string_view text) {
    std::string plain;
    for (std::size_t i = 0; i < text.size(); ++i) {
        auto byte = static_cast<unsigned char>(text[i]);
        if (byte == '%') {
            const char* const digits = text.data() + i + 1;
            if (i + 2 >= text.size() ||
                std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2) {
                return fail(Errc::kInvalid, "the URL has a bare '%'; write it as %25");
            }
            i += 2;
        }
        plain += static_cast<char>(byte);
    }
    return plain;
}

// The file may be a pipe: --password-file <(pass show distkv).
Result<std::string> password_in(const std::string& path) {
    std::ifstream file(path, std::ios::binary);
    std::string line(kPasswordBytesMax + 1, '\0');
    file.getline(line.data(), static_cast<std::streamsize>(line.size()));
    line.resize(line.find_first_of(std::string_view("\r\0", 2)));
    if (file.fail() || line.empty()) {
        return fail(Errc::kInvalid,
                    "cannot read a password from the password file; it must exist, and have the "
                    "password in its first line");
    }
    return line;
}

Result<std::optional<std::string>> given_password(const ServerUrl& url,
                                                  const LoginOptions& options) {
    if (url.password && options.password_file.empty()) {
        return url.password;
    }
    if (const std::string file = or_variable(options.password_file, "DISTKV_PASSWORD_FILE");
        !file.empty()) {
        return TRY(password_in(file));
    }
    const std::string password = or_variable("", "DISTKV_PASSWORD");
    return password.empty() ? std::nullopt : std::optional(password);
}

Result<std::optional<os::TlsOptions>> given_tls(const ServerUrl& url, const LoginOptions& options) {
    if (options.cert.empty() != options.key.empty()) {
        return fail(Errc::kInvalid, "a certificate needs its key; give both --cert and --key");
    }
    const os::TlsOptions tls{.ca_file = or_variable(options.ca, "DISTKV_CA"),
                             .certificate_file = options.cert,
                             .key_file = options.key};
    if (url.scheme == "http" || url.scheme == "redis") {
        if (!options.ca.empty() || !options.cert.empty()) {
            return fail(Errc::kInvalid, "--ca and --cert are for TLS; use {}s://", url.scheme);
        }
        return std::nullopt;
    }
    // Without a scheme, naming an authority or a certificate turns TLS on. A user who has done that
    // does not expect the password to travel in the clear.
    const bool is_wanted = !url.scheme.empty() || !tls.ca_file.empty() || !options.cert.empty();
    return is_wanted ? std::optional(tls) : std::nullopt;
}

}  // namespace

Result<ServerUrl> parse_server_url(std::string_view text) {
    const auto bad = [] {
        return fail(Errc::kInvalid,
                    "the server's address is not valid; use HOST:PORT, or a URL like "
                    "https://HOST:PORT or rediss://USER:PASSWORD@HOST:PORT");
    };
    ServerUrl url;
    std::string_view port;
    if (const std::size_t end = text.find("://"); end != std::string_view::npos) {
        const auto* const scheme =
            std::ranges::find(kUrlSchemes, text.substr(0, end), &UrlScheme::name);
        if (scheme == std::end(kUrlSchemes)) {
            return bad();
        }
        url.scheme = scheme->name;
        port = scheme->port;
        text.remove_prefix(end + 3);
    }
    if (const std::size_t at = text.rfind('@'); at != std::string_view::npos) {
        const std::size_t colon = std::min(text.find(':'), at);
        url.user = TRY(percent_decoded(text.substr(0, colon)));
        if (colon < at) {
            url.password = TRY(percent_decoded(text.substr(colon + 1, at - colon - 1)));
        }
        text.remove_prefix(at + 1);
    }
    if (const std::size_t slash = text.find('/'); slash != std::string_view::npos) {
        url.keyspace = text.substr(slash + 1);
        text = text.substr(0, slash);
    }
    const bool has_port = text.contains(':') && !text.ends_with(']');
    url.address = has_port ? std::string(text) : fmt::format("{}:{}", text, port);
    if (!world::parse_endpoint(url.address) || url.address != printable(url.address) ||
        (!url.keyspace.empty() && !url.is_redis())) {
        return bad();
    }
    return url;
}

void add_login_options(Verb verb, LoginOptions& into) {
    const auto add = [&verb](const char* name, const char* type, std::string& value,
                             const char* help) {
        verb.option({name, type}, value, help).under("Login");
    };
    add("--user", "NAME", into.user, "The user (DISTKV_USER; default `default`)");
    add("--password-file", "FILE", into.password_file,
        "Has the password (DISTKV_PASSWORD_FILE, or DISTKV_PASSWORD)");
    add("--ca", "FILE", into.ca, "The server's authority (DISTKV_CA; default: the system's)");
    add("--cert", "FILE", into.cert, "A client certificate, which names the user");
    add("--key", "FILE", into.key, "Its key");
}

std::string Login::endpoint(std::string_view address) const {
    return tls ? std::string(kTlsScheme) + address_of(address) : std::string(address);
}

// Control-C ends the line instead of the process, which would leave the terminal without echo.
bool Login::ask_for_password(const Output& output) {
    termios before{};
    if (!output.in_terminal || !output.err_terminal || ::tcgetattr(STDIN_FILENO, &before) != 0) {
        return false;
    }
    termios quiet = before;
    quiet.c_lflag &= ~static_cast<tcflag_t>(ECHO | ISIG);
    quiet.c_cc[VEOL] = before.c_cc[VINTR];
    if (::tcsetattr(STDIN_FILENO, TCSAFLUSH, &quiet) != 0) {
        return false;
    }
    output.err << "Password for " << printable(user) << ": " << std::flush;
    std::string line(kPasswordBytesMax, '\0');
    line.resize(std::max<ssize_t>(::read(STDIN_FILENO, line.data(), line.size()), 0));
    ::tcsetattr(STDIN_FILENO, TCSANOW, &before);
    output.err << '\n';
    if (line.size() < 2 || !line.ends_with('\n')) {
        return false;
    }
    password = line.substr(0, line.size() - 1);
    return true;
}

std::string Login::refused() const {
    constexpr std::string_view kHow = "--password-file FILE or DISTKV_PASSWORD";
    if (password.value_or("").empty() && tls && !tls->certificate_file.empty()) {
        return fmt::format(
            "the certificate names a user that is unknown or disabled; create that user, or give a "
            "password by {}",
            kHow);
    }
    return password.value_or("").empty()
               ? fmt::format("user {} needs a password; give it by {}", in_quotes(user), kHow)
               : fmt::format(
                     "the password is wrong, or user {} is unknown or disabled; check "
                     "--user, and the URL, {}",
                     in_quotes(user), kHow);
}

// The TLS library has many reasons to refuse a certificate, and all of them name it.
std::string Login::unreachable(const std::string& error) const {
    if (tls && error.contains("certificate")) {
        return error +
               "; --ca FILE must be the authority that signed the server's certificate, the host "
               "must be a name in it, and --cert FILE gives yours if the server wants one";
    }
    return error + (tls ? "; is a node running there, with TLS? --at names another"
                        : "; is a node running there? --at names another; one with TLS needs "
                          "https:// or rediss://");
}

Result<Login> settle_login(const ServerUrl& url, const LoginOptions& options,
                           const Output& output) {
    Login login{.tls = TRY(given_tls(url, options))};
    login.password = TRY(given_password(url, options));
    const std::string user =
        or_variable(options.user.empty() ? url.user : options.user, "DISTKV_USER");
    login.user = user.empty() ? login.user : user;
    // A named user without a password still logs in, with an empty one. If no credentials were
    // sent, an open server would serve the request as `default` instead of refusing it.
    if (login.user != "default" && !login.password && options.cert.empty() &&
        !login.ask_for_password(output)) {
        login.password = "";
    }
    return login;
}

Result<std::unique_ptr<os::Node>> calling_node(const Login& login, bool stop_on_signals) {
    os::NodeOptions options{
        .node = {1}, .stop_on_signals = stop_on_signals, .log_level = base::LogLevel::kOff};
    options.client_tls = login.tls;
    return os::Node::make(std::move(options));
}

std::string address_of(std::string_view endpoint) {
    return std::string(endpoint.substr(endpoint.starts_with(kTlsScheme) ? kTlsScheme.size() : 0));
}

std::string or_variable(const std::string& option, const char* variable) {
    const char* const value = std::getenv(variable);
    return option.empty() && value != nullptr ? value : option;
}

}  // namespace distkv::cli
