#include "cli/server/node.h"

#include <filesystem>
#include <future>

#include "access/tokens.h"
#include "access/users.h"
#include "cli/server/clock_bound.h"
#include "cli/server/enter.h"
#include "cli/server/founder.h"
#include "cli/server/process_facts.h"
#include "cli/server/reset_password.h"
#include "cli/server/secrets.h"
#include "cli/server/self_report.h"
#include "node/assembly.h"
#include "node/joining/identity.h"
#include "node/settings/memory.h"
#include "os/endpoint.h"
#include "os/tls/certificates.h"
#include "rocks_engine/rocks_engine.h"
#include "world/deadline.h"
#include "world/off_reactor.h"
#include "world/stream.h"
#include "write_buffer/buffered_engine.h"

namespace distkv::cli {

using node::Identity;
using node::Settings;

namespace {

constexpr Duration kSeatsEvery = 2s;
constexpr Duration kSaveAgainAfter = 5s;
constexpr Duration kWarnAgainAfter = 1h;

Task<Result<std::unique_ptr<storage::Engine>>> open_store(rocks_engine::RocksOptions options,
                                                          write_buffer::BufferOptions buffer,
                                                          World& world) {
    // The log's folder is made before the store's. So a store without it has lost its log.
    const auto log =
        std::filesystem::path(options.directory).replace_filename(wal::LogOptions().directory);
    std::error_code left_to_open;
    if (std::filesystem::exists(options.directory, left_to_open) &&
        !std::filesystem::exists(log, left_to_open)) {
        co_return fail(Errc::kInvalid,
                       log.string() +
                           " is missing. It holds data, not messages: put it back, or empty "
                           "the data directory and join as a new node");
    }
    std::filesystem::create_directories(log, left_to_open);
    auto rocks = CO_TRY(co_await rocks_engine::open(world, std::move(options)));
    co_return write_buffer::add_write_buffer(world, std::move(rocks), buffer);
}

// Gives a reactor its part of each share. Of the share for writes, the memtables get four sixths,
// and the write buffer and the log's cache half a sixth and a sixth.
void share_memory(const ServerOptions& options, const node::MemoryShares& shares,
                  const World& world, node::AssemblyOptions& assembly) {
    using enum rocks_engine::Compaction;
    // With smaller ones, compactions fall so far behind that large writes time out.
    constexpr std::size_t kMemtableBytesMin = std::size_t{12} << 20;
    const Settings& settings = options.settings;
    const std::size_t reactors = world.reactor_count();
    const std::size_t parts = std::min(reactors, node::kPartsMax);
    const std::size_t sixth = shares.writes / 6 / reactors;
    const rocks_engine::RocksOptions rocks{
        .directory =
            std::filesystem::absolute(settings.data) / world::folder_of(world.reactor()) / "store",
        .cache_bytes = shares.cache / reactors,
        .memtable_bytes = std::min(std::max(sixth, kMemtableBytesMin), options.memtable_bytes),
        .stores = static_cast<int>(reactors),
        .compaction = settings.compaction == "tiered" ? kTiered : kLeveled};
    write_buffer::BufferOptions buffer{.bytes_max = sixth / 2};
    buffer.write_bytes = std::min(buffer.write_bytes / parts, buffer.bytes_max);
    assembly.open_engine = std::bind_front(open_store, rocks, buffer);
    assembly.pool_bytes =
        std::max(shares.keys / reactors, std::min<std::size_t>(shares.keys, 1 << 20));
    multiraft::HostOptions& host = assembly.host;
    host.log.cache_bytes = sixth;
    host.log.cache_bytes_at_start = 4 * sixth;  // The memtables are still empty then.
    for (std::size_t* const bytes : {&host.flush_bytes, &host.retained_bytes_max,
                                     &host.log.segment_bytes, &host.snapshot_bytes_per_second}) {
        *bytes /= parts;
    }
}

// A single reply is limited to the memory for all replies in flight, so that a read stops
// collecting one which could never be sent.
service::ClientLimits client_limits(const Settings& settings, const node::MemoryShares& shares) {
    return {std::min(settings.reply_bytes, shares.in_flight), shares.in_flight};
}

// Runs before joining: a node that cannot listen must not become a member. Names all taken ports.
Result<void> check_ports(const Settings& settings) {
    const std::pair<const char*, const std::string&> listeners[] = {
        {"listen.peer", settings.listen_peer},
        {"listen.resp", settings.listen_resp},
        {"listen.http", settings.listen_http},
        {"listen.cluster", settings.listen_cluster}};
    std::vector<std::string> wrong;
    for (const auto& [name, text] : listeners) {
        if (text.empty()) {
            continue;
        }
        const auto listener = os::listen_at(TRY(world::parse_endpoint(text)));
        if (!listener) {
            wrong.push_back(fmt::format("{}: {}", name, listener.error().detail));
        }
    }
    if (!wrong.empty()) {
        return fail(Errc::kInvalid,
                    "{}; is a node running there already? If not, use another port in [listen]",
                    joined(wrong, "; "));
    }
    return {};
}

// Keeps the identity file up to date. After a restart the node then finds a peer, wherever the
// others have moved; a program that is too old for the data does not start; and a cluster without
// a password is not opened to other machines.
Task<void> keep_identity(node::Running& running, Identity identity, bool is_exposed) {
    World& world = running.world;
    control::DirectoryCopy& copy = running.directory.copy();
    service::Users& users = running.service.users();
    const auto changed = [&copy]() -> Task<Result<void>> {
        co_await copy.changed();
        co_return Result<void>();
    };
    for (;;) {
        node::Membership next = *identity.member;
        next.feature_level = std::max(next.feature_level, copy.feature_level());
        if (!is_exposed && users.is_known()) {
            next.is_locked = !users.is_open();
        }
        std::vector<control::Seat> seats = running.directory.addresses().seats();
        seats.resize(std::min(seats.size(), directory::kNodesMax));
        for (control::Seat& seat : seats) {
            // The file does not store this, so it must not make the seats look changed.
            seat.said = {};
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

// Logs each hour that a certificate is about to expire, or that other machines can use the cluster
// without a password. An operator may have removed the password on purpose, so that is only a
// warning.
Task<void> keep_warning(node::Running& running, admin::TlsFacts tls, bool is_exposed) {
    World& world = running.world;
    while (!running.service.users().is_known()) {
        co_await world.sleep_for(100ms);
    }
    for (;; co_await world.sleep_for(kWarnAgainAfter)) {
        if (const std::string expiry = tls.warning(world.wall_now()); !expiry.empty()) {
            world.log().warn("certificate_expires", {{"why", "a " + expiry}});
        }
        if (is_exposed && running.service.users().is_open()) {
            world.log().warn("cluster_is_open", {{"why", "the user default needs no password"}});
        }
    }
}

// Connects a node's audit log to the journal of the system or to syslog, as its settings say.
node::AuditReceiver audit_receiver(const Settings& settings) {
    if (settings.audit_forward == "off") {
        return {};
    }
    const bool is_journal = settings.audit_forward == "journal";
    const std::string usual = is_journal ? "/run/systemd/journal/socket" : "/dev/log";
    const std::string path = settings.audit_socket.empty() ? usual : settings.audit_socket;
    return {is_journal, std::bind_front(os::send_datagram, path)};
}

// The users and secrets that a cluster begins with.
Result<std::vector<model::SettingChange>> first_settings(const Settings& settings) {
    std::vector<model::SettingChange> all{{std::string(access::kKeySetting), os::random_secret()}};
    if (const std::string file = first_password_file(settings); !file.empty()) {
        all.push_back(access::first_user(TRY(read_secret(file)), os::random_secret()));
    }
    return all;
}

}  // namespace

class ServerNode::Parts final : public ServerNode {
public:
    Parts(ServerOptions options, Identity identity, OpenSecrets secrets)
        : options_(std::move(options)),
          identity_(std::move(identity)),
          secrets_(std::move(secrets)) {}

    Result<void> start() {
        const Settings& settings = options_.settings;
        // A node with seats has been in a cluster, and must not found another under its name.
        if (identity_.member->seats.empty()) {
            first_settings_ = TRY(first_settings(settings));
        }
        os::NodeOptions large{.node = identity_.member->node, .cluster = identity_.member->cluster};
        reactors_ = TRY(count_reactors(options_, identity_));
        memory_ = TRY(node::divide_memory(settings, offered_bytes_, reactors_.running));
        if (memory_.limit < node::kReactorBytes) {
            prefer_small_footprint();
        }
        outcomes_.resize(reactors_.running);
        large.reactors = reactors_.running;
        large.streams.handshakes_max =
            std::max<std::size_t>(large.streams.handshakes_max / large.reactors, 16);
        large.data_directory = settings.data;
        large.listen = TRY(world::parse_endpoint(settings.listen_peer));
        large.tls = tls_with_peers(settings);
        large.client_tls = tls_with_clients(settings);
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
        large.log_lines = log_tail_.before(options_.log_lines);
        node_ = TRY(os::Node::make(std::move(large)));
        tls_ = {.with_peers = settings.peers_speak_tls(),
                .with_clients = settings.clients_speak_tls(),
                .is_insecure = settings.insecure};
        if (tls_.with_peers) {
            secrets_.keyring->serve(*node_);
            tls_.expires = [node = node_.get()] {
                return node->certificates_expire().value_or(WallTime::max());
            };
        }
        node_->start([this](World& world) -> Task<void> {
            node::Companion companion;
            if (world.is_first_reactor()) {
                companion = std::bind_front(&Parts::accompany, this);
            }
            Result<void>& outcome = outcomes_[world.reactor().value];
            outcome = co_await node::run(world, assembly(world), companion);
            if (!outcome) {
                world.log().error("node_ended", {{"why", outcome.error()}});
                if (options_.together != nullptr && !options_.together->is_stopped()) {
                    options_.together->stop();
                }
            }
        });
        return {};
    }

    ~Parts() override {
        if (node_ != nullptr) {
            node_->stop();
            node_->join();
        }
    }

    void wait_until_listening(Duration timeout) override { listens_.wait_for(timeout); }
    void kill() override { node_->kill(); }

    Result<void> join() override {
        node_->join();
        const auto failed = std::ranges::find_if_not(outcomes_, &Result<void>::has_value);
        return failed == outcomes_.end() ? Result<void>() : *failed;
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
        static_assert(directory::kAutoPartitions == 0, "as in the settings");
        if (first_settings_) {
            assembly.enrolment.founds =
                directory::Bootstrap{.cluster = member.cluster,
                                     .name = member.cluster_name,
                                     .feature_level = node::feature_level_known(settings),
                                     .partitions = settings.partitions,
                                     .replication_factor = settings.replication,
                                     .settings = *first_settings_};
        }
        assembly.start_again = options_.start_again;
        assembly.split_thresholds = {.large_bytes = settings.split_bytes,
                                     .busy_percent = settings.split_busy_percent};
        assembly.contacts = member.seats;
        assembly.tls = tls_;
        assembly.admission = secrets_.admission;
        assembly.meeting = {.cluster = member.cluster, .endpoints = join_endpoints(settings)};
        assembly.enrolment.info.reactors = reactors_.wanted;
        share_memory(options_, memory_, its_world, assembly);
        assembly.resp = {.endpoint = tls_.endpoint(settings.listen_resp),
                         .connections_max = settings.connections};
        assembly.http = {.endpoint = tls_.endpoint(settings.listen_http),
                         .connections_max = settings.connections};
        assembly.cluster = {.endpoint = tls_.endpoint(settings.listen_cluster),
                            .connections_max = settings.connections};
        assembly.resp.silence_max = assembly.cluster.silence_max =
            std::chrono::seconds(settings.idle_seconds);
        // HTTP clients expect idle connections to be closed.
        assembly.http.silence_max = 2min;
        assembly.resp.shutdown_grace = assembly.http.shutdown_grace =
            assembly.cluster.shutdown_grace = std::min<Duration>(2s, options_.shutdown_grace);
        assembly.shutdown_grace = options_.shutdown_grace;
        assembly.distance_share = options_.distance_share;
        assembly.advertised = [settings, peer = node_->port()](node::Ports ports) {
            ports.peer = peer;
            return node::advertised(settings, ports);
        };
        assembly.reserve_bytes = settings.reserve_bytes;
        if (options_.more_routes && its_world.is_first_reactor()) {
            assembly.more_routes = options_.more_routes(its_world);
        }
        assembly.more_routes.push_back(self_report_route(options_.settings, log_tail_, running_));
        assembly.refuses_faster_than_light = settings.refuse_faster_than_light;
        assembly.client_networks = settings.client_networks;
        assembly.trace = node::trace_options(settings);
        assembly.client_limits = client_limits(settings, memory_);
        assembly.own_hosts = node::own_hosts(settings);
        assembly.read_clock_bound = options_.shares_its_clock
                                        ? bound_of_shared_clock(options_.wall_ahead)
                                        : bound_of_machine(settings);
        assembly.keeps_users = true;
        assembly.audit_receiver = audit_receiver(settings);
        assembly.process = std::bind_front(ask_process, memory_.limit);
        return assembly;
    }

    Task<void> accompany(node::Running& running) {
        running_ = &running;
        listening_.set_value();
        world::Scope people(running.world.scheduler());
        tell_of_secrets(running.world);
        running.world.log().info("memory_divided", {{"limit", memory_.limit},
                                                    {"cache", memory_.cache},
                                                    {"keys", memory_.keys},
                                                    {"writes", memory_.writes},
                                                    {"in_flight", memory_.in_flight}});
        const bool is_exposed = options_.settings.is_exposed();
        people.spawn("identity", keep_identity(running, identity_, is_exposed));
        people.spawn("warnings", keep_warning(running, tls_, is_exposed));
        people.spawn("resets", serve_password_resets(running, identity_.incarnation));
        if (options_.companion) {
            people.spawn("companion", options_.companion(running));
        }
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

    void tell_of_secrets(const World& world) const {
        const Settings& settings = options_.settings;
        if (const std::string file = first_password_file(settings);
            first_settings_ && !file.empty()) {
            world.log().info("first_password", {{"user", access::kDefaultUser}, {"file", file}});
        }
        if (const auto tls = tls_with_peers(settings); tls && tls_.with_clients) {
            world.log().info("clients_need_tls", {{"cluster_authority", tls->ca_file}});
        }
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
            const auto limits = limits_beside_caches(changes.settings);
            if (!limits) {
                running.world.log().error("settings_not_reloaded",
                                          {{"why", limits.error().detail}});
                continue;
            }
            options_.settings = changes.settings;
            options_.log_dial.set(changes.settings.log_level);
            running.reactors.tell_all(
                [now = changes.settings, limits = *limits](node::Running& there) {
                    there.room.set_reserve(now.reserve_bytes);
                    there.set_connections_max(now.connections);
                    there.service.users().limits = limits;
                    there.served.topology().set_networks(now.client_networks);
                    there.served.recorder().set_options(node::trace_options(now));
                    there.probes.light().set_refuses(now.refuse_faster_than_light);
                });
            tell(running.world, changes);
        }
    }

    // The caches keep their sizes until a restart, so limits.in_flight must fit beside them.
    [[nodiscard]] Result<service::ClientLimits> limits_beside_caches(Settings next) const {
        next.cache_bytes = memory_.cache;
        next.keys_bytes = memory_.keys;
        return client_limits(next,
                             TRY(node::divide_memory(next, offered_bytes_, reactors_.running)));
    }

    Task<void> reload_certificates(World& world) {
        if (!options_.settings.peers_speak_tls()) {
            co_return;
        }
        co_await reload_and_log(world,
                                [keyring = secrets_.keyring.get()] { return keyring->reload(); });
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
    OpenSecrets secrets_;
    admin::TlsFacts tls_;
    std::optional<std::vector<model::SettingChange>> first_settings_;  // Only if it founds.
    ReactorCounts reactors_;
    std::uint64_t offered_bytes_ = memory_offered();
    node::MemoryShares memory_;
    std::vector<Result<void>> outcomes_;  // By reactor.
    std::promise<void> listening_;
    std::future<void> listens_ = listening_.get_future();
    world::Signal* hung_up_ = nullptr;
    ForeignCall foreign_call_;
    LogTail log_tail_;
    node::Running* running_ = nullptr;  // It outlives the server for HTTP.
    std::unique_ptr<os::Node> node_;    // Declared last, so it ends before the members it uses.
};

Result<std::unique_ptr<ServerNode>> ServerNode::start(ServerOptions options) {
    TRY(check_ports(options.settings));
    TRY(check_tls_settings(options.settings));
    // A node whose limit is too small must not become a member either.
    TRY(node::divide_memory(options.settings, 0, info_of(options.settings).reactors));
    auto identity = TRY(learn_identity(options));
    if (!identity) {
        return std::unique_ptr<ServerNode>();
    }
    OpenSecrets secrets = TRY(open_secrets(options.settings, *identity->member));
    auto parts =
        std::make_unique<Parts>(std::move(options), *std::move(identity), std::move(secrets));
    TRY(parts->start());
    return parts;
}

}  // namespace distkv::cli
