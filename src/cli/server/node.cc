#include "cli/server/node.h"

#include <algorithm>
#include <filesystem>
#include <future>
#include <utility>

#include "access/tokens.h"
#include "base/version.h"
#include "cli/read_file.h"
#include "cli/server/founder.h"
#include "cli/server/process_facts.h"
#include "node/assembly.h"
#include "node/joining/identity.h"
#include "node/joining/joining.h"
#include "node/recovery/file.h"
#include "os/endpoint.h"
#include "os/tls/certificates.h"
#include "rocks_engine/rocks_engine.h"
#include "world/deadline.h"
#include "world/endpoint.h"
#include "world/off_reactor.h"
#include "write_buffer/buffered_engine.h"

namespace distkv::cli {

using base::Errc;
using base::Result;
using node::Identity;
using node::Settings;
using world::Task;
using world::World;
using namespace std::chrono_literals;

namespace {

// A placeholder id, until the node has learned its own.
constexpr base::NodeId kNobodyYet{1};
constexpr time::Duration kJoinsFor = 24h;  // By then its operator may have forgotten it.
constexpr time::Duration kSeatsEvery = 2s;
constexpr time::Duration kSaveAgainAfter = 5s;

Task<Result<std::unique_ptr<storage::Engine>>> open_store(World& world,
                                                          rocks_engine::RocksOptions options) {
    auto rocks = CO_TRY(co_await rocks_engine::open(world, std::move(options)));
    co_return write_buffer::add_write_buffer(world, std::move(rocks));
}

std::string without_blanks_behind(std::string text) {
    text.erase(text.find_last_not_of(" \t\r\n") + 1);
    return text;
}

Result<std::string> secret_of(const Settings& settings) {
    if (settings.secret_file.empty()) {
        return std::string();
    }
    auto secret = read_config_file(settings.secret_file);
    if (!secret) {
        return base::fail(Errc::kInvalid, "cluster.secret_file: " + secret.error().detail);
    }
    return without_blanks_behind(*std::move(secret));
}

std::optional<os::TlsOptions> tls_of(const Settings& settings) {
    return settings.peers_speak_tls()
               ? std::optional<os::TlsOptions>({.ca_file = settings.tls_ca,
                                                .certificate_file = settings.tls_certificate,
                                                .key_file = settings.tls_key})
               : std::nullopt;
}

// Port 0 becomes a placeholder until the real one is known; no one calls it before then.
std::uint16_t port_in(const std::string& endpoint) {
    const auto at = world::parse_endpoint(endpoint);
    return at && at->port != 0 ? at->port : std::uint16_t{1};
}

directory::MemberInfo info_of(const Settings& settings) {
    return {.endpoints = node::advertised(settings, {.peer = port_in(settings.listen_peer),
                                                     .resp = port_in(settings.listen_resp),
                                                     .http = port_in(settings.listen_http),
                                                     .cluster = port_in(settings.listen_cluster)}),
            .rack = settings.rack,
            .weight = settings.weight,
            .software = std::string(base::kVersion),
            .feature_level = node::feature_level_known(settings)};
}

// Returns no member if the node is to found a cluster.
Task<Result<Identity>> become_somebody(World& world, const Settings& settings, std::string secret) {
    Identity identity = CO_TRY(co_await node::open_identity(world, settings));
    if (identity.member) {
        co_return co_await node::finish_recovery(world, std::move(identity));
    }
    if (settings.join.empty() && settings.weight == 0) {
        co_return base::fail(
            Errc::kInvalid,
            "a node of weight 0 cannot found a cluster; name another node in cluster.join");
    }
    if (!settings.join.empty()) {
        identity.member =
            CO_TRY(co_await node::ask_to_join(world, settings.join,
                                              {.secret = std::move(secret),
                                               .incarnation = identity.incarnation,
                                               .region = settings.region,
                                               .info = info_of(settings),
                                               .peers_speak_tls = settings.peers_speak_tls()},
                                              time::Budget::starting(world.mono_now(), kJoinsFor)));
        CO_TRY(co_await node::save_identity(world, identity));
    }
    co_return identity;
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
                                       .seats = {}};
    CO_TRY(co_await node::save_identity(world, identity));
    co_return identity;
}

// Runs before joining: a node that cannot listen must not become a member. Names all taken ports.
Result<void> check_ports(const Settings& settings) {
    const std::pair<const char*, const std::string&> listeners[] = {
        {"listen.peer", settings.listen_peer},
        {"listen.resp", settings.listen_resp},
        {"listen.http", settings.listen_http},
        {"listen.cluster", settings.listen_cluster}};
    std::string wrong;
    for (const auto& [name, text] : listeners) {
        if (text.empty()) {
            continue;
        }
        const auto listener = os::listen_at(TRY(world::parse_endpoint(text)));
        if (!listener) {
            wrong +=
                (wrong.empty() ? "" : "; ") + std::string(name) + ": " + listener.error().detail;
        }
    }
    return wrong.empty()
               ? Result<void>()
               : base::fail(
                     Errc::kInvalid,
                     wrong +
                         "; is a node running there already? If not, use another port in [listen]");
}

Result<void> run_in_small_world(const ServerOptions& options, os::NodeOptions small,
                                os::Main main) {
    small.node = kNobodyYet;
    small.data_directory = options.settings.data;
    small.grace = 0s;
    small.stop_on_signals = options.stop_on_signals;
    small.together = options.together;
    small.log_dial = &options.log_dial;
    small.log_lines = options.log_lines;
    const auto node = TRY(os::Node::make(std::move(small)));
    node->start(std::move(main));
    node->join();
    return {};
}

// Runs in small worlds of its own, because a world needs the node's id, which is not known yet.
// Returns nullopt if it was asked to stop before it had joined.
Result<std::optional<Identity>> learn_identity(const ServerOptions& options,
                                               const std::string& secret) {
    Result<std::optional<Identity>> identity;
    bool is_claimed = false;
    TRY(run_in_small_world(options, {}, [&](World& world) -> Task<void> {
        is_claimed = co_await was_claimed(world);
        identity = co_await become_somebody(world, options.settings, secret);
    }));
    if (!identity || !*identity || ((*identity)->member && !is_claimed)) {
        return identity;
    }
    // This world belongs to no cluster, so it refuses all that call.
    ForeignCall call;
    os::NodeOptions listening;
    listening.listen = TRY(world::parse_endpoint(options.settings.listen_peer));
    listening.tls = tls_of(options.settings);
    listening.network.on_foreign_hello = [&call](const wire::Hello& hello) { call = hello; };
    Result<std::optional<Identity>> founder;
    TRY(run_in_small_world(options, std::move(listening), [&](World& world) -> Task<void> {
        founder = co_await become_founder(world, options, **identity, call);
    }));
    return founder;
}

// Keeps the identity file up to date. After a restart the node then finds a peer, wherever the
// others have moved; and a program that is too old for the data does not start.
Task<void> keep_identity(node::Running& running, Identity identity) {
    World& world = running.world;
    control::DirectoryCopy& copy = running.directory.copy();
    const auto changed = [&copy]() -> Task<Result<void>> {
        co_await copy.changed();
        co_return Result<void>();
    };
    for (;;) {
        node::Membership next = *identity.member;
        next.feature_level = std::max(next.feature_level, copy.feature_level());
        std::vector<control::Seat> seats = running.directory.addresses().seats();
        seats.resize(std::min(seats.size(), directory::kNodesMax));
        for (control::Seat& seat : seats) {
            seat.said = {};  // Not in the file, which is newer than what the log begins with.
        }
        if (copy.state().find(world.node()) != nullptr && !seats.empty()) {
            next.seats = std::move(seats);
        }
        if (next != *identity.member) {
            const Identity wanted{.incarnation = identity.incarnation, .member = std::move(next)};
            if (const auto saved = co_await node::save_identity(world, wanted)) {
                identity = wanted;
            } else {
                world.log().warn("identity_not_saved", {{"why", saved.error()}});
                co_await world.sleep_for(kSaveAgainAfter);
            }
            continue;
        }
        static_cast<void>(co_await world::with_deadline(world.scheduler(),
                                                        world.mono_now() + kSeatsEvery, changed()));
    }
}

}  // namespace

