// Everything that an operator can set for a node. Settings come from a file, which
// docs/examples/node.toml explains line by line, and environment variables override it: `resp` of
// [listen] is DISTKV_LISTEN_RESP, `insecure` is DISTKV_INSECURE, and a list has commas.
#pragma once

#include "base/log.h"
#include "directory/contents.h"
#include "gateway/client_networks.h"

namespace distkv::node {

// An empty text always means "not set".
struct Settings {
    std::string data;  // The data directory. The only required setting.
    std::string region = "local";
    std::string place;  // Coordinates of the region, if its name does not give them.
    std::string rack;
    std::uint64_t weight = 100;
    std::uint64_t reactors = 0;  // 0: one for each two cores, but no fewer than before.

    std::string cluster_name;
    std::vector<std::string> join;  // HTTP endpoints. If empty, this node founds a cluster.
    std::string token;
    std::string token_file;
    std::string password_file;
    std::uint64_t partitions = 0;  // 0: "auto".
    std::uint64_t replication = 3;
    std::uint64_t feature_level_max = 0;  // 0: whatever the program knows.

    // Port 0: any free one.
    std::string listen_peer = "127.0.0.1:7400";
    std::string listen_resp = "127.0.0.1:6379";
    std::string listen_http = "127.0.0.1:8009";
    std::string listen_cluster;             // Empty: nowhere.
    std::vector<std::string> listen_hosts;  // See own_hosts().
    // See advertised().
    std::string advertise_peer;
    std::string advertise_resp;
    std::string advertise_http;
    std::string advertise_cluster;
    bool insecure = false;

    // Paths of files: none, or the authority with its key, or the authority with a certificate.
    std::string tls_ca;
    std::string tls_ca_key;
    std::string tls_certificate;
    std::string tls_key;

    bool client_tls_always = false;
    std::string client_tls_certificate;
    std::string client_tls_key;
    std::string client_tls_verify = "off";  // Or "optional", or "required".
    std::string client_tls_ca;

    // Returns whether other machines can reach a port while `insecure` is off. The node then needs
    // TLS and a password.
    [[nodiscard]] bool is_exposed() const;
    [[nodiscard]] bool clients_speak_tls() const;
    [[nodiscard]] bool peers_speak_tls() const { return !tls_ca.empty() || clients_speak_tls(); }
    [[nodiscard]] bool makes_its_certificate() const {
        return peers_speak_tls() && tls_certificate.empty();
    }

    // For these three and in_flight_bytes, 0 is "auto": see memory.h.
    std::uint64_t memory_bytes = 0;
    std::uint64_t cache_bytes = 0;
    std::uint64_t keys_bytes = 0;
    std::uint64_t reserve_bytes = std::uint64_t{1} << 30;
    std::string compaction = "leveled";  // Or "tiered".
    std::uint64_t split_bytes = std::uint64_t{4} << 30;
    std::uint64_t split_busy_percent = 70;
    std::uint64_t clock_error_ms = 0;  // The operator's bound on the clock error; 0: none.
    bool refuse_faster_than_light = false;
    base::LogLevel log_level = base::LogLevel::kInfo;
    std::uint64_t connections = 10'000;  // Per listener for clients.
    std::uint64_t idle_seconds = 0;      // Before an idle RESP client is closed; 0: never.
    std::uint64_t reply_bytes = std::uint64_t{128} << 20;  // These two: service::ClientLimits.
    std::uint64_t in_flight_bytes = 0;
    gateway::ClientNetworks client_networks;
    std::uint64_t trace_per_second = 200;  // These three: node/explain/recorder.h.
    std::uint64_t trace_slow_ms = 500;
    std::string trace_otlp;
    std::string audit_forward = "off";  // Or "journal", or "syslog".
    std::string audit_socket;           // Empty: the usual one of either.

    bool operator==(const Settings&) const = default;
};

// The cluster's name if its founder was given none.
inline constexpr std::string_view kClusterNameDefault = "distkv";

bool is_loopback(std::string_view host);
// A wildcard address: a node can listen on it, but cannot be called at it.
bool is_everywhere(std::string_view host);

// Names and values. Names that do not begin with DISTKV_ are ignored.
using Environment = std::map<std::string, std::string>;

// The error has a line for each mistake, up to ten: where it is, what is wrong, what would be
// right. `file` is the name that errors give the text.
Result<Settings> parse_settings(std::string_view toml_text, const std::string& file,
                                const Environment& environment);

// Names as errors give them, "listen.resp", in the order of the example.
std::vector<std::string> names_of_settings();

// Returns every setting as "name = value", for a bug report. It withholds the join token.
std::vector<std::string> shown_settings(const Settings& settings);

// The ports on which a node listens. A port is 0 if there is no such listener, or not yet.
struct Ports {
    std::uint16_t peer = 0;
    std::uint16_t resp = 0;
    std::uint16_t http = 0;
    std::uint16_t cluster = 0;
};

// Returns the endpoints that this node announces, once it listens and knows its ports.
directory::Endpoints advertised(const Settings& settings, const Ports& ports);

// Returns the names under which clients without credentials may call the HTTP port.
std::vector<std::string> own_hosts(const Settings& settings);

// Returns the feature level that the node claims to know (model/feature_level.h).
std::uint64_t feature_level_known(const Settings& settings);

// The effect of new settings on a running node.
struct Changes {
    Settings settings;  // The old settings, with those new values that can apply at once.
    // These list settings by name.
    std::vector<std::string> applied;
    std::vector<std::string> need_restart;
    std::vector<std::string> too_late;  // They only matter when a node founds or joins.
};
Changes changes(const Settings& old, const Settings& next);

}  // namespace distkv::node
