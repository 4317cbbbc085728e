// Records what the clients of partitions did and saw, and checks it:
//
//   registers   Sets, compare-and-sets and reads are linearizable.
//   counters    An increment counts once. The answers differ, grow over time, and never exceed
//               the number of increments that were sent.
//   pairs       Two keys that are set in one request are always read as equal.
//   glances     An eventual read or a read of the past shows the value at the stamp that it
//               names. The past never changes.
//   looks       A read from any replica shows a value that some client has written.
//   lifetimes   A key does not expire early, or much too late. Once it was seen gone, it does
//               not come back.
//
// An operation whose outcome is unknown may have happened.
#pragma once

#include "history/linearizability.h"
#include "time/hlc.h"

namespace distkv::workloads {

class KvHistory {
public:
    // Moments are nanoseconds of true time.
    struct Increment {
        std::int64_t called = 0;
        std::optional<std::int64_t> returned;
        std::int64_t sum = 0;
        bool is_refused = false;
    };
    struct Lifetime {
        std::int64_t called = 0;
        std::optional<std::int64_t> returned;
        std::int64_t ms = 0;
    };
    struct LifetimeRead {  // A read of a key with a lifetime.
        std::int64_t called = 0;
        std::int64_t returned = 0;
        bool there = false;
    };

    struct Glance {
        std::uint64_t key = 0;
        std::optional<std::uint64_t> read;
        Hlc at;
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
    std::map<std::uint64_t, std::vector<LifetimeRead>> lifetime_reads;
    std::vector<Glance> glances;
    std::vector<Look> looks;
    // The stamps of the acknowledged writes, by register and value.
    std::map<std::uint64_t, std::map<std::uint64_t, Hlc>> stamps;
    // The first result of each read of the past, by register and stamp.
    std::map<std::pair<std::uint64_t, Hlc>, std::optional<std::uint64_t>> pasts;
    std::uint64_t pasts_changed = 0;  // Repeated reads of the past with another result.
    std::uint64_t pairs_torn = 0;
    std::uint64_t pipelines_torn = 0;

    struct Verdict {
        std::vector<std::string> violations;
        std::uint64_t checked = 0;
        std::uint64_t undecided = 0;
    };
    // A leader's time has lagged after a lone start. Keys that were set until then may stay that
    // much longer (decision 64).
    struct Lag {
        std::int64_t until;
        std::int64_t by;
    };
    // `skew` is the largest distance between two clocks. If it is nullopt, no node knew the time,
    // and lifetimes are not checked.
    [[nodiscard]] Verdict check(std::optional<std::int64_t> skew, Lag lag = {}) const;

private:
    void check_registers(Verdict& verdict) const;
    void check_glances(Verdict& verdict) const;
    void check_looks(Verdict& verdict) const;
    void check_increments(Verdict& verdict) const;
    void check_lifetimes(std::int64_t skew, Lag lag, Verdict& verdict) const;

    struct Placed {
        history::Op op;
        bool counts = true;
        bool may_have_shown = false;
    };
    std::vector<Placed> ops_;
};

}  // namespace distkv::workloads
