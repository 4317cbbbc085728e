// The partitions that have a replica on this reactor, as their callers see them.
//
// A write, at the leader:
//     load what is wanted of its keys (overlay, tier, engine)   may wait for the disk, then again
//     evaluate, append, remember in the overlay                 in one step: nothing comes between
//     wait until it is applied, answer
// So commands take effect in the order in which they were evaluated, each on the outcome of all
// before it, and none waits for another.
//
// A read waits until the applied state is recent enough, and looks at nothing else. Its answer must
// also hold for every later leader. Some answers follow from nothing in the log: that a key has
// expired, or that nothing more will be written as of a past moment. These need a ceiling
// (raft/core.h), and may wait for a quorum to promise it.
//
// Where other regions could take over, a home needs permission, and an answer waits until the
// standbys have the writes that it shows (acknowledge.cc).
//
// Errors of both: kRedirect: this is not the leader, and the detail says who is; kRetry: nothing
// has happened; kUnknown: it may have happened, or may still; kInvalid: it never will.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>

#include "base/id_map.h"
#include "clock/durable_clock.h"
#include "model/feature_level.h"
#include "model/past.h"
#include "model/request.h"
#include "model/scan.h"
#include "model/value_view.h"
#include "partition/cache.h"
#include "partition/entry.h"
#include "partition/following.h"
#include "partition/gone_keys.h"
#include "partition/loss.h"
#include "partition/machine.h"
#include "partition/overlay.h"
#include "partition/plain_sets.h"
#include "partition/sum.h"
#include "shard/host.h"
#include "time/skew_guard.h"

namespace distkv::partition {

class Evaluation;

class ScanWalk;

struct PartitionOptions {
    // A ceiling is requested this far ahead of the clock; the next leader begins above it. With a
    // longer window fewer reads wait for one, but stamps run further ahead after a leader change.
    time::Duration ceiling_window = std::chrono::milliseconds(500);

    // A new leader assumes that earlier leaders read keys at most this far ahead of its own clock.
    // A clock that was further ahead would have been refused.
    time::Duration looks_ahead_max = time::SkewLimits{}.refusal;

    // Names of superseded versions wait in memory up to this size per partition, then on disk.
    std::size_t past_names_bytes_max = std::size_t{1} << 20;

    // Requests from that node with a later stamp in their id are refused: its clock must be wrong.
    std::function<time::Hlc(base::NodeId)> latest_from = [](base::NodeId) { return time::kHlcMax; };

    // The level of formats that may be written now (model/feature_level.h): every replica can read
    // it. The next leader, or this one after a restart, may know only a lower level for a while.
    // Whatever a group began to write at a higher level must tolerate that.
    std::function<std::uint64_t()> feature_level = [] { return model::kFeatureLevelKnown; };

    // The letters of notify-keyspace-events. The view is valid until the caller waits.
    std::function<base::ByteView()> notified = [] { return base::ByteView(); };

    // Whether the directory has lately named that group as the home of that epoch.
    std::function<bool(base::GroupId, std::uint64_t epoch)> directory_permits =
        [](base::GroupId, std::uint64_t) { return true; };
};

class Partitions {
public:
    Partitions(world::World& world, shard::Host& host, Store& store, clock::DurableClock& clock,
               PartitionOptions options);

    // The request must stay alive and in place until it is answered.
    world::Task<base::Result<model::Reply>> execute(base::GroupId group,
                                                    const model::Request& request);

    // Like execute(), for a request that only reads. Returns nullopt if it would have to wait.
    std::optional<base::Result<model::Reply>> read_now(base::GroupId group,
                                                       const model::Request& request);

    // The fast path of most GETs: a string in the memory tier that has no lifetime. Returns nullopt
    // for anything else, and if the read would have to wait or be refused.
    std::optional<model::ValueView> get_now(base::GroupId group, std::uint64_t policy_version,
                                            const model::Context& context, model::SlotId slot,
                                            base::ByteView key);

