#include "cli/server/enter.h"

#include "base/version.h"
#include "cli/server/founder.h"
#include "cli/server/process_facts.h"
#include "cli/server/secrets.h"
#include "node/assembly/folders.h"
#include "node/joining/joining.h"
#include "node/joining/token.h"
#include "node/recovery/recovery.h"
#include "node/settings/memory.h"
#include "world/stream.h"

namespace distkv::cli {

using node::Identity;
using node::Settings;

namespace {

// A placeholder id, until the node has learned its own.
constexpr NodeId kNobodyYet{1};
// A node gives up joining after this long, so that one which its operator has forgotten does not
// join much later.
constexpr Duration kJoinsFor = 24h;

using Entered = Result<std::optional<Identity>>;

// Port 0 becomes a placeholder until the real one is known; no one calls it before then.
std::uint16_t port_in(const std::string& endpoint) {
    const auto at = world::parse_endpoint(endpoint);
    return at && at->port != 0 ? at->port : std::uint16_t{1};
}

Entered run_in_small_world(const ServerOptions& options, os::NodeOptions small,
                           const std::function<Task<Result<Identity>>(World&)>& main) {
    small.node = kNobodyYet;
    small.data_directory = options.settings.data;
    small.grace = 0s;
    small.stop_on_signals = options.stop_on_signals;
    small.together = options.together;
    small.log_dial = &options.log_dial;
    small.log_lines = options.log_lines;
    const auto node = TRY(os::Node::make(std::move(small)));
    Entered outcome;
    node->start([&](World& world) -> Task<void> { outcome = co_await main(world); });
    node->join();
    return outcome;
}

// The threads for the disk need the other half of the cores. More than 16 have not been tried.
std::size_t reactors_wanted(const Settings& settings) {
    const std::uint64_t memory =
        settings.memory_bytes != 0 ? settings.memory_bytes : memory_offered();
    const std::size_t fit = std::min(os::usable_cores() / 2, memory / node::kReactorBytes);
    return settings.reactors != 0 ? settings.reactors : std::clamp<std::size_t>(fit, 1, 16);
}

Task<Result<Identity>> become_member(World& world, const Settings& settings, Identity identity,
                                     std::string token) {
    const node::JoinAsk ask{
        .token = std::move(token),
        .incarnation = identity.incarnation,
        .region = settings.region,
        .info = info_of(settings),
        .peers_speak_tls = settings.peers_speak_tls(),
        .needs_authority = settings.makes_its_certificate() && settings.tls_ca_key.empty()};
    const std::vector<std::string> endpoints = join_endpoints(settings);
    const time::Budget budget = world.budget(kJoinsFor);
    node::Admitted admitted = CO_TRY(co_await node::ask_to_join(world, endpoints, ask, budget));
    const node::ClusterSecrets& secrets = admitted.secrets;
    CO_TRY(save_secrets(settings, secrets, admitted.member.node));
    if (settings.makes_its_certificate() && !secrets.authority.empty() &&
        secrets.authority_key.empty()) {
        FileKeyring keyring(settings, admitted.member.node);
        const node::CertificateRequest request = CO_TRY(keyring.request(true));
        const std::string certificate =
            CO_TRY(co_await node::ask_for_certificate(world, endpoints, ask, request, budget));
        CO_TRY(keyring.install(certificate));
    }
    identity.member = std::move(admitted.member);
    identity.member->is_locked = settings.is_exposed();
    CO_TRY(co_await node::save_identity(world, identity));
    co_return identity;
}

Entered join_cluster(const ServerOptions& options, const Identity& identity) {
    const Settings& settings = options.settings;
    const std::string token = TRY(join_token(settings));
    const std::string fingerprint = node::fingerprint_in(token);
    // Checked here, so that a token of a cluster with TLS never travels without it.
    if (settings.clients_speak_tls() == fingerprint.empty()) {
        return fail(
            Errc::kInvalid,
            fingerprint.empty()
                ? "this node speaks TLS, and needs the cluster.token of a cluster that does too; "
                  "`distkv cluster add` prints the settings for a new node"
                : "cluster.token is for a cluster that speaks TLS, and this node does not; use the "
                  "settings that `distkv cluster add` prints");
    }
    os::NodeOptions calling;
    if (settings.clients_speak_tls()) {
        calling.client_tls = os::TlsOptions{.fingerprint = fingerprint};
        calling.tls = settings.makes_its_certificate() ? std::nullopt : tls_with_peers(settings);
    }
    return run_in_small_world(options, std::move(calling), [&](World& world) {
        return become_member(world, settings, identity, token);
    });
}

Task<Result<Identity>> become_founder(World& world, const ServerOptions& options, Identity identity,
                                      ForeignCall& call) {
    const Settings& settings = options.settings;
    if (identity.member) {
        CO_TRY(co_await wait_until_unclaimed(world, call, settings));
        co_return identity;
    }
    if (options.checks_for_other_clusters) {
        CO_TRY(co_await check_unclaimed(world, call, settings));
    }
    const std::string name(settings.cluster_name.empty() ? node::kClusterNameDefault
                                                         : settings.cluster_name);
    identity.member = node::Membership{.cluster = {world.rng().next() | 1U},
                                       .cluster_name = name,
                                       .node = kFounder,
                                       .region = settings.region,
                                       .is_locked = !first_password_file(settings).empty(),
                                       .seats = {}};
    CO_TRY(co_await node::save_identity(world, identity));
    co_return identity;
}

Entered found_cluster(const ServerOptions& options, const Identity& identity) {
    // The small world listens at the address for peers, to learn whether an older cluster is
    // calling it (founder.h). It belongs to no cluster, so it refuses every caller.
    ForeignCall call;
    os::NodeOptions listening;
    listening.listen = TRY(world::parse_endpoint(options.settings.listen_peer));
    listening.tls = tls_with_peers(options.settings);
    listening.network.on_foreign_hello = [&call](const wire::Hello& hello) { call = hello; };
    return run_in_small_world(options, std::move(listening), [&](World& world) {
        return become_founder(world, options, identity, call);
    });
}

// Returns no member if the node has yet to join or found a cluster.
Task<Result<Identity>> read_identity(World& world, const Settings& settings, bool& is_claimed) {
    is_claimed = co_await was_claimed(world);
    Identity identity = CO_TRY(co_await node::open_identity(world, settings));
    if (identity.member) {
        co_return co_await node::finish_recovery(world, std::move(identity));
    }
    if (settings.join.empty() && settings.weight == 0) {
        co_return fail(
            Errc::kInvalid,
            "a node of weight 0 cannot found a cluster; name another node in cluster.join");
    }
    if (settings.join.empty()) {
        CO_TRY(make_secrets(settings));
    }
    co_return identity;
}

}  // namespace

Entered learn_identity(const ServerOptions& options) {
    bool is_claimed = false;
    std::optional<Identity> identity = TRY(run_in_small_world(options, {}, [&](World& world) {
        return read_identity(world, options.settings, is_claimed);
    }));
    if (!identity || (identity->member && !is_claimed)) {
        return identity;
    }
    return identity->member || options.settings.join.empty() ? found_cluster(options, *identity)
                                                             : join_cluster(options, *identity);
}

Result<ReactorCounts> count_reactors(const ServerOptions& options, const Identity& identity) {
    std::size_t had = 0;
    if (!TRY(run_in_small_world(options, {}, [&](World& world) -> Task<Result<Identity>> {
            had = CO_TRY(co_await node::count_folders(world));
            co_return identity;
        }))) {
        return fail(Errc::kRetry, "the node was stopped before it had started");
    }
    const std::size_t running = std::max(had, reactors_wanted(options.settings));
    const std::size_t wanted = options.settings.reactors == 0 ? running : options.settings.reactors;
    if (wanted < had && identity.member->seats.size() <= 1) {
        return fail(Errc::kInvalid,
                    "node.reactors cannot be {}: this node has data on {} event loop threads, "
                    "and no other node to move it to; use {} or more",
                    wanted, had, had);
    }
    return ReactorCounts{wanted, running};
}

directory::MemberInfo info_of(const Settings& settings) {
    return {.endpoints = node::advertised(settings, {.peer = port_in(settings.listen_peer),
                                                     .resp = port_in(settings.listen_resp),
                                                     .http = port_in(settings.listen_http),
                                                     .cluster = port_in(settings.listen_cluster)}),
            .rack = settings.rack,
            .weight = settings.weight,
            .software = std::string(base::kVersion),
            .feature_level = node::feature_level_known(settings),
            .reactors = reactors_wanted(settings)};
}

std::vector<std::string> join_endpoints(const Settings& settings) {
    const admin::TlsFacts tls{.with_clients = settings.clients_speak_tls()};
    std::vector<std::string> endpoints;
    for (const std::string& address : settings.join) {
        endpoints.push_back(tls.endpoint(address));
    }
    return endpoints;
}

}  // namespace distkv::cli
