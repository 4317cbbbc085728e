// The protocols' interface to everything behind it: the keyspaces of the whole cluster, wherever
// they are. The protocols know words and connections; leaders, retries and hops are behind this.
// It has three parts: Keys, Scans and Topology. node/clients/served_cluster.h implements them with
// the coordinator and the directory, and lab/memory_cluster in memory.
//
// Errors, and what clients are told (resp/errors.h):
//     kInvalid    the request is wrong; the text is sent as it is. Or its session must hear
//                 of a loss first (model::lost_in_failover)
//     kNotFound   there is no such keyspace
//     kRetry      nothing happened, the client may try again
//     kRedirect   nothing happened: the nearest region lags, and the request wants no other
//     kUnknown    a write may or may not have happened
//     kFull       nothing happened, there is no room for writes
//     kCorrupt    what was stored cannot be read
#pragma once

#include "access/tokens.h"
#include "access/users.h"
#include "model/event.h"
#include "model/feature_level.h"
#include "model/journal.h"
#include "model/key_name.h"
#include "model/memory_limit.h"
#include "model/mode.h"
#include "model/op.h"
#include "model/past.h"
#include "model/request.h"
#include "model/scan.h"
#include "model/session_token.h"
#include "model/shared_settings.h"
#include "time/budget.h"
#include "world/task.h"

namespace distkv::service {

// An interactive transaction, from BEGIN to COMMIT. Its commands see the keys as of one moment, and
// its own writes. It takes no locks, and others see nothing of it before the commit. So dropping it
// is a rollback.

// What must be unchanged at the commit.
enum class Isolation : std::uint8_t {
    kSnapshot,      // The keys that its writing commands have used.
    kSerializable,  // All keys that it has used.
};

class Snapshot {
public:
    Snapshot() = default;
    virtual ~Snapshot() = default;
    Snapshot(const Snapshot&) = delete;
    Snapshot& operator=(const Snapshot&) = delete;

    // Runs the operations of one command. After an error, it must not be used any more.
    virtual Task<Result<model::Reply>> run(std::vector<model::Op> ops, time::Budget budget) = 0;

    // Returns the stamp of the commit. A conflict is kInvalid, with a text that begins CONFLICT.
    virtual Task<Result<Hlc>> commit(model::Context context, Isolation isolation) = 0;