    // A write in two halves, so that one task can have many under way. begin_write() evaluates and
    // appends it; it returns nullopt if it would have to wait first. The reply holds once
    // await_write() has succeeded.
    struct Begun {
        model::Reply reply;
        raft::Position at;  // Index 0: it needs no entry.
        std::uint64_t life = 0;
        std::uint64_t epoch = 0;
    };
    std::optional<base::Result<Begun>> begin_write(base::GroupId group,
                                                   const model::Request& request);
    world::Task<base::Result<void>> await_write(base::GroupId group, model::WriteLevel level,
                                                const Begun& begun);

    // A page of the keys of a partition, as its leader sees them.
    world::Task<base::Result<model::ScanPage>> scan(base::GroupId group, model::Scan scan);

    // The versions that a key has had, as its leader knows them.
    world::Task<base::Result<model::PastPage>> versions(base::GroupId group,
                                                        model::PastQuery query);

    // Returns events of a partition, as its leader knows them. Waits a while if there are none.
    world::Task<base::Result<model::EventPage>> listen(base::GroupId group,
                                                       model::EventQuery query);

    // While a group has no room, requests that need more get kFull. Reads and removals continue, so
    // that users can make room, and so does the work that keeps the store itself small.
    void set_room(std::function<bool(base::GroupId)> has_room) { has_room_ = std::move(has_room); }

    // Runs until cancelled. Removes expired keys where this node leads; they are invisible already,
    // so this only frees space. Also evicts where a partition is above its memory limit.
    world::Task<void> reap();

    // Runs until cancelled. Removes superseded versions that are older than the history that the
    // keyspace keeps.
    world::Task<void> trim();

    // Comparing replicas: the leader appends an audit entry, and returns its index. Every replica
    // sums up its state at that index while sum_up() runs; sum_at() has the sum some time later.
    world::Task<base::Result<std::uint64_t>> begin_audit(base::GroupId group);
    world::Task<void> sum_up();
    // Returns kRetry if the sum is not ready yet, kNotFound if it is not available any more.
    [[nodiscard]] base::Result<Sum> sum_at(base::GroupId group, std::uint64_t index) const;

    // Counts the requests evaluated here since this node began to lead the group.
    [[nodiscard]] std::uint64_t requests_of(base::GroupId group) const;

    // For a group that is led here: returns a stamp up to which all writes are applied, and no more
    // will be stamped. Returns zero if that is not known.
    [[nodiscard]] time::Hlc close(base::GroupId group);

    // Appends entries that the followed branch has committed (entry.h), and returns once they are
    // committed here too. Appends nothing if they do not begin at Standing::expects.
    world::Task<base::Result<Standing>> follow(base::GroupId group, Followed next, Told told);

    // Lets a branch continue in the log of a new home, if it holds what that home began with.
    world::Task<base::Result<void>> join(base::GroupId group, std::uint64_t epoch, Joined home);

    // Takes a piece of a copy. Returns kRetry if another piece, or another copy, is expected.
    world::Task<base::Result<void>> take_copy(base::GroupId group, std::uint64_t epoch,
                                              Copied piece);
    // Copies a home that is led here, for a branch that follows it.
    world::Task<base::Result<StoreMachine::Copy>> copy(base::GroupId group,
                                                       const StoreMachine::TakeRow& take);

    // A branch that is led here takes no copy until its loss is listed.
    [[nodiscard]] std::optional<Loss> unlisted(base::GroupId group);
    void note_listed(base::GroupId group, const Loss& loss);
    // Returns kRetry while a branch that is led here has writes above the cut: they are its loss.
    base::Result<void> check_cut(base::GroupId group, time::Hlc cut);
    // Takes a listed loss back, and sets `loss` to what is left. Returns kNotFound if it cannot.
    world::Task<base::Result<void>> take_back(base::GroupId group, Loss& loss);
    // Says which writes a home that is led here has. It refuses retries of the others from now on.
    world::Task<base::Result<std::vector<Fate>>> judge(base::GroupId group,
                                                       std::vector<LostWrite> writes);

    // What the leader of a following branch knows: an upper bound on the age of its data, and the
    // stamp up to which nothing more will be written.
    struct Freshness {
        time::Duration age;
        time::Hlc closed;
        time::Hlc acknowledged;
    };
    [[nodiscard]] std::optional<Freshness> freshness_of(base::GroupId group) const;
    [[nodiscard]] std::optional<time::Duration> age_of(base::GroupId group) const;