class ServerNode::Parts {
public:
    Parts(ServerOptions options, Identity identity, std::string secret)
        : options_(std::move(options)),
          identity_(std::move(identity)),
          secret_(std::move(secret)) {}

    Result<void> start() {
        const Settings& settings = options_.settings;
        os::NodeOptions large{.node = identity_.member->node, .cluster = identity_.member->cluster};
        large.data_directory = settings.data;
        large.listen = TRY(world::parse_endpoint(settings.listen_peer));
        large.tls = tls_of(settings);
        large.network.extra_delay = options_.extra_delay;
        large.network.on_foreign_hello = [this](const wire::Hello& hello) {
            foreign_call_ = hello;
        };
        large.wall_ahead = options_.wall_ahead;
        large.grace = 9s;  // Leaving takes less; a service manager waits ten seconds.
        large.stop_on_signals = options_.stop_on_signals;
        large.together = options_.together;
        if (options_.read_again) {
            large.on_hangup = [this] {
                if (hung_up_ != nullptr) {
                    hung_up_->wake_all();
                }
            };
        }
        large.log_dial = &options_.log_dial;
        large.log_lines = options_.log_lines;
        node_ = TRY(os::Node::make(std::move(large)));
        node_->start([this](World& world) -> Task<void> {
            outcome_ = co_await node::run(world, assembly(world), [this](node::Running& running) {
                return accompany(running);
            });
            if (!outcome_) {
                world.log().error("node_ended", {{"why", outcome_.error()}});
                if (options_.together != nullptr && !options_.together->is_stopped()) {
                    options_.together->stop();
                }
            }
        });
        return {};
    }

