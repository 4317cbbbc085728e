// The hybrid logical clock of one reactor, with its ceiling kept durable and its wall clock
// watched.
//
// It goes by its own wall clock, until a caller that knows other clocks says otherwise:
//
//     ask_first() ──► stamps nothing ──► go_by_wall() ◄──► use_cluster_time()
//                           └──► go_on_alone() ──┘
#pragma once

#include "clock/ceiling_file.h"
#include "time/agreed_time.h"
#include "time/clock_sources.h"
#include "time/clock_watch.h"
#include "time/hlc_clock.h"
#include "time/offset.h"
#include "world/world.h"

namespace distkv::clock {

// Stamps are *ahead* if they pass the time by more than this. Restarts and changes of leaders
// explain less, so a clock must have been wrong.
inline constexpr Duration kAheadFrom = std::chrono::seconds(5);

// Begins the error of interval(). The codes of errors are frozen, so a coordinator knows this
// refusal of another node by its text, which release 1.0 sends too.
inline constexpr std::string_view kNoClockBound = "commit-wait needs a bound on the clock error";

class DurableClock {
public:
    // `floor` is the result of CeilingFile::load(). A forward jump of the wall of up to
    // `unquestioned` is used for stamps at once, a larger one only after it is confirmed.
    DurableClock(World& world, CeilingFile file, Hlc floor, Duration unquestioned);

    // Waits until the time has passed every stamp that an earlier run may have made, so that stamps
    // do not run ahead of the time. Waits at most as long as a healthy wall needs for that.
    Task<void> catch_up();

    // Holds back stamps until the time to go by is known, and has caught up with the last ceiling.
    void ask_first();
    // Goes by the wall, which is right as far as is known: only `ahead` off the agreed time.
    void go_by_wall(time::Standing standing, Duration ahead = {});
    // The wall is `ahead` of the agreed time (or behind, if negative). Goes on from the agreed time
    // by the monotonic clock, whatever the wall does.
    void use_cluster_time(time::Standing standing, Duration ahead);
    // Ends the asking although no other clock is heard. The node cannot tell its downtime from a
    // wall that is ahead, so it goes on from its last ceiling, and *lags* until it learns the time.
    void go_on_alone();

    [[nodiscard]] time::Standing standing() const { return standing_; }
    [[nodiscard]] bool asks() const { return standing_ == time::Standing::kAsks; }
    [[nodiscard]] bool lags() const { return lags_; }
    // While the clock lags, returns how much later the wall is. New lifetimes get that much more,
    // or they would end early when the time leaps to the wall.
    Duration lag() { return lags_ ? behind_wall() : Duration::zero(); }
    // Whether the stamps are ahead of the agreed time; until the time is known, of the wall.
    [[nodiscard]] bool is_ahead() const { return is_ahead_; }

    // Runs for the life of the clock: raises the ceiling before stamps run out.
    Task<void> keep();

    // Stops stamping, and saves the last stamp as the ceiling, so that the next start need not wait
    // for stamps that were never made. keep() must be running.
    Task<Result<void>> stop_stamping();

    // Returns a new stamp, or kRetry while the ceiling is in the way.
    Result<Hlc> stamp_now();
    // The same for a caller that has read the time already (time_at()).
    Result<Hlc> stamp_at(WallTime wall);
    // The same without a new reading of the wall clock, for the further stamps of one step.
    Result<Hlc> stamp_again() { return stamp_at(clock_.last().physical()); }

    // Waits until the ceiling has been raised, however long the disk takes. The wall may show
    // anything by then, so repeat any check that depended on it.
    [[nodiscard]] world::Signal::Wait ceiling_raised() { return raised_.wait(); }

    // Waits for a new stamp. Fails with kInvalid if there will never be one.
    Task<Result<Hlc>> stamp();

    // Reads our two clocks at one moment. The wall is not corrected.
    time::ClockReading read_clocks();

    // The time that we go by: what stamps are made from and judged by.
    WallTime stamping_wall() { return time_at(read_clocks()); }
    [[nodiscard]] WallTime time_at(const time::ClockReading& reading) const;

    // Runs `reading`, and takes its result as the bound on the error of the wall. Jumps of the wall
    // since the reading began widen it.
    Task<void> read_bound(Task<Result<time::Epsilon>> reading);
    // Whether a time service vouches for the wall. A declared bound does not.
    bool is_wall_measured();
    // Returns an interval that contains the true time. kRetry: there is none, and what would help.
    Result<time::Interval> interval();
    // Returns half the width of that interval, if there is one.
    std::optional<Duration> epsilon();
    // Returns a time that is certainly over: the `earliest` of the last interval that there was.
    WallTime earliest();

    [[nodiscard]] Hlc last() const { return clock_.last(); }
    // The ceiling that this start found on the disk. Earlier starts stamped below it.
    [[nodiscard]] Hlc floor() const { return floor_; }
    // Names this start of the node. It is random and has no order: a counter on the disk would
    // repeat when the node is started on an older copy of that disk. Never 0.
    [[nodiscard]] std::uint64_t incarnation() const { return incarnation_; }

    // How long the disk has been busy with the present write of the ceiling; 0 if there is none.
    [[nodiscard]] Duration writing_for() const;

private:
    void watch(const time::ClockReading& reading);
    [[nodiscard]] Result<Duration> epsilon_at(const time::ClockReading& reading) const;
    void settle(time::Standing standing, Duration ahead);
    Duration behind_wall();
    Task<void> begin();
    Task<bool> raise(Hlc ceiling);
    Task<Result<void>> wait_until_wanted();

    World& world_;
    CeilingFile file_;
    std::optional<MonoTime> writing_since_;
    Hlc floor_;
    std::uint64_t incarnation_;
    time::HlcClock clock_;
    time::ClockWatch watch_;
    time::WallDoubt doubt_;
    Duration unquestioned_;
    time::Standing standing_ = time::Standing::kAlone;
    std::optional<Duration> lead_;  // If set: the time we go by minus our monotonic clock.
    bool may_stamp_ = true;
    enum class Rest : std::uint8_t { kNotWanted, kWanted, kFound };
    Rest rest_ = Rest::kNotWanted;
    bool lags_ = false;
    bool is_ahead_ = false;
    Duration strayed_{};  // How far our wall is from the agreed time.
    Result<time::Epsilon> bound_ = fail(Errc::kRetry, "no clock source has been read yet");
    Duration jumped_{};         // All jumps of the wall, of either sign, added up.
    Duration jumped_before_{};  // Those that `bound_` has seen.
    WallTime earliest_{};
    world::Signal wanted_;
    world::Signal raised_;
};

}  // namespace distkv::clock
