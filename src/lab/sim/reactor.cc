#include "sim/reactor.h"

#include <cstdio>

#include "sim/node.h"

namespace distkv::sim {
namespace {

constexpr Duration kReactorHop = 2us;       // Between two reactors, at best.
constexpr Duration kReactorHopSlow = 50ms;  // With the fault.
constexpr Duration kBlockingTakes = 100us;
constexpr Duration kPassTakes = 1us;  // A timer that is due at once still lets time pass.
constexpr Duration kRoomCheckedEvery = 1ms;
constexpr std::uint64_t kStepsPerPassMax = 1'000'000;

// Logs into the diary of the run, if there is one. What matters to checkers is in the trace.
base::Log log_of(const Stage& stage, NodeId node) {
    if (!stage.diary) {
        return {base::LogLevel::kOff, {}};
    }
    return {base::LogLevel::kDebug, [&stage, node](std::string_view line) {
                char at[64];
                const int size = std::snprintf(at, sizeof at, "%14.6f node=%-3llu ",
                                               time::to_millis(stage.now().time_since_epoch()),
                                               static_cast<unsigned long long>(node.value));
                stage.diary(std::string(at, static_cast<std::size_t>(size)) + std::string(line));
            }};
}

World::Parts parts_of(const Stage& stage, NodeId node, std::size_t index, std::size_t count,
                      std::uint64_t seed) {
    return {.node = node,
            .seed = base::Rng(seed).fork("reactor" + std::to_string(index)).next(),
            .log = log_of(stage, node),
            .disorder = true,
            .reactor = {index},
            .reactor_count = count};
}

}  // namespace

// ---- network

SimNetwork::SimNetwork(Stage& stage, Fabric& fabric, World& world, world::Address self)
    : Network(world.scheduler()), stage_(stage), fabric_(fabric), world_(world), self_(self) {}

// Simulated nodes can reach each other without this, unless peers_are_strangers is set.
Result<void> SimNetwork::introduce(world::Address peer, std::string endpoint) {
    static_cast<void>(TRY(parse_port(endpoint)));
    introduced_.insert(peer.node);
    return {};
}

Result<void> SimNetwork::send(world::Address to, Bytes payload) {
    if (stage_.peers_are_strangers && to.node != self_.node && !introduced_.contains(to.node)) {
        return fail(Errc::kRetry, "the address of " + to_string(to) + " is not known yet");
    }
    if (to.node == self_.node && to != self_) {
        return send_within(world_, to.reactor, std::move(payload));
    }
    auto sent = fabric_.send(self_, to, std::move(payload));
    if (!sent && sent.error().code == Errc::kRetry) {
        world_.mark(world::Mark::kOutboxFull);
    }
    return sent;
}

Task<void> SimNetwork::room(world::Address to) {
    while (fabric_.backlog_bytes(self_.node, to.node) > stage_.weather.outbox_bytes_max / 2) {
        co_await world_.sleep_for(kRoomCheckedEvery);
    }
}

bool SimNetwork::deliver(const world::Frame& frame) {
    if (!inbox().has_room()) {
        return false;
    }
    // Real nodes say over HTTP where they are before they join; simulated ones join by frames.
    if (stage_.peers_are_strangers) {
        introduced_.insert(frame.from.node);
    }
    inbox().push(world::Frame(frame));
    return true;
}

// ---- reactor

Reactor::Reactor(Node& node, std::size_t index, std::uint64_t seed)
    : World(parts_of(node.stage_, node.id(), index, node.options_.reactors, seed)),
      node_(node),
      stage_(node.stage_),
      start_(node.starts_),
      index_(index),
      network_(node.stage_, node.fabric_, *this, {node.id(), {index}}),
      streams_(node.exchange_, *this, [this] { run(); }),
      disk_(node.disk_, *this),
      scope_(scheduler()),
      last_message_at_(node.options_.reactors) {
    node_.fabric_.attach({node_.id(), {index_}}, [this](const world::Frame& frame) {
        if (!network_.deliver(frame)) {
            return false;
        }
        run();
        return true;
    });
}

Reactor::~Reactor() {
    node_.fabric_.detach({node_.id(), {index_}});
    for (std::size_t i = 0; i < world::kMarkCount; ++i) {
        stage_.marks[i] += marks()[i];
    }
}

Reactor* Reactor::Ref::find() const {
    return node.starts_ == start && node.up() ? node.reactors_[index].get() : nullptr;
}

MonoTime Reactor::mono_now() {
    return node_.clock_.mono(stage_.now());
}

WallTime Reactor::wall_now() {
    return node_.clock_.wall(stage_.now());
}

void Reactor::spawn_program() {
    scope_.spawn("program", run_program());
    schedule_wake();
}

Task<void> Reactor::run_program() {
    co_await node_.program_(*this);
    program_ended_ = true;
}

void Reactor::run() {
    stage_.ran_last = address();
    if (node_.paused_) {
        return;
    }
    if (stage_.now() < busy_until_) {
        wake_at(busy_until_);
        return;
    }
    if (stage_.weather.pass_max > Duration::zero()) {
        busy_until_ = stage_.now() + stage_.up_to(stage_.weather.pass_max);
    }
    stage_.trace.add(stage_.now(), TraceKind::kWake, node_.id(), index_);
    std::uint64_t steps = 0;
    do {
        take_messages();
        scheduler().fire_timers(mono_now());
        while (scheduler().run_one()) {
            CHECK(++steps < kStepsPerPassMax, "a task loops without waiting");
        }
    } while (!messages_.empty());
    if (program_ended_) {
        // When the program of one reactor ends, the whole process ends. Do it in a later event,
        // since it deletes the reactor that is running.
        stage_.events.schedule_in({}, [ref = ref()] {
            if (ref.find() != nullptr) {
                ref.node.kill();
            }
        });
        program_ended_ = false;
    }
    schedule_wake();
}

void Reactor::schedule_wake() {
    if (scheduler().has_ready()) {
        wake_at(stage_.now());
    } else if (const auto due = scheduler().next_due()) {
        wake_at(std::max(node_.clock_.when_mono(*due), stage_.now() + kPassTakes));
    }
}

void Reactor::wake_at(TrueTime at) {
    at = std::max(at, busy_until_);
    if (wake_at_ && *wake_at_ <= at) {
        return;  // It is woken soon enough already.
    }
    wake_at_ = at;
    stage_.events.schedule(at, [at, ref = ref()] {
        Reactor* reactor = ref.find();
        if (reactor != nullptr && reactor->wake_at_ == at) {
            reactor->wake_at_.reset();
            reactor->run();
        }
    });
}

// ---- siblings

world::Tally Reactor::tally(const std::string& name) {
    return node_.tallies_.find_or_add(name);
}

bool Reactor::post(base::ReactorId to, Work work) {
    CHECK(to.value < node_.reactors_.size());
    const Reactor& target = *node_.reactors_[to.value];
    if (target.messages_.size() + target.messages_on_the_way_ >= base::limits::kReactorInboxMax) {
        return false;
    }
    send_to(to, std::move(work));
    return true;
}

void Reactor::answer(base::ReactorId to, Work work) {
    send_to(to, std::move(work));
}

void Reactor::send_to(base::ReactorId to, Work work) {
    if (!node_.up()) {
        return;  // The process is dying, and destructors speak.
    }
    TrueTime at = stage_.now() + kReactorHop + stage_.up_to(kReactorHop);
    if (stage_.strikes(Fault::kReactorDelay, stage_.weather.reactor_delay_ppm)) {
        at += stage_.up_to(kReactorHopSlow);
    }
    at = std::max(at, last_message_at_[to.value]);
    last_message_at_[to.value] = at;
    Reactor& target = *node_.reactors_[to.value];
    ++target.messages_on_the_way_;
    stage_.events.schedule(at, [ref = target.ref(), work = std::move(work)]() mutable {
        if (Reactor* there = ref.find()) {
            --there->messages_on_the_way_;
            there->stage_.trace.add(there->stage_.now(), TraceKind::kReactorMessage, there->node(),
                                    there->index_);
            there->messages_.push_back(std::move(work));
            there->run();
        }
    });
}

// The work runs at some time between now and its answer. It dies with the node.
void Reactor::start_blocking(BlockingWork work) {
    const TrueTime at = stage_.now() + kBlockingTakes + stage_.up_to(kBlockingTakes);
    ++messages_on_the_way_;
    stage_.events.schedule(at, [ref = ref(), work = std::move(work)]() mutable {
        if (Reactor* there = ref.find()) {
            --there->messages_on_the_way_;
            there->messages_.push_back(work());
            there->run();
        }
    });
}

void Reactor::take_messages() {
    while (!messages_.empty()) {
        Work work = std::move(messages_.front());
        messages_.pop_front();
        work(*this);
    }
}

}  // namespace distkv::sim
