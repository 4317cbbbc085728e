// The settings of a keyspace that one command, SetPolicy, replaces together. A new setting is a
// member here, a part in the list below, and a row in admin/keyspaces/settings.cc.
#pragma once

#include "model/feature_level.h"
#include "model/level.h"
#include "model/memory_limit.h"
#include "model/mode.h"
#include "model/origin.h"
#include "model/prefixes.h"
#include "time/hlc.h"

namespace distkv::directory {

// ---- Protection
//
// A keyspace's settings for the loss of a region, and the record of its failovers.

// Which other regions must have a write before it is acknowledged.
enum class Acknowledge : std::uint8_t {
    kAsync = 0,     // None.
    kSemiSync = 1,  // One; none while no other region keeps up.
    kSync = 2,      // All that keep up, and always at least one.
};

// When another region takes over from a silent home without being asked to.
enum class FailoverRule : std::uint8_t {
    kLossless = 0,  // Only if no acknowledged write can be lost.
    kAlways = 1,
    kManual = 2,
};

// What becomes of an orphan: a write that a former home has, and its successor never received.
enum class OrphanRule : std::uint8_t {
    kReview = 0,
    kNewest = 1,
    kFirstWrite = 2,
    kSum = 3,
    kMinimum = 4,
    kUnion = 5,
    kSaga = 6,  // Runs Policy::compensation for it.
};

struct Protection {
    Acknowledge acknowledge = Acknowledge::kSemiSync;
    model::RegionId standby;  // The preferred one; 0: the nearest.
    FailoverRule failover = FailoverRule::kLossless;
    bool fails_back = false;  // A region that returns becomes the home again.
    OrphanRule orphans = OrphanRule::kReview;
    // Only strong writes must survive. Some branch has each of them, so the keyspace also fails
    // over without a standby, if all its branches answer. Lists of orphans are such keyspaces.
    bool strong_only = false;

    bool operator==(const Protection&) const = default;
};

// The branches that must have a write before the home of a partition acknowledges it. The home
// copies `wanted` into its own log, and obeys that. Both lists ascend, and may name a branch whose
// region the keyspace has left.
struct Standbys {
    std::uint64_t version = 0;  // The version of `wanted`.
    std::vector<GroupId> wanted;
    // A subset of `wanted`. Each has every acknowledged write, and the home waits for it.
    std::vector<GroupId> confirmed;

    bool operator==(const Standbys&) const = default;
};

// A deposed home has lost its epoch, and has no successor yet.
enum class Deposed : std::uint8_t {
    kNo = 0,
    kLossless = 1,  // The successor needs every acknowledged write, unless the rule is kAlways.
    kAtAnyCost = 2,
};

enum class FailoverCause : std::uint8_t {
    kSilence = 0,  // The cluster decided it.
    kForced = 1,   // An operator did, and accepted loss.
    kPlanned = 2,  // An operator did, while the region lived: its homes hand over by themselves.
    kOldDisk = 3,  // The home lacked writes that a branch had from it.
    kCannotWrite = 4,  // The home's disks hung, were full, or had lost its replicas.
};

// One failover of one keyspace.
struct Failover {
    std::uint64_t id = 0;  // The directory's revision; the same for keyspaces that moved together.
    FailoverCause cause = FailoverCause::kSilence;
    model::RegionId from;
    model::RegionId to;           // The region of the first home that moved; `from` if none did.
    std::uint64_t silent_ms = 0;  // How long the home was silent before the decision.
    Hlc decided;
    Hlc finished;  // When the last of `settled` got its home.
    std::uint64_t partitions = 0;
    std::uint64_t settled = 0;  // Partitions that have a home again.
    std::uint64_t lossy = 0;    // Settled ones that may have lost acknowledged writes.
    Hlc kept_until;             // If any is lossy: no write up to this stamp was lost.
    bool is_cut = false;        // All settled partitions keep exactly the writes up to that stamp.
    // Set if a standby has taken over from a home that did not hand over. It has every protected
    // write, but may lack those at the level quorum above this stamp.
    std::optional<Hlc> quorum_kept_until = {};
    std::uint64_t loss_revision = 0;  // The directory's revision when the loss last grew.
    // The standby has not caught up with the home since it started. If it was started on an older
    // copy of its disk, protected writes are lost too, and no survivor can tell.
    bool is_unverified = false;