    // Returns about how much memory it holds.
    [[nodiscard]] virtual std::size_t bytes() const = 0;
};

// The keyspace of a client that has chosen none, unless its user has one of its own.
inline constexpr ByteView kDefaultKeyspace = "default";

// Redis's databases, which clients select by number. 0 is the default keyspace. 1 to 15 are
// keyspaces of one partition each, so that programs written for a single Redis find all keys
// together. Each is created by its first write.
//
// Two more ways lead a client that knows only numbers to a keyspace with a name. A keyspace can be
// given a number from 16 on (Topology::find_numbered), and a user can have a keyspace of its own,
// which is database 0 for that user (access::User::keyspace).
inline constexpr std::uint64_t kDatabases = 16;  // The default of Redis.

// "default", "db1" to "db15": what their keyspaces are called, also over HTTP. (A bare number would
// be taken for the id of a keyspace.)
std::string database_name(std::uint64_t number);

// The same, as that user sees it.
std::string database_name(std::uint64_t number, const access::User& user);

// Returns nullopt if the keyspace is no database.
std::optional<std::uint64_t> database_named(ByteView name);

struct Keyspace {
    KeyspaceId id;
    std::string name;
    model::Level level = model::Level::kStrong;  // For reads that name no level.
    model::OnPartition on_partition = model::OnPartition::kConsistent;
    bool is_view = false;  // A view keeps its name through a rebuild, but gets a new id.
};

// A scan of the keys of a keyspace. Every key that exists from the beginning to the end of the scan
// is in at least one of its pages.
struct ScanFrom {
    std::uint64_t cursor = 0;  // 0: the beginning. Untrusted: a client may send any number.
    std::size_t keys_max = 10;
    // Begin at a random place instead, and wrap around. Only an empty keyspace gives no key then.
    bool is_anywhere = false;
    std::optional<model::Hidden> hidden = {};  // Finds the keys of that kind instead.
    bool is_for_copy = false;                  // See model::Scan. It finds no keys of children.
    bool may_leave_out = false;  // A child that is pinned to other regions does not fail the scan.
};
struct ScannedKey {
    Bytes key;
    std::uint8_t type = 0;  // crdt::Type
};
struct ScanPage {
    std::uint64_t next = 0;  // Where the next page begins; 0: there is none.
    std::vector<ScannedKey> keys;
    Hlc at;                            // The page shows no write after this stamp.
    std::vector<Bytes> left_out = {};  // The prefixes of children skipped by `may_leave_out`.
};

// What a feed must know of its keyspace.
struct Journal {
    KeyspaceId keyspace;  // Never a placeholder for a database.
    std::string name;
    std::uint64_t revision = 0;                // Cluster::losses() has all losses up to this one.
    model::Mode mode = model::Mode::kPrimary;  // The strictest of its partitions.
    Result<void> is_kept = {};                 // kInvalid, with the remedy, if there is no journal.
    // The name and the prefix of each child, wherever it is pinned. The journal lacks their keys.
    std::vector<std::pair<std::string, Bytes>> children = {};
    // If all partitions are active: the regions, each of which has a journal of its own. The first
    // is the one that serves this node's clients.
    std::vector<model::RegionId> regions = {};
};

struct Region {
    model::RegionId id;
    std::string name;  // "us-east"
};

struct Member {
    NodeId id;
    std::string host;
    std::uint16_t port = 0;  // For RESP; the port for cluster-aware clients if there is one.
    std::string region;      // "us-east"
};
// Slots that the same members serve.
struct ServedSlots {
    model::SlotRange slots;
    std::vector<Member> members;  // The leader comes first.
    bool led = false;             // False if no leader is known.
};

// What INFO tells about this node.
struct NodeFacts {
    NodeId id;
    std::string version;
    std::uint64_t members = 0;
    std::uint64_t feature_level = model::kFeatureLevelKnown;  // Of the cluster.
    std::vector<std::uint64_t> databases;  // The numbered ones that have a keyspace; ascending.
    std::optional<NodeId> silent = {};     // A member that it does not hear, if there is one.
};

// A member that is not set stays as it is.
struct LimitChange {
    std::optional<std::uint64_t> bytes;
    std::optional<model::Eviction> eviction;

    [[nodiscard]] model::MemoryLimit of(model::MemoryLimit limit) const {
        return {bytes.value_or(limit.bytes), eviction.value_or(limit.eviction)};
    }
};

// Commands on keys that the client names. A key with the prefix of a child (model/prefixes.h) is
// found in that child, unless the context passes a closed keyspace.
class Keys {
public:
    virtual ~Keys() = default;

    // The operations take effect together and in order, unless a watched key has changed. The keys
    // may be in any partitions. The reply has one answer per operation, of the kind that its action
    // has; or none if a watched key changed.
    virtual Task<Result<model::Reply>> run(model::Context context, std::vector<model::Op> ops,
                                           std::vector<model::Watched> watched) = 0;

    // Counts the expired keys that this node has removed.
    [[nodiscard]] virtual std::uint64_t expired_keys() const { return 0; }

    // The fast path of most GETs. Returns nullopt if the key has to be read by a request.
    virtual std::optional<model::ValueView> get_now(const model::Context& /*context*/,
                                                    SlotId /*slot*/, ByteView /*key*/) {
        return std::nullopt;
    }

    // Runs operations on any partitions, and returns one result for each, in order. Those of one
    // partition take effect together and in order, those of different ones independently. The level
    // applies to reads that go with no write. `ops` must stay in place until the task ends.
    // In a pipeline, some operations may be left for later (model::Done::is_left). All are left
    // only if it must go in stages from now on.
    virtual Task<std::vector<Result<model::Done>>> run_each(model::Context context,
                                                            std::span<const model::Op> ops) = 0;

