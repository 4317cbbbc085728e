#include "os/node.h"

#include <sched.h>
#include <sys/random.h>
#include <sys/resource.h>

#include <csignal>

#include "base/rng.h"
#include "os/cpu_quota.h"
#include "os/log_sink.h"

namespace distkv::os {
namespace {

// The usual soft limit of 1,024 is too low for the stores and connections of many reactors.
void allow_all_descriptors() {
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        limit.rlim_cur = limit.rlim_max;
        static_cast<void>(::setrlimit(RLIMIT_NOFILE, &limit));
    }
}

std::uint64_t system_random() {
    std::uint64_t word = 0;
    CHECK(::getrandom(&word, sizeof word, 0) == sizeof word);
    return word;
}

}  // namespace

std::size_t usable_cores() {
    cpu_set_t allowed{};
    return cores_within_quota(::sched_getaffinity(0, sizeof allowed, &allowed) == 0
                                  ? static_cast<std::size_t>(CPU_COUNT(&allowed))
                                  : std::thread::hardware_concurrency());
}

Result<std::unique_ptr<Node>> Node::make(NodeOptions options) {
    if (options.reactors == 0 || options.reactors > base::limits::kReactorsMax) {
        return fail(Errc::kInvalid, "{} reactors: expected 1 to {}", options.reactors,
                    base::limits::kReactorsMax);
    }
    std::unique_ptr<Node> node(new Node(std::move(options)));
    TRY(node->prepare());
    return node;
}

Result<void> Node::prepare() {
    ignore_broken_pipes();
    allow_all_descriptors();
    if (options_.stop_on_signals) {
        block_stop_signals();
    }
    if (options_.tls) {
        tls_ = TRY(TlsContext::load(*options_.tls));
    }
    if (options_.client_tls) {
        client_tls_ = TRY(TlsContext::load(*options_.client_tls, TlsContext::With::kClients));
    }
    if (!options_.data_directory.empty()) {
        directory_ = TRY(DataDirectory::open(options_.data_directory));
    }

    resolver_ = std::make_unique<Worker>();
    const base::Rng rng(options_.seed ? *options_.seed : system_random());
    const std::uint64_t incarnation = system_random();
    for (std::size_t i = 0; i < options_.reactors; ++i) {
        siblings_.mailboxes.push_back(TRY(Mailbox::make()));
    }
    for (std::size_t i = 0; i < options_.reactors; ++i) {
        const std::uint64_t seed = rng.fork("reactor " + std::to_string(i)).next();
        TRY(add_reactor({i}, seed, incarnation));
    }
    for (const auto& [address, endpoint] : options_.peers) {
        set_peer(address, endpoint);
    }
    if (options_.stop_on_signals) {
        Reactor& first = *reactors_.front();
        signals_ = TRY(StopSignals::watch(first.poller(), [this, &first](int signal) {
            if (signal == SIGHUP && options_.on_hangup) {
                options_.on_hangup();
                return;
            }
            first.log().info("stop_asked", {{"signal", signal}});
            if (options_.together != nullptr) {
                options_.together->stop();
            } else {
                stop();
            }
        }));
    }
    return {};
}

Result<void> Node::add_reactor(base::ReactorId id, std::uint64_t seed, std::uint64_t incarnation) {
    const world::Address me{.node = options_.node, .reactor = id};
    Fd listener = TRY(listener_for(id));
    auto reactor = std::make_unique<Reactor>(
        World::Parts{
            .node = options_.node,
            .seed = seed,
            .log = options_.log_dial != nullptr
                       ? base::Log(*options_.log_dial, stamped_sink(me, options_.log_lines))
                       : base::Log(options_.log_level, stamped_sink(me, options_.log_lines)),
            .reactor = id,
            .reactor_count = options_.reactors},
        Reactor::Identity{.grace = options_.grace, .wall_ahead = options_.wall_ahead}, siblings_,
        TRY(Poller::make()));
    auto network = network_for(*reactor, id, incarnation, std::move(listener));
    auto disk = std::make_unique<Disk>(*reactor, reactor->mailbox(),
                                       *files_.emplace_back(std::make_unique<FileThreads>()),
                                       directory_ ? &*directory_ : nullptr);
    auto streams = std::make_unique<Streams>(*reactor, reactor->poller(), reactor->alarms(),
                                             Streams::Resolving{reactor->mailbox(), *resolver_},
                                             options_.streams,
                                             Streams::Contexts{tls_.get(), client_tls_.get()});
    reactor->attach(std::move(network), std::move(streams), std::move(disk));
    reactors_.push_back(std::move(reactor));
    return {};
}

