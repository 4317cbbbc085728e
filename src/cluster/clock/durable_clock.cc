#include "clock/durable_clock.h"

#include "time/text.h"
#include "world/deadline.h"

namespace distkv::clock {

using world::Mark;

namespace {

constexpr Duration kLookEvery = 300ms;  // Well below half of the ceiling's window.
constexpr Duration kDiskRetryAfter = 50ms;
constexpr std::uint64_t kIncarnations = (std::uint64_t{1} << 56) - 1;  // Eight bytes as a varint.
constexpr int kReadAttempts = 4;
constexpr Duration kReadApartMax = time::ClockWatchOptions{}.tolerance;

}  // namespace

DurableClock::DurableClock(World& world, CeilingFile file, Hlc floor, Duration unquestioned)
    : world_(world),
      file_(std::move(file)),
      floor_(floor),
      incarnation_(1 + world.rng().below(kIncarnations)),
      clock_(floor),
      doubt_(unquestioned),
      unquestioned_(unquestioned),
      wanted_(world.scheduler()),
      raised_(world.scheduler()) {
    if (floor > Hlc::at(world.wall_now())) {
        world.mark(Mark::kHlcRestartAboveWall);
    }
}

Task<void> DurableClock::catch_up() {
    const Duration ahead = clock_.last().physical() - stamping_wall();
    const Duration window = time::HlcClockOptions{}.ceiling_window;
    co_await world_.sleep_for(std::clamp(ahead, Duration::zero(), window));
}

// Meanwhile, the time runs on from where an earlier run may have been.
void DurableClock::ask_first() {
    if (MUTANT(clock_start_is_believed)) {
        return;
    }
    standing_ = time::Standing::kAsks;
    may_stamp_ = false;
    lead_ = clock_.last().physical().time_since_epoch() - read_clocks().mono.time_since_epoch();
    is_ahead_ = clock_.last().physical() > world_.wall_now() + kAheadFrom;
}

void DurableClock::go_on_alone() {
    if (asks()) {
        *lead_ -= time::HlcClockOptions{}.ceiling_window;  // The ceiling was up to that far ahead.
        standing_ = time::Standing::kAlone;
        lags_ = true;
        wanted_.wake_all();
    }
}

Duration DurableClock::behind_wall() {
    const time::ClockReading now = read_clocks();
    return std::max(now.wall - time_at(now), Duration::zero());
}

void DurableClock::go_by_wall(time::Standing standing, Duration ahead) {
    lead_.reset();
    doubt_.confirmed();
    settle(standing, ahead);
}

void DurableClock::use_cluster_time(time::Standing standing, Duration ahead) {
    const time::ClockReading now = read_clocks();
    lead_ = now.wall.time_since_epoch() - ahead - now.mono.time_since_epoch();
    settle(standing, ahead);
}

void DurableClock::settle(time::Standing standing, Duration ahead) {
    standing_ = standing;
    strayed_ = ahead;
    lags_ = false;
    is_ahead_ = standing == time::Standing::kAgreed &&
                clock_.last().physical() > stamping_wall() + kAheadFrom;
    if (!may_stamp_) {
        wanted_.wake_all();
    }
}

Task<void> DurableClock::keep() {
    if (!may_stamp_) {
        co_await begin();
    }
    while (rest_ == Rest::kNotWanted) {
        const WallTime wall = stamping_wall();
        if (clock_.needs_ceiling(wall)) {
            static_cast<void>(co_await raise(clock_.wanted_ceiling(wall)));
            continue;
        }
        // Woken or timed out, check again. This loop is not aligned with the others: their stamps
        // would fall just below each ceiling, and leave no room there for a time without a disk.
        static_cast<void>(co_await world::with_deadline(
            world_.scheduler(), world_.mono_now() + kLookEvery, wait_until_wanted()));
    }
    static_cast<void>(co_await raise({clock_.last().word + 1}));
    rest_ = Rest::kFound;
    raised_.wake_all();
}

Task<Result<void>> DurableClock::stop_stamping() {
    if (asks()) {
        co_return Result<void>();  // It has stamped nothing.
    }
    may_stamp_ = false;
    rest_ = Rest::kWanted;
    wanted_.wake_all();
    while (rest_ != Rest::kFound) {
        co_await raised_.wait();
    }
    co_return Result<void>();
}

// Before the time is known, a new ceiling could only build on the last one, and each start would
// push stamps further ahead. So raise it only enough to give the next start a higher floor.
Task<void> DurableClock::begin() {
    while (!co_await raise(clock_.ceiling().ahead_by(1us))) {
    }
    while (asks()) {
        co_await wanted_.wait();
    }
    co_await catch_up();
    may_stamp_ = rest_ == Rest::kNotWanted;  // It may have been stopped meanwhile.
}

// Returns false if the write failed, after a pause that lets the disk recover.
Task<bool> DurableClock::raise(Hlc ceiling) {
    writing_since_ = world_.mono_now();
    const Result<void> saved = co_await file_.save(ceiling);
    writing_since_.reset();
    if (!saved) {
        world_.mark(Mark::kHlcCeilingWriteFailed);
        world_.log().warn("clock_ceiling_not_saved", {{"error", saved.error()}});
        co_await world_.sleep_for(kDiskRetryAfter);
        co_return false;
    }
    clock_.raise_ceiling(ceiling);
    raised_.wake_all();
    co_return true;
}

Duration DurableClock::writing_for() const {
    return writing_since_ ? world_.mono_now() - *writing_since_ : Duration::zero();
}

Task<Result<void>> DurableClock::wait_until_wanted() {
    co_await wanted_.wait();
    co_return Result<void>();
}

Result<Hlc> DurableClock::stamp_now() {
    return stamp_at(stamping_wall());
}

Result<Hlc> DurableClock::stamp_at(WallTime wall) {
    if (!may_stamp_) {
        return fail(Errc::kRetry, "the clock has not been compared with those of other nodes");
    }
    Result<Hlc> stamp = clock_.now(wall);
    if (!stamp && stamp.error().code == Errc::kRetry) {
        world_.mark(Mark::kHlcWaitedForCeiling);
        wanted_.wake_all();
    }
    return stamp;
}

Task<Result<Hlc>> DurableClock::stamp() {
    for (;;) {
        Result<Hlc> stamp = stamp_now();
        if (stamp || stamp.error().code != Errc::kRetry) {
            co_return stamp;
        }
        co_await raised_.wait();
    }
}

// Two clocks cannot be read at once, and a thread may lose its processor in between. So the wall is
// read between two readings of the monotonic clock, again if those are apart, and the best is kept.
time::ClockReading DurableClock::read_clocks() {
    time::ClockReading best{.apart = Duration::max()};
    for (int attempt = 0; attempt < kReadAttempts && best.apart > kReadApartMax; ++attempt) {
        const MonoTime before = world_.mono_now();
        const WallTime wall = world_.wall_now();
        const Duration apart = world_.mono_now() - before;
        if (apart < best.apart) {
            best = {.mono = before, .wall = wall, .apart = apart};
        }
    }
#if DISTKV_MUTANTS
    if (MUTANT(wall_clock_leak)) {
        best.wall += std::chrono::steady_clock::now().time_since_epoch() / 256 % 2;
    }
#endif
    watch(best);
    return best;
}

void DurableClock::watch(const time::ClockReading& reading) {
    const std::optional<Duration> jump = watch_.feed(reading.mono, reading.wall);
    if (!jump) {
        return;
    }
    world_.mark(Mark::kWallJumpSeen);
    jumped_ = time::saturating_add(jumped_, std::chrono::abs(*jump));
    doubt_.jumped(*jump);
    if (doubt_.doubted()) {
        world_.mark(Mark::kWallDoubted);
    }
    strayed_ = time::saturating_add(strayed_, *jump);
    if (!lead_ && std::chrono::abs(strayed_) > unquestioned_) {
        standing_ = std::min(standing_, time::Standing::kAlone);  // The new time is unconfirmed.
    }
    world_.log().warn("wall_clock_jumped", {{"by_us", time::to_micros(*jump)}});
}

WallTime DurableClock::time_at(const time::ClockReading& reading) const {
    return lead_ ? WallTime(reading.mono.time_since_epoch() + *lead_)
                 : doubt_.stamping(reading.wall);
}

// ---- True time

Task<void> DurableClock::read_bound(Task<Result<time::Epsilon>> reading) {
    static_cast<void>(read_clocks());  // Notices the jumps so far.
    const Duration jumped = jumped_;
    bound_ = co_await std::move(reading);
    jumped_before_ = jumped;
    if (bound_) {
        bound_->why.clear();  // Each use copies the bound.
    }
}

bool DurableClock::is_wall_measured() {
    const MonoTime now = read_clocks().mono;
    return bound_ && bound_->source != time::ClockSource::kDeclared && jumped_ == jumped_before_ &&
           bound_->at(now);
}

Result<Duration> DurableClock::epsilon_at(const time::ClockReading& reading) const {
    time::Epsilon bound = TRY(bound_);
    bound.bound = time::saturating_add(bound.bound, jumped_ - jumped_before_);
    const Duration epsilon = TRY(bound.at(reading.mono));
    // A declared bound knows nothing of the wall. The other nodes may have proved it wrong.
    const Duration off = std::chrono::abs(time::distance(time_at(reading), reading.wall));
    if (!asks() && off > epsilon) {
        return fail(Errc::kRetry, "it is off the cluster's time by " + time::to_text(off));
    }
    return epsilon;
}

Result<time::Interval> DurableClock::interval() {
    const time::ClockReading reading = read_clocks();
    const Result<Duration> epsilon = epsilon_at(reading);
    if (!epsilon) {
        return fail(Errc::kRetry,
                    "{} of node {}: run chrony or "
                    "ClockBound there, set its clock.error_ms, or set commit_wait=false ({})",
                    kNoClockBound, world_.node(), epsilon.error().detail);
    }
    const time::Interval now = time::Interval::around(reading.wall, *epsilon);
    earliest_ = now.earliest;
    return now;
}

std::optional<Duration> DurableClock::epsilon() {
    if (!bound_) {
        return std::nullopt;
    }
    const Result<time::Interval> now = interval();
    return now ? std::optional(now->width() / 2) : std::nullopt;
}

WallTime DurableClock::earliest() {
    static_cast<void>(interval());
    return earliest_;
}

}  // namespace distkv::clock
