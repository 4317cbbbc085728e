#include "os/node.h"

#include <sched.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/signalfd.h>

#include <cerrno>
#include <csignal>
#include <fstream>

#include "base/rng.h"
#include "time/hlc.h"

namespace distkv::os {

base::Log::Sink stamped_sink(const world::Address& who, base::Log::Sink lines) {
    if (!lines) {
        return {};
    }
    return [name = to_string(who), lines = std::move(lines)](std::string_view line) {
        const auto now = std::chrono::system_clock::now().time_since_epoch();
        std::string text = time::to_string(WallTime(std::chrono::nanoseconds(now)));
        text.append(" ").append(name).append(" ").append(line);
        lines(text);
    };
}

std::size_t cores_within_quota(std::size_t cores, const std::filesystem::path& root) {
    std::string line;
    // A line is "0::/path" in version 2 of control groups, and "4:cpu,cpuacct:/path" in version 1.
    for (std::ifstream groups(root / "proc/self/cgroup"); std::getline(groups, line);) {
        std::string names = line.substr(0, line.find('/'));
        std::ranges::replace(names, ':', ',');
        const bool is_old = names.contains(",cpu,");
        if (!is_old && !line.starts_with("0::/")) {
            continue;
        }
        // Each group above ours limits it too. A container may see its own group as the topmost.
        std::filesystem::path group = root / "sys/fs/cgroup" / (is_old ? "cpu" : "");
        for (const auto& name : "." / std::filesystem::path(line.substr(line.find('/') + 1))) {
            group /= name;
            std::int64_t quota = 0;  // Without a limit the file says "max" or -1.
            std::int64_t period = 0;
            if (is_old) {
                std::ifstream(group / "cpu.cfs_quota_us") >> quota;
                std::ifstream(group / "cpu.cfs_period_us") >> period;
            } else {
                std::ifstream(group / "cpu.max") >> quota >> period;
            }
            if (quota > 0 && period > 0) {
                cores = std::min(cores, static_cast<std::size_t>(quota / period));
            }
        }
    }
    return std::max<std::size_t>(cores, 1);
}

namespace {

sigset_t stop_signals() {
    sigset_t set;
    ::sigemptyset(&set);
    ::sigaddset(&set, SIGTERM);
    ::sigaddset(&set, SIGINT);
    ::sigaddset(&set, SIGHUP);
    return set;
}

}  // namespace

void block_stop_signals() {
    const sigset_t set = stop_signals();
    CHECK(::pthread_sigmask(SIG_BLOCK, &set, nullptr) == 0);
}

void ignore_broken_pipes() {
    CHECK(std::signal(SIGPIPE, SIG_IGN) != SIG_ERR);
}

Result<std::unique_ptr<StopSignals>> StopSignals::watch(Poller& poller,
                                                        std::function<void(int)> action) {
    const sigset_t set = stop_signals();
    Fd signals(::signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC));
    if (!signals) {
        return fail(Errc::kRetry, errno_text("signalfd", errno));
    }
    const int fd = signals.get();
    auto watching = std::make_unique<StopSignals>(poller, std::move(signals), std::move(action));
    if (auto added = poller.add(fd, *watching); !added) {
        CHECK(false, added.error().detail);
    }
    return watching;
}

StopSignals::~StopSignals() {
    poller_.remove(signals_.get(), *this);
}

void StopSignals::on_ready(Ready ready) {
    signalfd_siginfo about{};
    while (ready.readable && ::read(signals_.get(), &about, sizeof about) == sizeof about) {
        action_(static_cast<int>(about.ssi_signo));
    }
}

void StopGroup::stop() {
    const std::scoped_lock lock(mutex_);
    stopped_ = true;
    for (Node* node : nodes_) {
        node->stop();
    }
}

bool StopGroup::is_stopped() const {
    const std::scoped_lock lock(mutex_);
    return stopped_;
}

void StopGroup::enter(Node& node) {
    const std::scoped_lock lock(mutex_);
    nodes_.insert(&node);
    if (stopped_) {
        node.stop();
    }
}

void StopGroup::leave(Node& node) {
    const std::scoped_lock lock(mutex_);
    nodes_.erase(&node);
}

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