    void wait_until_listening(time::Duration timeout) { listens_.wait_for(timeout); }
    void stop() { node_->stop(); }
    void kill() { node_->kill(); }
    Result<void> join() {
        node_->join();
        return outcome_;
    }

private:
    [[nodiscard]] node::AssemblyOptions assembly(World& its_world) const {
        const Settings& settings = options_.settings;
        const node::Membership& member = *identity_.member;
        node::AssemblyOptions assembly;
        assembly.enrolment = {.incarnation = identity_.incarnation,
                              .region = member.region,
                              .place = settings.place,
                              .info = info_of(settings),
                              .founds = {}};
        // A node with seats has been in a cluster, and must not found another under its name.
        if (member.seats.empty()) {
            assembly.enrolment.founds = directory::Bootstrap{
                .cluster = member.cluster,
                .name = member.cluster_name,
                .join_secret = node::hash_of(secret_),
                .feature_level = node::feature_level_known(settings),
                .partitions = settings.partitions,
                .replication_factor = settings.replication,
                .settings = {{std::string(access::kKeySetting), os::random_secret()}}};
        }
        assembly.start_again = options_.start_again;
        assembly.contacts = member.seats;
        assembly.peers_speak_tls = settings.peers_speak_tls();
        assembly.meeting = {
            .cluster = member.cluster, .secret = secret_, .endpoints = settings.join};
        assembly.open_engine = [directory =
                                    std::filesystem::absolute(settings.data).string() + "/store",
                                cache = settings.cache_bytes,
                                memtable = options_.memtable_bytes](World& world) {
            return open_store(
                world, {.directory = directory, .cache_bytes = cache, .memtable_bytes = memtable});
        };
        assembly.tier_bytes = settings.keys_bytes;
        assembly.resp = {.endpoint = settings.listen_resp, .connections_max = settings.connections};
        assembly.http = {.endpoint = settings.listen_http, .connections_max = settings.connections};
        assembly.cluster = {.endpoint = settings.listen_cluster,
                            .connections_max = settings.connections};
        assembly.resp.silence_max = assembly.cluster.silence_max =
            std::chrono::seconds(settings.idle_seconds);
        // HTTP clients expect idle connections to be closed.
        assembly.http.silence_max = 2min;
        assembly.resp.shutdown_grace = assembly.http.shutdown_grace =
            assembly.cluster.shutdown_grace = std::min<time::Duration>(2s, options_.shutdown_grace);
        assembly.shutdown_grace = options_.shutdown_grace;
        assembly.distance_share = options_.distance_share;
        assembly.advertised = [settings, peer = node_->port({0})](node::Ports ports) {
            ports.peer = peer;
            return node::advertised(settings, ports);
        };
        assembly.reserve_bytes = settings.reserve_bytes;
        if (options_.more_routes) {
            assembly.more_routes = options_.more_routes(its_world);
        }
        assembly.client_networks = settings.client_networks;
        assembly.client_limits = {settings.reply_bytes, settings.in_flight_bytes};
        assembly.own_hosts = node::own_hosts(settings);
        assembly.keeps_users = true;
        assembly.process = ask_process;
        return assembly;
    }

