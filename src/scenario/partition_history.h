// What clients of partitions did and saw, and what must hold of it:
//
//   registers    linearizable: set, compare-and-set, read
//   counters     an increment counts once: what was answered is different each time, grows as time
//                goes, and comes to what was asked
//   pairs        two keys set in one request are never seen apart
//   glances      what a replica shows, whoever leads, is what was there at the time that it names;
//                so is what is read of the past, and that never changes
//   looks        whatever any replica shows, anywhere, somebody had set that register to
//   lifetimes    a key does not go before its time, nor stay much longer; and what was seen gone
//                does not come back
//
// An operation whose outcome is unknown may have happened.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "history/linearizability.h"
#include "time/hlc.h"

namespace distkv::scenario {

class PartitionHistory {
public:
    // Moments are nanoseconds of true time.
    struct Increment {
        std::int64_t called = 0;
        std::optional<std::int64_t> returned;
        std::int64_t sum = 0;
    };
    struct Lifetime {
        std::int64_t called = 0;
        std::optional<std::int64_t> returned;
        std::int64_t ms = 0;
    };
    struct Sight {  // Of a key with a lifetime.
        std::int64_t called = 0;
        std::int64_t returned = 0;
        bool there = false;
    };

    struct Glance {
        std::uint64_t key = 0;
        std::optional<std::uint64_t> read;
        time::Hlc at;
    };

    struct Look {
        std::uint64_t key = 0;
        std::uint64_t read = 0;
        std::int64_t returned = 0;
    };

    std::size_t begin(const history::Op& op);
    void finish(std::size_t place, const history::Op& op) { ops_[place].op = op; }
    void never_happened(std::size_t place) { ops_[place].counts = false; }
    // A former home may have applied it unacknowledged, so eventual reads may show it.
    void may_have_shown(std::size_t place) { ops_[place].may_have_shown = true; }

    std::map<std::uint64_t, std::vector<Increment>> increments;
    // Each such key is set once.
    std::map<std::uint64_t, Lifetime> lifetimes;
    std::map<std::uint64_t, std::vector<Sight>> sights;
    std::vector<Glance> glances;
    std::vector<Look> looks;
    // Of the values that a register was set to, as far as it was answered.
    std::map<std::uint64_t, std::map<std::uint64_t, time::Hlc>> stamps;
    // What a register was at a moment that had passed.
    std::map<std::pair<std::uint64_t, time::Hlc>, std::optional<std::uint64_t>> pasts;
    std::uint64_t pasts_changed = 0;  // When they were looked at again.
    std::uint64_t pairs_torn = 0;
    std::uint64_t pipelines_torn = 0;

    struct Verdict {
        std::vector<std::string> violations;
        std::uint64_t judged = 0;
        std::uint64_t undecided = 0;
    };
    // `skew`: how far two clocks may stand apart; nullopt: nobody knew the time, so lifetimes mean
    // nothing.
    [[nodiscard]] Verdict judge(std::optional<std::int64_t> skew) const;

private:
    void judge_registers(Verdict& verdict) const;
    void judge_glances(Verdict& verdict) const;
    void judge_looks(Verdict& verdict) const;
    void judge_increments(Verdict& verdict) const;
    void judge_lifetimes(std::int64_t skew, Verdict& verdict) const;

    struct Placed {
        history::Op op;
        bool counts = true;
        bool may_have_shown = false;
    };
    std::vector<Placed> ops_;
};

}  // namespace distkv::scenario