    // Describes a branch that is led here and could take over: it has had its first copy, or
    // `may_be_empty` is set.
    [[nodiscard]] base::Result<Survivor> survivor(base::GroupId group, bool may_be_empty);

    // Tells a home that is led here what a branch has answered to a parcel.
    struct Receipt {
        std::uint64_t epoch = 0;
        base::GroupId follower;
        model::RegionId region;
        time::Hlc newest;
        time::MonoTime permits_until{};
    };
    void take_receipt(base::GroupId group, const Receipt& receipt);

    // Returns Told::acknowledged for a branch; nullopt without the directory's permission.
    [[nodiscard]] std::optional<time::Hlc> acknowledged_for(base::GroupId group,
                                                            base::GroupId follower);

    // Whether the group is a home that is led here, and no other region can have taken over.
    [[nodiscard]] bool has_permission(base::GroupId group);

    // Wakes the answers that wait for standbys, up to that stamp, so that they check again.
    void wake_answers(base::GroupId group, time::Hlc until = time::kHlcMax);

    // Commits a new state of the group. Returns kInvalid if it has decided on another one.
    world::Task<base::Result<void>> configure(base::GroupId group, GroupState state);

    // For a sealed group that is led here: returns the stamp above which its successor must write.
    [[nodiscard]] base::Result<time::Hlc> promised(base::GroupId group);

private:
    // What this node knows as the leader of a group, in one term.
    struct Leading {
        std::uint64_t life = 0;
        std::uint64_t term = 0;
        std::uint64_t epoch = 0;
        std::uint64_t requests = 0;
        Overlay overlay;
        model::VersionVector seen;                 // Covers applied and pending writes.
        LastWrites gone;                           // Covers applied and pending writes.
        std::optional<GroupState> state_proposed;  // Proposed, and not applied yet.
        std::uint64_t state_index = 0;
        // The branch's position in the followed log, including pending entries. Once the entry at
        // `followed_index` is applied, the record has the position.
        std::uint64_t followed = 0;
        std::uint64_t followed_index = 0;
        std::optional<time::MonoTime> current_at;  // The branch has all that its home had then.
        time::Hlc closed;  // Every write that will ever be stamped up to this is here.
        std::uint64_t closed_index = 0;  // The index of the last Closed entry.
        std::uint64_t last_index = 0;    // The last entry of requests or of following.
        struct Bundle {
            raft::Position at;
            std::size_t bytes = 0;
        };
        Bundle bundle;  // The last entry of requests. More may join it.
        // The index of the last Clear entry. Nothing is evaluated before it is applied.
        std::uint64_t clear_index = 0;
        time::Hlc past_read;  // The past was read up to this moment: no stamp may fall below.
        time::Hlc ceiling_wanted;
        time::Hlc lived_by;  // time_of() counts on from this value, which it had at `lived_at`.
        time::MonoTime lived_at{};
        time::Hlc looked;  // The latest time as of which a key was found gone or was evaluated.

        time::Hlc acknowledged;                     // The standbys have every write up to this.
        std::map<base::GroupId, Receipt> receipts;  // At a home: the best one per branch.
        time::MonoTime permitted_at{};  // At a branch: it gave no permission after this.
        time::MonoTime heard_at{};      // At a branch: it got no news after this.

        std::optional<Loss> loss;
        std::optional<Loss> listed;

        // No key expires before this, as far as reap() knows. 0: it has not looked yet.
        std::uint64_t next_expiry_ms = 0;
        time::MonoTime reap_again{};

        Cache cache;  // Only used under a memory limit.
    };
    // A replica that may answer.
    struct Here {
        const shard::GroupView& group;
        const StoreMachine& machine;
    };
    struct Attempt;

    // follow.cc
    base::Result<Leading*> lead_follower(base::GroupId group, base::GroupId source,
                                         std::uint64_t epoch);
    void believe(base::GroupId group, Leading& leading, const Told& told);

    // loss.cc
    static base::Result<void> check_listed(Leading& leading, const Record& record,
                                           const Reigns& home);
    static base::Result<void> check_listed(Leading& leading, const Loss& loss);