    // Begins an interactive transaction, as of this node's clock or the session if that is later.
    virtual Task<Result<std::unique_ptr<Snapshot>>> begin(model::Context /*context*/) {
        co_return fail(Errc::kInvalid, "this cluster keeps no past");
    }

    // The versions that a key has had, up to that stamp (0: up to now), newest first.
    virtual Task<Result<model::PastPage>> versions(model::Context context, Bytes key, Hlc until,
                                                   std::uint64_t versions_max) = 0;
};

// Work on a keyspace or a partition as a whole. The first four functions include the children of
// the keyspace, unless the context passes a closed keyspace.
class Scans {
public:
    virtual ~Scans() = default;

    // The next three read at the level of the context.
    // Returns kInvalid if there is no such cursor.
    virtual Task<Result<ScanPage>> scan(model::Context context, ScanFrom from) = 0;
    // Gives `take` every key, perhaps twice, until it fails. Returns a stamp like ScanPage::at.
    using TakeKey = std::function<Result<void>(Bytes key)>;
    virtual Task<Result<Hlc>> walk_keys(model::Context context, TakeKey take) = 0;
    virtual Task<Result<model::KeyCount>> count_keys(model::Context context) = 0;
    // Removes every key that is there when it begins; answers when the last has gone.
    virtual Task<Result<Hlc>> flush(model::Context context) = 0;

    // Waits a while for events of one partition. After an error the caller may ask again.
    virtual Task<Result<model::EventPage>> listen(model::EventQuery query) = 0;
    // The query names Journal::keyspace.
    virtual Task<Result<model::JournalPage>> read_journal(model::JournalQuery /*query*/) {
        co_return fail(Errc::kInvalid, "this cluster keeps no journal");
    }
};

// Which keyspaces, partitions and regions there are, and where. All answers come from this node's
// copy of the directory, so they never wait, and may be out of date.
class Topology {
public:
    virtual ~Topology() = default;

    // Fails with kNotFound, or with kRetry while that is not known. A numbered database is
    // always found: the id stands for its keyspace even if there is none yet.
    virtual Result<Keyspace> find_keyspace(ByteView name) = 0;
    // The same for the keyspace that was given this database number, which is 16 or more.
    virtual Result<Keyspace> find_numbered(std::uint64_t /*database*/) {
        return fail(Errc::kNotFound, "this cluster numbers no keyspaces");
    }

    // Returns the children that this node may serve.
    virtual std::vector<KeyspaceId> children(KeyspaceId /*keyspace*/) { return {}; }
    // Returns the region that takes the writes of that key; empty if there is no such one region.
    virtual std::string home_of(KeyspaceId /*keyspace*/, ByteView /*key*/) { return {}; }
    // kInvalid, with a text that begins PINNED: the keyspace is pinned to other regions.
    virtual Result<void> check_is_here(KeyspaceId /*keyspace*/) { return {}; }

    // The slots of each partition; none if there is no such keyspace.
    virtual std::vector<model::SlotRange> partitions(KeyspaceId keyspace) = 0;
    // If these slots were one partition that has since split, returns the last write before the
    // split.
    virtual std::optional<Hlc> split_at(KeyspaceId /*keyspace*/, model::SlotRange /*slots*/) {
        return std::nullopt;
    }

    virtual Result<Journal> journal_of(KeyspaceId /*keyspace*/) {
        return fail(Errc::kInvalid, "this cluster keeps no journal");
    }
    // Returns the encoded View (views.h); empty for other keyspaces. Valid until the caller waits.
    virtual ByteView view_of(KeyspaceId /*keyspace*/) { return {}; }

    // How many replicas are certain to have each acknowledged write; at least 1.
    virtual std::uint64_t copies_certain(KeyspaceId keyspace) = 0;