Result<Fd> Node::listener_for(base::ReactorId id) {
    if (!options_.listen || id != world::kFirstReactor) {
        return Fd();
    }
    Fd listener = TRY(listen_at(*options_.listen));
    port_ = TRY(port_of(listener));
    return listener;
}

std::unique_ptr<Network> Node::network_for(Reactor& reactor, base::ReactorId id,
                                           std::uint64_t incarnation, Fd listener) {
    auto resolve_off_reactor = [this, &reactor](Endpoint endpoint, auto answer) {
        resolver_->push([&reactor, endpoint = std::move(endpoint), answer = std::move(answer)] {
            reactor.mailbox().post([found = resolve(endpoint), answer](World&) { answer(found); });
        });
    };
    return std::make_unique<Network>(Peering{.world = reactor,
                                             .poller = reactor.poller(),
                                             .alarms = reactor.alarms(),
                                             .options = options_.network,
                                             .tls = tls_.get(),
                                             .cluster = options_.cluster,
                                             .me = {.node = options_.node, .reactor = id},
                                             .incarnation = incarnation,
                                             .rng = reactor.rng().fork("network"),
                                             .counters = {},
                                             .resolve_off_reactor = std::move(resolve_off_reactor)},
                                     std::move(listener));
}

Node::~Node() {
    if (options_.together != nullptr) {
        options_.together->leave(*this);
    }
    stop();
    join();
}

void Node::set_peer(const world::Address& peer, const Endpoint& endpoint) {
    CHECK(threads_.empty(), "peers are set before the node starts");
    for (const auto& reactor : reactors_) {
        reactor->os_network().set_peer(peer, endpoint);
    }
}

Result<void> Node::reload_certificates() {
    const Result<void> peers = tls_ ? tls_->reload(options_.node) : Result<void>();
    const Result<void> clients = client_tls_ ? client_tls_->reload(options_.node) : Result<void>();
    return peers ? clients : peers;
}

void Node::set_tls_exceptions(const TlsExceptions& exceptions) {
    if (tls_) {
        tls_->set_exceptions(exceptions);
    }
    if (client_tls_) {
        client_tls_->set_exceptions({.revoked = exceptions.revoked});
    }
}

std::optional<WallTime> Node::certificates_expire() const {
    constexpr WallTime kNever = WallTime::max();
    const WallTime first =
        std::min(tls_ ? tls_->expires() : kNever, client_tls_ ? client_tls_->expires() : kNever);
    return first == kNever ? std::nullopt : std::optional(first);
}

void Node::start(Main main) {
    CHECK(threads_.empty(), "a node starts once");
    main_ = std::move(main);
    siblings_.mains_running = reactors_.size();
    for (const auto& reactor : reactors_) {
        threads_.emplace_back([this, &reactor = *reactor] { reactor.run(main_); });
    }
    if (options_.together != nullptr) {
        options_.together->enter(*this);
    }
}

void Node::stop() {
    for (const auto& mailbox : siblings_.mailboxes) {
        mailbox->post([](World& there) { static_cast<Reactor&>(there).begin_stop(); });
    }
}

void Node::kill() {
    for (const auto& mailbox : siblings_.mailboxes) {
        mailbox->post([](World& there) {
            // The second request cancels, and no task runs between the two.
            static_cast<Reactor&>(there).begin_stop();
            static_cast<Reactor&>(there).begin_stop();
        });
    }
}

void Node::join() {
    for (std::thread& thread : threads_) {
        if (thread.joinable()) {
            thread.join();
        }
    }
}

}  // namespace distkv::os