    // cut.cc
    base::Result<void> note_closed(base::GroupId group);
    world::Task<base::Result<TakenBack>> latest_writes(base::GroupId group, Loss& loss,
                                                       std::uint64_t& index);

    // acknowledge.cc
    class Waiting;
    [[nodiscard]] base::Result<void> check_permission(base::GroupId group, const Here& here);
    [[nodiscard]] static time::Hlc held_by_standbys(const Leading& leading, const Record& record,
                                                    base::GroupId but = {});
    [[nodiscard]] static time::Hlc acknowledged(Leading& leading, const Record& record);
    [[nodiscard]] static time::Hlc held_elsewhere(Leading& leading, const Record& record);
    [[nodiscard]] static bool holds_reads_back(const GroupState& state,
                                               const model::Context& context);
    world::Task<base::Result<bool>> acknowledge(base::GroupId group, model::WriteLevel level,
                                                time::Hlc stamp);
    base::Result<Attempt> show(base::GroupId group, const Here& here, const model::Request& request,
                               model::Reply reply);
    world::Task<base::Result<void>> await_standbys(base::GroupId group, time::Hlc stamp,
                                                   model::WriteLevel level = {});
    world::Task<base::Result<model::Reply>> write_acknowledged(base::GroupId group,
                                                               const model::Request& request);

    // partitions.cc
    [[nodiscard]] base::Result<Here> here(base::GroupId group) const;
    base::Result<Leading*> lead(base::GroupId group, const Here& here);
    [[nodiscard]] static base::Result<void> check_route(const GroupState& state,
                                                        const model::Request& request);
    [[nodiscard]] static base::Result<void> check_alone(const Here& here);
    [[nodiscard]] static base::Result<void> check_route(const GroupState& state,
                                                        model::KeyspaceId keyspace,
                                                        std::uint64_t policy_version);
    // Returns kRetry if the group is sealed. It promises no more: another branch is taking over.
    [[nodiscard]] static base::Result<void> check_open(const GroupState& state);
    [[nodiscard]] static base::Result<void> check_takes_writes(const GroupState& state);
    [[nodiscard]] static base::Result<void> check_slot(const GroupState& state, model::SlotId slot);

    // read.cc
    world::Task<base::Result<model::Reply>> read(base::GroupId group,
                                                 const model::Request& request);
    base::Result<Attempt> try_read(base::GroupId group, const Here& here,
                                   const model::Request& request, bool strong, std::uint64_t seed);
    // A home with permission answers every level but the eventual one strongly: that costs no more.
    [[nodiscard]] bool is_strong(base::GroupId group, const Here& here,
                                 const model::Request& request);
    world::Task<base::Result<void>> wait_followed();
    world::Task<base::Result<void>> await_session(base::GroupId group,
                                                  const model::Request& request);
    [[nodiscard]] bool has_seen(base::GroupId group, const Here& here, time::Hlc seen) const;
    [[nodiscard]] base::Result<void> check_branch(base::GroupId group, const Here& here,
                                                  const model::Context& context, bool strong);
    [[nodiscard]] std::optional<std::uint64_t> age_us_of(base::GroupId group, const Here& here,
                                                         const model::Context& context,
                                                         bool strong);
    [[nodiscard]] bool stays_gone(base::GroupId group, const Here& here, Leading& leading,
                                  time::Hlc since);
    [[nodiscard]] time::Hlc time_of(Leading& leading);

    // read_past.cc
    world::Task<base::Result<model::Reply>> read_past(base::GroupId group,
                                                      const model::Request& request);
    world::Task<base::Result<time::Hlc>> close_past(base::GroupId group, time::Hlc as_of);
    world::Task<base::Result<model::Reply>> read_closed(base::GroupId group,
                                                        const model::Request& request);
    base::Result<Attempt> try_read_past(base::GroupId group, const model::Request& request);

    // versions.cc
    world::Task<base::Result<std::vector<time::Hlc>>> moments_of(base::GroupId group,
                                                                 const model::KeyName& name,
                                                                 time::Hlc until, std::size_t most);