    [[nodiscard]] bool is_finished() const { return settled >= partitions; }
    // Whether it only records writes that an old disk has lost. `from` is the region that had them.
    [[nodiscard]] bool is_of_forgotten_writes() const {
        return cause == FailoverCause::kOldDisk && from == to && lossy > 0;
    }
    // Makes it stand for the losses of both failovers.
    void add_losses_of(const Failover& other) {
        if (other.lossy > 0) {
            kept_until = lossy == 0 ? other.kept_until : std::min(kept_until, other.kept_until);
        }
        if (other.quorum_kept_until) {
            quorum_kept_until =
                std::min(*other.quorum_kept_until, quorum_kept_until.value_or(time::kHlcMax));
        }
        lossy += other.lossy;
        loss_revision = std::max(loss_revision, other.loss_revision);
    }
    bool operator==(const Failover&) const = default;
};
inline constexpr std::size_t kFailoversMax = 16;  // A keyspace remembers the latest ones.

// ---- Places
//
// The settings that say where a keyspace may be, and where its homes should be (decisions 51, 53).

// No key or value of a *pinned* keyspace leaves these regions.
struct Pin {
    std::vector<model::RegionId> regions = {};  // Ascending. Empty: it is not pinned.
    Hlc since = {};                             // When a user asked for it.

    [[nodiscard]] bool is_set() const { return !regions.empty(); }
    [[nodiscard]] bool allows(model::RegionId region) const {
        return !is_set() || std::ranges::binary_search(regions, region);
    }
    bool operator==(const Pin&) const = default;
};

// The partition of each hash tag has its home in that region, with all its other keys.
using Tags = std::map<std::string, model::RegionId>;
inline constexpr std::size_t kTagsMax = 64;
inline constexpr std::size_t kTagBytesMax = 64;

inline constexpr std::uint64_t kMinutesOfDay = std::uint64_t{24} * 60;
inline constexpr std::size_t kSunStopsMax = 24;

// Moves the home by the time of day, or to where the writes come from.
struct Sun {
    std::map<std::uint64_t, model::RegionId> schedule = {};  // By the minute of the day, in UTC.
    bool follows_load = false;                               // Then there is no schedule.
    bool is_dry_run = false;                                 // A move is only logged.
    bool is_paused = false;                                  // An operator has moved the home.
    // How long a region must have kept up, or have been the better home, before it gets the home.
    std::uint64_t patience_ms = 300'000;