    Task<void> accompany(node::Running& running) {
        listening_.set_value();
        world::Scope people(running.world.scheduler());
        people.spawn("identity", keep_identity(running, identity_));
        if (options_.read_again) {
            people.spawn("hangups", reload_on_sighup(running));
        }
        if (options_.checks_for_other_clusters) {
            people.spawn("founder", call_removed_founder(running));
            if (co_await is_ever_claimed(running, foreign_call_)) {
                options_.start_again();
                running.world.ask_to_stop();
            }
        }
        co_await people.join();
    }

    // The signal is heard on the reactor that this runs on.
    Task<void> reload_on_sighup(node::Running& running) {
        world::Signal hung_up(running.world.scheduler());
        hung_up_ = &hung_up;
        for (;;) {
            co_await hung_up.wait();
            co_await reload_certificates(running.world);
            const auto next = co_await world::off_reactor(running.world, options_.read_again);
            if (!next) {
                running.world.log().error("settings_not_reloaded", {{"why", next.error().detail}});
                continue;
            }
            const node::Changes changes = node::changes(options_.settings, *next);
            options_.settings = changes.settings;
            options_.log_dial.set(changes.settings.log_level);
            running.room.set_reserve(changes.settings.reserve_bytes);
            running.set_connections_max(changes.settings.connections);
            running.service.users().limits = {changes.settings.reply_bytes,
                                              changes.settings.in_flight_bytes};
            running.served.set_networks(changes.settings.client_networks);
            tell(running.world, changes);
        }
    }

    Task<void> reload_certificates(World& world) {
        if (!options_.settings.peers_speak_tls()) {
            co_return;
        }
        const auto reloaded = co_await world::off_reactor(
            world, [node = node_.get()] { return node->reload_certificates(); });
        if (reloaded) {
            world.log().info("certificates_reloaded", {});
        } else {
            world.log().error("certificates_not_reloaded", {{"why", reloaded.error().detail}});
        }
    }

    static void tell(const World& world, const node::Changes& changes) {
        for (const std::string& name : changes.applied) {
            world.log().info("setting_changed", {{"name", name}});
        }
        for (const std::string& name : changes.need_restart) {
            world.log().warn("setting_needs_a_restart", {{"name", name}});
        }
        for (const std::string& name : changes.too_late) {
            world.log().warn("setting_cannot_change_any_more", {{"name", name}});
        }
    }

    ServerOptions options_;
    Identity identity_;
    std::string secret_;
    Result<void> outcome_;
    std::promise<void> listening_;
    std::future<void> listens_ = listening_.get_future();
    world::Signal* hung_up_ = nullptr;
    ForeignCall foreign_call_;
    std::unique_ptr<os::Node> node_;  // Declared last, so it ends before the members it uses.
};

ServerNode::ServerNode(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}

ServerNode::~ServerNode() {
    stop();
    static_cast<void>(join());
}

Result<std::unique_ptr<ServerNode>> ServerNode::start(ServerOptions options) {
    std::string secret = TRY(secret_of(options.settings));
    TRY(check_ports(options.settings));
    // Checked before joining: a node that cannot talk to the others must not become a member.
    std::unique_ptr<os::TlsContext> certificates;
    if (const auto tls = tls_of(options.settings)) {
        certificates = TRY(os::TlsContext::load(*tls));
    }
    auto identity = TRY(learn_identity(options, secret));
    if (!identity) {
        return std::unique_ptr<ServerNode>();
    }
    if (certificates) {
        TRY(certificates->check_speaks_for(identity->member->node));
    }
    auto parts =
        std::make_unique<Parts>(std::move(options), *std::move(identity), std::move(secret));
    TRY(parts->start());
    return std::unique_ptr<ServerNode>(new ServerNode(std::move(parts)));
}

void ServerNode::wait_until_listening(time::Duration timeout) {
    parts_->wait_until_listening(timeout);
}
void ServerNode::kill() {
    parts_->kill();
}
void ServerNode::stop() {
    parts_->stop();
}
Result<void> ServerNode::join() {
    return parts_->join();
}

}  // namespace distkv::cli
