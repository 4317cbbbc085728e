// A read waits until the applied state is recent enough, and looks at nothing else. Its answer must
// also hold for every later leader. Some answers follow from nothing in the log: that a key has
// expired, or that nothing more will be written as of a past moment. These need a ceiling
// (raft/core.h), and may wait for a quorum to promise it.
#pragma once

#include "model/journal.h"
#include "model/op.h"
#include "model/past.h"
#include "model/scan.h"
#include "partition/read/recency.h"
#include "partition/regions/follower.h"

namespace distkv::partition {

class ScanWalk;

// Decides whether this replica may answer a read at its level. GETs, other reads, scans and pages
// of the journal all ask here.
class Admission : OnReplicas {
public:
    // How a replica makes sure that it meets a need.
    enum class Way : std::uint8_t {
        kLease,      // It leads the home. It then meets every need, at no extra cost.
        kMajority,   // It has all that a majority of the home has.
        kFreshness,  // It goes by what it has been told.
    };
    // What one try rests on. admit() fills in the last two.
    struct Basis {
        consistency::Need need;
        Way way = Way::kLease;
        Leading* leading = nullptr;
        consistency::Freshness fresh = {};  // Only as much as the need calls for.

        // A weak read waits for the intents up to this stamp. An age covers all that are here.
        [[nodiscard]] Hlc intents_until(Hlc newest) const {
            return need.age_max != consistency::kAnyAge ? newest : need.closed_min;
        }
    };

    Admission(LocalReplicas& replicas, StandbyGate& standbys, Follower& follower, Recency& recency)
        : OnReplicas(replicas), standbys_(standbys), follower_(follower), recency_(recency) {}

    [[nodiscard]] Way way_for(GroupId id, const LocalReplica& here, const consistency::Need& need);
    // Waits for the lease, for the majority, or briefly for the branch to catch up.
    Task<Result<void>> prepare(GroupId id, const model::Context& context, Way way);
    // For Way::kLease, the caller checks lease and permission.
    Result<void> admit(GroupId id, const LocalReplica& here, std::uint64_t epoch, Basis& basis);
    // Adds what a branch with peers must check. Any other passes.
    Result<void> admit_as_peer(const Record& record, const Basis& basis,
                               const model::Context& context);
    [[nodiscard]] std::optional<std::uint64_t> age_us_of(GroupId id, const LocalReplica& here,
                                                         const Basis& basis);

private:
    [[nodiscard]] Duration patience(GroupId id, const consistency::Need& need);
    Result<void> admit_fresh(GroupId id, const LocalReplica& here, std::uint64_t epoch,
                             Basis& basis);

    StandbyGate& standbys_;
    Follower& follower_;
    Recency& recency_;
};

// A page of the journal of this very replica.
struct OwnPage : model::JournalPage {
    bool is_gap = false;  // The changes up to `until` are trimmed, missing or unreadable.
};

class Reads : OnReplicas {
public:
    Reads(LocalReplicas& replicas, StandbyGate& standbys, Follower& follower, Recency& recency)
        : OnReplicas(replicas),
          standbys_(standbys),
          admission_(replicas, standbys, follower, recency) {}

    // The request must not write. It must stay alive and in place until it is answered.
    Task<Result<model::Reply>> read(GroupId id, const model::Request& request);

    // Like read(), but returns nullopt if it would have to wait.
    std::optional<Result<model::Reply>> read_now(GroupId id, const model::Request& request);

    // The fast path of most GETs: a string or a missing key. Returns nullopt for anything else, and
    // if the read would have to wait or be refused. The value is valid until the next call.
    std::optional<model::ValueView> get_now(GroupId id, std::uint64_t policy_version,
                                            std::uint64_t epoch, const model::Context& context,
                                            SlotId slot, ByteView key);

    // A page of the keys of a partition, as recent as the level asks.
    Task<Result<model::ScanPage>> scan(GroupId id, model::Scan scan);

    // The versions that a key has had, as its leader knows them.
    Task<Result<model::PastPage>> versions(GroupId id, model::PastQuery query);