    [[nodiscard]] bool is_set() const { return follows_load || !schedule.empty(); }
    void pause() { is_paused = is_set(); }
    bool operator==(const Sun&) const = default;
};

void fields(auto& f, base::Like<Pin> auto& pin) {
    f.list(pin.regions, model::kRegionIdMax, "region");
    f(pin.since);
}

void fields(auto& f, base::Like<Sun> auto& sun) {
    f.table(sun.schedule, kSunStopsMax, "time of day");
    f.bits(sun.follows_load, sun.is_dry_run, sun.is_paused);
    f(sun.patience_ms);
}

// The history_ms or journal_ms of a keyspace that keeps all.
inline constexpr std::uint64_t kForEver = UINT64_MAX;

inline constexpr std::size_t kViewBytesMax = std::size_t{64} << 10;

// Redis's databases are 0 to 15 (service/cluster.h). Clients keep the number in an int.
inline constexpr std::uint64_t kDatabaseNumberMin = 16;
inline constexpr std::uint64_t kDatabaseNumberMax = INT32_MAX;

using model::Mode;

struct Primary {
    // A keyspace changes between active and global by way of primary. This is the mode that
    // follows.
    Mode goal = Mode::kPrimary;
    bool operator==(const Primary&) const = default;
};

struct Active {
    bool operator==(const Active&) const = default;
};

struct Global {
    // The voters span these regions (global.h). The leaders are in the first.
    std::vector<model::RegionId> span = {};
    bool operator==(const Global&) const = default;
};

// The mode that a policy asks for, with the settings that only it has. In the order of Mode.
using ModeSetting = std::variant<Primary, Active, Global>;

// Whether the cluster raises the number of a keyspace's partitions by itself (splits.h).
enum class Growth : std::uint8_t {
    kFixed = 0,
    kAuto = 1,  // It has one partition, until that has a cause to split. Then it becomes sharded.
    kSharded = 2,
};

struct Policy {
    std::uint64_t replication_factor = 1;
    std::uint64_t history_ms = 0;  // How long replaced versions are kept. 0: a few seconds.
    // The level of reads that name none. Never kBounded: only a read can give the bound.
    model::Level level = model::Level::kStrong;
    bool level_is_named = false;  // By a user, so the level stays when the keyspace spreads.
    Protection protection = {};
    model::MemoryLimit limit = {};  // Each partition has an equal share.
    bool is_atomic = false;         // MSET, MGET, DEL and their kin are not split by partition.
    bool commit_wait = false;       // Stamps follow true time (partition/replica/commit_wait.h).
    model::OnPartition on_partition = model::OnPartition::kConsistent;  // Of reads that name none.
    std::uint64_t versions_behind = 0;  // The writes that a branch may lack. 0: any number.
    ModeSetting mode_setting = {};      // Branch::mode says which partitions have it already.
    // For its strings. Empty: the last writer wins. Else "siblings", or "lua:" and the code.
    Bytes merge = {};
    Bytes compensation = {};       // The Lua script of OrphanRule::kSaga.
    std::uint64_t journal_ms = 0;  // How long the journal reaches back. 0: there is none.
    model::Access access = model::Access::kReadWrite;
    bool is_audited = false;  // Nodes sign the journal.
    Bytes view = {};  // If not empty, what fills the keyspace (contents.h). It never changes.
    Pin pin = {};
    // If not 0, this view or list of orphans has data of that keyspace, and so has its pin.
    KeyspaceId source = {};
    Tags tags = {};
    Sun sun = {};
    // If not 0, it has the keys of that keyspace that begin with `prefix`. Neither ever changes.
    KeyspaceId parent = {};
    Bytes prefix = {};
    // If not 0, clients can SELECT it by this number too. No two live keyspaces have the same.
    std::uint64_t database = 0;
    Growth growth = Growth::kFixed;
    // Only with kFixed: partitions split until there are this many equal ones. A power of two, or 0
    // if no operator has raised the number.
    std::uint64_t partitions_wanted = 0;
    // Its users accept that each region of an active keyspace may run a request once.
    bool has_regional_idempotency = false;

