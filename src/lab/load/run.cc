#include "load/run.h"

#include "load/client.h"
#include "load/cluster_watch.h"
#include "world/deadline.h"

namespace distkv::load {

namespace {

constexpr Duration kAllConnectTimeout = 10s;
constexpr Duration kAnswerTimeout = 10s;
constexpr Duration kStopTimeout = 1s;
constexpr Duration kWatchEvery = 1s;

class Run {
public:
    Run(World& world, RunOptions options)
        : world_(world),
          options_(std::move(options)),
          stage_{.world = world,
                 .scope = scope_,
                 .make_conversation = options_.make_conversation,
                 .routes = Routes(options_.endpoints),
                 .workload = Workload(options_.workload),
                 .values = Values(options_.workload.size.max, options_.workload.seed),
                 .changed = world::Signal(world.scheduler())},
          scope_(world.scheduler()) {}

    Task<Result<Outcome>> go();

private:
    Task<Result<void>> gather();
    void make_clients();
    void begin_all();
    Task<void> measure();
    void give_up();

    [[nodiscard]] bool must_end() const;
    bool all_have_finished();

    // Tests the condition after each change. Returns false if it is still false at `due`.
    Task<bool> wait_for(MonoTime due, std::function<bool()> condition);
    Task<Result<void>> change();
    Task<void> pass_on_stop();

    World& world_;
    RunOptions options_;
    Stage stage_;
    std::vector<std::unique_ptr<Client>> clients_;
    std::size_t finished_ = 0;  // The first so many clients have finished.
    MonoTime begun_;
    world::Scope scope_;  // Runs the connections. It is last, so that they end before the clients.
};

Task<Result<Outcome>> Run::go() {
    CO_TRY(co_await gather());
    const Duration processor_time = options_.processor_time();
    begun_ = world_.mono_now();
    begin_all();
    co_await measure();
    const MonoTime ended = world_.mono_now();
    Outcome outcome{.done = stage_.tally.done(),
                    .took = ended - begun_,
                    .processor_time = options_.processor_time() - processor_time};
    stage_.end = std::min(stage_.end, ended);
    co_await wait_for(ended + (world_.stopping() ? kStopTimeout : kAnswerTimeout),
                      [this] { return all_have_finished(); });
    give_up();
    outcome.tally = std::move(stage_.tally);
    outcome.trouble = std::move(stage_.trouble);
    co_return outcome;
}

Task<Result<void>> Run::gather() {
    if (options_.cluster) {
        CO_TRY(co_await learn_slots(world_, stage_.routes, options_.login));
        scope_.spawn("load_slots", keep_learning_slots(world_, stage_.routes, options_.login));
    }
    scope_.spawn("load_stop", pass_on_stop());
    make_clients();
    co_await wait_for(world_.mono_now() + kAllConnectTimeout,
                      [this] { return stage_.tried >= clients_.size() || world_.stopping(); });
    if (stage_.connected == 0) {
        co_return fail(Errc::kRetry, stage_.trouble);
    }
    co_return Result<void>();
}

// Clients that share a connection become one Client with more operations in flight.
void Run::make_clients() {
    const std::size_t each = options_.clients_a_connection;
    const std::size_t connections = (options_.clients + each - 1) / each;
    for (std::size_t i = 0; i < connections; ++i) {
        const std::size_t sharing =
            (options_.clients / connections) + (i < options_.clients % connections ? 1 : 0);
        clients_.push_back(std::make_unique<Client>(
            stage_, Client::Options{
                        .number = i, .depth = sharing * options_.depth, .in_batches = each == 1}));
        clients_.back()->connect();
    }
}

void Run::begin_all() {
    if (options_.length) {
        stage_.end = begun_ + *options_.length;
    }
    for (std::size_t i = 0; i < clients_.size(); ++i) {
        std::optional<Pace> pace;
        if (options_.rate > 0) {
            pace.emplace(
                begun_,
                PaceOptions{.per_second = options_.rate, .clients = clients_.size(), .client = i});
        }
        clients_[i]->begin(pace);
    }
}

Task<void> Run::measure() {
    for (MonoTime look = begun_ + kWatchEvery;; look += kWatchEvery) {
        const bool early = co_await wait_for(std::min(look, stage_.end), [this] {
            return must_end() || (stage_.exhausted && all_have_finished());
        });
        const MonoTime now = world_.mono_now();
        if (early || now >= stage_.end) {
            co_return;
        }
        options_.watch(stage_.tally, now - begun_);
    }
}

void Run::give_up() {
    for (const std::unique_ptr<Client>& client : clients_) {
        client->give_up(world_.mono_now());
    }
}

bool Run::must_end() const {
    const Tally& tally = stage_.tally;
    return world_.stopping() || (options_.strict && tally.errors() + tally.unknown() > 0);
}

// A client that has finished stays finished, so it is not asked again.
bool Run::all_have_finished() {
    while (finished_ < clients_.size() && clients_[finished_]->finished()) {
        ++finished_;
    }
    return finished_ == clients_.size();
}

Task<bool> Run::wait_for(MonoTime due, std::function<bool()> condition) {
    while (!condition()) {
        if (world_.mono_now() >= due) {
            co_return false;
        }
        static_cast<void>(co_await world::with_deadline(world_.scheduler(), due, change()));
    }
    co_return true;
}

Task<Result<void>> Run::change() {
    co_await stage_.changed.wait();
    co_return Result<void>();
}

Task<void> Run::pass_on_stop() {
    while (!world_.stopping()) {
        co_await world_.stop_signal().wait();
    }
    stage_.changed.wake_all();
}

}  // namespace

Task<Result<Outcome>> run(World& world, RunOptions options) {
    Run run(world, std::move(options));
    co_return co_await run.go();
}

}  // namespace distkv::load
