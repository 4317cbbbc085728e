#include "time/agreed_time.h"

#include "time/hlc_clock.h"

namespace distkv::time {
namespace {

struct Overlap {
    std::size_t clocks = 0;
    OffsetInterval where;
};

// Returns the range where most intervals overlap; in a tie, the earliest. Such a range begins where
// one of the intervals does.
Overlap most_agree(const std::vector<OffsetInterval>& all) {
    Overlap best;
    for (const OffsetInterval& first : all) {
        Overlap here{.clocks = 0, .where = {first.low, Duration::max()}};
        for (const OffsetInterval& other : all) {
            if (other.contains(first.low)) {
                ++here.clocks;
                here.where.high = std::min(here.where.high, other.high);
            }
        }
        const bool is_earlier = here.where.low < best.where.low;
        if (here.clocks > best.clocks || (here.clocks == best.clocks && is_earlier)) {
            best = here;
        }
    }
    return best;
}

// Returns the time that most nodes with this standing go by.
Overlap most_go_by(const std::vector<ToldClock>& told, Standing standing, Duration good) {
    std::vector<OffsetInterval> times;
    for (const ToldClock& clock : told) {
        if (clock.standing == standing) {
            times.push_back(OffsetInterval{saturating_add(clock.wall.low, clock.goes_by),
                                           saturating_add(clock.wall.high, clock.goes_by)}
                                .widened(good));
        }
    }
    return most_agree(times);
}

// Returns the walls that go on from the time that most of these starting nodes had reached. One
// that is far beyond it proves nothing: it may be right after a long pause, or wrong.
std::vector<OffsetInterval> continuing_walls(const std::vector<ToldClock>& told, Duration good) {
    std::vector<Duration> ceilings;
    for (const ToldClock& clock : told) {
        ceilings.push_back(saturating_add(clock.wall.low, clock.goes_by));
    }
    std::ranges::sort(ceilings);
    const Duration reached =
        saturating_add(ceilings[(told.size() - 1) / 2], -HlcClockOptions{}.ceiling_window - good);
    std::vector<OffsetInterval> walls;
    for (const ToldClock& clock : told) {
        if (clock.wall.widened(good).high >= reached &&
            clock.wall.low <= saturating_add(reached, SkewLimits{}.refusal)) {
            walls.push_back(clock.wall.widened(good));
        }
    }
    return walls;
}

}  // namespace

std::optional<AgreedTime> agree_on_time(const std::vector<ToldClock>& told,
                                        const Hearing& hearing) {
    CHECK(!told.empty() && told.size() <= hearing.clocks);
    const Standing if_majority = hearing.clocks > 1 ? Standing::kAgreed : Standing::kAlone;
    std::vector<OffsetInterval> shown;
    for (const ToldClock& clock : told) {
        shown.push_back(clock.wall.widened(hearing.good));
    }
    const Overlap walls = most_agree(shown);
    if (walls.clocks >= hearing.clocks - (hearing.clocks - 1) / 3 || MUTANT(judge_minority_rules)) {
        return AgreedTime{walls.where, if_majority};
    }
    const Overlap agreed = most_go_by(told, Standing::kAgreed, hearing.good);
    if (agreed.clocks > 0) {
        return AgreedTime{agreed.where, Standing::kAgreed};
    }
    if (!hearing.all_heard) {
        return std::nullopt;
    }
    if (walls.clocks > hearing.clocks / 2) {
        return AgreedTime{walls.where, Standing::kAgreed};
    }
    const Overlap served = most_go_by(told, Standing::kAlone, hearing.good);
    if (served.clocks > 0) {
        return AgreedTime{served.where, Standing::kAlone};
    }
    if (!hearing.decides) {
        return std::nullopt;
    }
    const Overlap continued = most_agree(continuing_walls(told, hearing.good));
    if (told.size() == 1 && continued.clocks == 0) {
        return std::nullopt;  // Neither another clock nor its own ceiling speaks for this wall.
    }
    return AgreedTime{continued.clocks > 0 ? continued.where : walls.where, Standing::kAlone};
}

}  // namespace distkv::time