    [[nodiscard]] Mode mode() const { return static_cast<Mode>(mode_setting.index()); }
    [[nodiscard]] const model::ModeRules& rules() const { return rules_of(mode()); }
    [[nodiscard]] bool is_global() const { return mode() == Mode::kGlobal; }
    // Returns the mode that the user wants. It differs from mode() on the way through primary.
    [[nodiscard]] Mode wanted_mode() const {
        const auto* const primary = std::get_if<Primary>(&mode_setting);
        return primary != nullptr ? primary->goal : mode();
    }
    [[nodiscard]] bool has_goal() const { return wanted_mode() != mode(); }
    // Returns what Branch::mode is to be.
    [[nodiscard]] Mode branch_mode() const { return is_global() ? Mode::kPrimary : mode(); }
    // Returns no regions unless it is global.
    [[nodiscard]] const std::vector<model::RegionId>& span() const {
        static constexpr std::vector<model::RegionId> kNowhere;
        return is_global() ? std::get<Global>(mode_setting).span : kNowhere;
    }
    // Also chooses what an answer waits for, since each mode has its own default.
    void set_mode(ModeSetting setting) {
        mode_setting = std::move(setting);
        protection.acknowledge = rules().has_standbys ? Acknowledge::kSemiSync
                                 : is_global()        ? Acknowledge::kSync
                                                      : Acknowledge::kAsync;
    }
    // No cut covers homes in several regions, so a failover with loss would tear transactions.
    [[nodiscard]] bool needs_standby() const {
        return protection.acknowledge == Acknowledge::kSync || !tags.empty();
    }
    bool operator==(const Policy&) const = default;
};

void fields(auto& f, base::Like<Protection> auto& protection) {
    f.choice(protection.acknowledge, Acknowledge::kAsync, Acknowledge::kSync);
    f(protection.standby);
    f.choice(protection.failover, FailoverRule::kLossless, FailoverRule::kManual);
    f(protection.fails_back);
    f.choice(protection.orphans, OrphanRule::kReview, OrphanRule::kSaga);
    f(protection.strong_only);
}

// A part that is zero takes no bytes, so a new one at the end changes no existing encoding.
void fields(auto& f, base::Like<Policy> auto& policy) {
    // The mode is stored in three parts, of which at most one is set.
    bool active = policy.mode() == Mode::kActive;
    std::vector<model::RegionId> span = policy.span();
    Mode goal = policy.has_goal() ? policy.wanted_mode() : Mode::kPrimary;
    f.sparse([&](auto part) {
        part(policy.history_ms);
        part(policy.level, [](auto& io, auto& level) {
            io.choice(level, model::Level::kStrong, model::kLastLevel);
        });
        part(policy.level_is_named);
        part(policy.protection);
        part(policy.limit, [](auto& io, auto& limit) {
            io(limit.bytes);
            io.choice(limit.eviction, model::Eviction::kVolatileLru, model::Eviction::kNone);
        });
        part(policy.is_atomic);
        part(policy.commit_wait);
        part(policy.on_partition, [](auto& io, auto& choice) {
            io.choice(choice, model::OnPartition::kConsistent, model::OnPartition::kAvailable);
        });
        part(policy.versions_behind);
        part(active);
        part(policy.merge, base::BytesUpTo{base::limits::kMergeCodeBytesMax});
        part(policy.compensation, base::BytesUpTo{base::limits::kMergeCodeBytesMax});
        part(policy.journal_ms);
        part(policy.access, [](auto& io, auto& access) {
            io.choice(access, model::Access::kReadWrite, model::Access::kClosed);
        });
        part(policy.is_audited);
        part(policy.view, base::BytesUpTo{kViewBytesMax});
        part(span, [](auto& io, auto& all) { io.list(all, model::kRegionIdMax, "region"); });
        part(goal, [](auto& io, auto& mode) { io.choice(mode, Mode::kPrimary, Mode::kGlobal); });
        part(policy.pin);
        part(policy.source);
        part(policy.tags, [](auto& io, auto& tags) {
            io.table(tags, kTagsMax, "tag", base::ByType{}, base::BytesUpTo{kTagBytesMax});
        });
        part(policy.sun);
        part(policy.parent);
        part(policy.prefix, base::BytesUpTo{model::kPrefixBytesMax});
    });
    f.check(int{active} + int{!span.empty()} + int{goal != Mode::kPrimary} <= 1,
            "a policy has two modes");
    f.derive(policy.mode_setting, active         ? ModeSetting(Active{})
                                  : span.empty() ? ModeSetting(Primary{goal})
                                                 : Global{span});
    f(policy.replication_factor);
    f.since(model::kFeatureLevel2, policy.database, 0);
    f.since(model::kFeatureLevel2, policy.partitions_wanted, 0);
    f.since(model::kFeatureLevel2, policy.growth, Growth::kFixed,
            [](auto& f, auto& growth) { f.choice(growth, Growth::kFixed, Growth::kSharded); });
    f.since(model::kFeatureLevel2, policy.has_regional_idempotency, false);
}

}  // namespace distkv::directory