    // Returns this node's view, in order of slots, without gaps or overlaps.
    virtual Result<std::vector<ServedSlots>> slot_map(KeyspaceId keyspace) = 0;
    // Returns the slot's leader if that is another node, and clients may be sent there.
    virtual std::optional<Member> led_elsewhere(KeyspaceId keyspace, SlotId slot) = 0;

    // Returns a name like "us-east"; empty if it is not known.
    virtual std::string region_of(NodeId node) = 0;
    // Finds a region by any of its names. If there is none, kInvalid lists the known ones.
    virtual Result<Region> find_region(ByteView name) = 0;
    // Returns the region of clients with that address; its id is 0 if none is configured.
    virtual Region region_of_client(ByteView address) = 0;
    // Whether that origin was dropped from the keyspace, so that some of its writes may be unknown.
    virtual bool was_dropped(KeyspaceId /*keyspace*/, model::Origin /*origin*/) { return false; }
};

// The three parts, and what all nodes share beside keys: settings, limits, identity and time.
class Cluster {
public:
    Cluster() = default;
    virtual ~Cluster() = default;
    Cluster(const Cluster&) = delete;
    Cluster& operator=(const Cluster&) = delete;

    virtual Keys& keys() = 0;
    virtual Scans& scans() = 0;
    virtual Topology& topology() = 0;

    virtual NodeFacts facts() = 0;

    // Returns the limit as this node knows it.
    virtual model::MemoryLimit limit_of(KeyspaceId keyspace) = 0;
    // On success, limit_of() shows the change or a later one.
    virtual Task<Result<void>> set_limit(KeyspaceId keyspace, LimitChange change,
                                         time::Budget budget) = 0;

    // This node's copy, which may lag. Cheap to call; the result is valid until the caller waits.
    virtual const model::SharedSettings& settings() = 0;
    // As SharedSettings::change(). On success, settings() shows the changes or later ones. With no
    // changes it only brings the copy up to date.
    virtual Task<Result<void>> change_settings(std::vector<model::SettingChange> changes,
                                               time::Budget budget) = 0;

    // Waits for a stamp that this reactor has never made. Returns it with the ids of the node and
    // of its present start.
    virtual Task<Result<model::ProposalId>> new_id() = 0;

    // Returns the cluster's id; 0 while this node does not know it.
    virtual base::ClusterId id() = 0;
    access::Signer signer() { return {id(), settings()}; }  // Valid until the caller waits.
    // The time that stamps are judged by.
    virtual Hlc now() = 0;
    // What failovers may have lost. Cheap to call; valid until the caller waits.
    virtual const model::Losses& losses() = 0;
};

// What HTTP asks about regions, besides what it asks of the cluster: which
// exist, and which has what. What is not known is reported to clients as unknown.

struct RegionFacts {
    std::string name;      // "us-east"
    bool healthy = false;  // At least one node there serves.
    // The keys that it has a copy of, in all keyspaces; nullopt if not all could be counted.
    std::optional<std::uint64_t> records = 0;
};

struct PlanetFacts {
    std::vector<RegionFacts> regions;
    bool replicates = false;  // What one region has, others get.
};

// Where a key's last write is, at the moment when it has been acknowledged.
struct Spread {
    std::string home;  // The region that decides on writes of the key; empty: not known.
    std::vector<std::string> acknowledged;  // Others that have it for certain.
    std::vector<std::string> on_the_way;    // Others that will have it, or do.
};

class Regions {
public:
    Regions() = default;
    virtual ~Regions() = default;
    Regions(const Regions&) = delete;
    Regions& operator=(const Regions&) = delete;

    // Returns the region of this node; empty if it is not known yet.
    virtual std::string here() = 0;

    // `replicated_to` is that of the write's model::Reply.
    virtual Spread spread_of(KeyspaceId keyspace, ByteView key, std::uint64_t replicated_to,
                             model::RegionId writer) = 0;

    virtual Task<PlanetFacts> facts(time::Budget budget) = 0;
};

}  // namespace distkv::service