    // listen.cc
    world::Task<base::Result<void>> check_recent(base::GroupId group,
                                                 const model::EventQuery& query);
    void forget_old_events();

    // scan.cc
    base::Result<Attempt> try_scan(base::GroupId group, const model::Scan& scan, ScanWalk& walk);

    // reap.cc
    base::Result<Leading*> lead_now(base::GroupId group);
    world::Task<base::Result<void>> reap(base::GroupId group);
    world::Task<base::Result<void>> take_away(base::GroupId group, GroupState state,
                                              std::vector<base::Bytes> keys);

    // evict.cc
    base::Result<std::optional<Attempt>> make_room(base::GroupId group, Leading& leading,
                                                   const Here& here, const GroupState& state,
                                                   const model::Request& request);
    base::Result<std::optional<Attempt>> sample(Leading& leading, const GroupState& state);
    base::Result<Attempt> evict(base::GroupId group, Leading& leading, const Here& here,
                                const GroupState& state, std::uint64_t bytes);
    world::Task<base::Result<void>> bring_in_once(base::GroupId group,
                                                  std::vector<storage::Range> rows);
    world::Task<void> shrink(base::GroupId group);
    void note_read(Leading& leading, const Record& record, base::ByteView key);
    void note_read(Leading& leading, const Record& record, Evaluation& evaluation);
    void note_written(Leading& leading, const Record& record, Evaluation& evaluation);

    // audit.cc
    world::Task<void> sum_up(base::GroupId group);

    // trim.cc
    world::Task<base::Result<void>> trim(base::GroupId group);

    // write.cc
    [[nodiscard]] base::Result<void> check_name(const Leading& leading,
                                                const model::Request& request) const;
    world::Task<base::Result<model::Reply>> write(base::GroupId group,
                                                  const model::Request& request);
    base::Result<Attempt> try_write(base::GroupId group, const model::Request& request);
    [[nodiscard]] time::Hlc ceiling_for(time::Hlc moment);
    world::Task<base::Result<void>> wait(base::GroupId group, Attempt& attempt);
    [[nodiscard]] static const char* name_of(const Attempt& waits);
    void explain(base::GroupId group, const model::Request& request, time::MonoTime began,
                 std::string_view what, time::Hlc at = {}) const;
    base::Result<Attempt> clear(base::GroupId group, Leading& leading, const Here& here,
                                const model::Request& request);
    base::Result<Attempt> evaluate(base::GroupId group, Leading& leading, const Here& here,
                                   const model::Request& request);
    base::Result<Attempt> append_plain_sets(base::GroupId group, Leading& leading, const Here& here,
                                            const GroupState& state, const model::Request& request);
    [[nodiscard]] model::EntryHeader header_of(const Leading& leading, const GroupState& state,
                                               time::Hlc at) const;
    base::Result<std::uint64_t> append(base::GroupId group, Leading& leading, const Entry& entry,
                                       const model::Request& request);
    base::Result<std::optional<Attempt>> take_stamps(Leading& leading, const Here& here,
                                                     std::size_t count, time::Hlc& first);
    static void note_pending(Leading& leading, std::uint64_t index, Evaluation& evaluation);
    base::Result<Attempt> finish(base::GroupId group, Leading& leading, model::EntryHeader header,
                                 const model::Request& request, Evaluation& evaluation,
                                 model::Reply reply);

    world::World& world_;
    shard::Host& host_;
    Store& store_;
    clock::DurableClock& clock_;
    PartitionOptions options_;
    std::uint64_t next_seed_ = world_.rng().fork("reads").next();  // For random picks.
    base::IdMap<base::GroupId, Leading> leading_;
    PlainSets plain_sets_;
    base::Encoder encoded_;  // The buffer of append().
    std::multimap<std::pair<base::GroupId, time::Hlc>, world::Signal*> waiting_;  // For standbys.
    std::set<base::GroupId> bringing_;  // Groups that are loading rows for eviction.
    world::Signal brought_{world_.scheduler()};
    world::Signal followed_;  // Woken when a branch here has made progress.
    std::function<bool(base::GroupId)> has_room_ = [](base::GroupId) { return true; };
};

}  // namespace distkv::partition