    // Returns events of a partition, as its leader knows them. Waits a while if there are none.
    Task<Result<model::EventPage>> listen(GroupId id, model::EventQuery query);
    void forget_old_events();

    // A page of the journal. kInvalid: it lacks some of the changes that are asked for.
    Task<Result<model::JournalPage>> read_journal(GroupId id, model::JournalQuery query);
    // The same for the audit. A feed asks another replica where this one lacks changes, but for the
    // audit that is part of the answer.
    Task<Result<OwnPage>> read_own_journal(GroupId id, model::JournalQuery query);

    // Reads of keys that were answered here.
    struct Counts {
        std::uint64_t by_followers = 0;
        std::uint64_t snapshots = 0;
        std::uint64_t journal_changes = 0;
    };
    [[nodiscard]] const Counts& counts() const { return counts_; }

    // Closes the past up to `as_of` (0: now), and returns that moment. Afterwards no leader stamps
    // at or below it, and all writes up to it are applied here, but for those of transactions.
    Task<Result<Hlc>> close_past(GroupId id, Hlc as_of);
    // Returns what to wait for, if a transaction may yet write the key as of that moment.
    [[nodiscard]] std::optional<TryResult> find_lock_as_of(GroupId id, const Record& record,
                                                           ByteView key, Hlc as_of);

private:
    // What the tries of one read share.
    struct Progress {
        std::uint64_t seed = 0;
        std::optional<Hlc> began_at = {};  // The newest write at its first try.
        LockWaits waits = {};
    };

    using Way = Admission::Way;
    using Basis = Admission::Basis;

    // read.cc
    Result<TryResult> try_read(GroupId id, const LocalReplica& here, const model::Request& request,
                               Way way, Progress& progress);
    Result<TryResult> try_present(GroupId id, const LocalReplica& here,
                                  const model::Request& request, const Basis& basis,
                                  Progress& progress);
    Result<std::optional<TryResult>> evaluate_present(GroupId id, const LocalReplica& here,
                                                      const model::Request& request,
                                                      const Basis& basis, Progress& progress,
                                                      model::Reply& reply);
    bool get_all_now(const LocalReplica& here, const model::Request& request, const Basis& basis,
                     model::Reply& reply);
    std::optional<model::ValueView> string_now(const LocalReplica& here, const Basis& basis,
                                               Hlc seen, SlotId slot, ByteView key);
    std::optional<model::ValueView> load_string(const LocalReplica& here, const Basis& basis,
                                                SlotId slot, ByteView key);
    [[nodiscard]] static bool may_show_now(const LocalReplica& here, const Basis& basis, Hlc seen,
                                           ByteView key);
    std::optional<TryResult> find_lock(GroupId id, const LocalReplica& here, const Basis& basis,
                                       Evaluation& evaluation, Progress& progress);
    Task<Result<void>> await_held_back(GroupId id, Hlc at, Way way);
    void count(const Basis& basis);

    // read_past.cc
    Task<Result<model::Reply>> read_closed(GroupId id, const model::Request& request);
    Result<TryResult> try_read_past(GroupId id, const model::Request& request, Hlc as_of);
    Result<TryResult> try_snapshot(GroupId id, const LocalReplica& here,
                                   const model::Request& request, const Basis& basis,
                                   std::uint64_t seed);
    Task<Result<model::Reply>> snapshot_at_home(GroupId id, model::Request request);
    Task<Result<std::vector<Hlc>>> moments_of(GroupId id, const model::KeyName& name, Hlc until,
                                              std::size_t most);

    // listen.cc
    Task<Result<void>> check_recent(GroupId id, const model::EventQuery& query);
    Result<TryResult> try_journal(GroupId id, const model::JournalQuery& query, Way way,
                                  model::JournalPage& page);

    // scan.cc
    Task<Result<void>> await_intents(GroupId id, Hlc until);
    Result<TryResult> try_scan(GroupId id, const model::Scan& scan, Way way, ScanWalk& walk);

    StandbyGate& standbys_;
    Admission admission_;
    Counts counts_;
    Bytes loaded_;  // The last value of load_string().
    std::uint64_t next_seed_ = world_.rng().fork("reads").next();  // For random picks.
};

}  // namespace distkv::partition
