// What the gateway asks of everything behind it: the keyspaces of the whole cluster, wherever they
// are. The gateway knows words and connections; who leads what, retries and hops are behind this.
//
// Errors, and what clients are told (error_text.h):
//     kInvalid    the request is wrong; the text is sent as it is
//     kNotFound   there is no such keyspace
//     kRetry      nothing happened, somebody may try again
//     kRedirect   nothing happened: the nearest region lags, and the request wants no other
//     kUnknown    a write may or may not have happened
//     kFull       nothing happened, there is no room for writes
//     kCorrupt    what was stored cannot be read
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/id.h"
#include "base/result.h"
#include "gateway/losses.h"
#include "model/event.h"
#include "model/key_name.h"
#include "model/memory_limit.h"
#include "model/past.h"
#include "model/request.h"
#include "model/scan.h"
#include "model/shared_settings.h"
#include "model/value_view.h"
#include "time/budget.h"
#include "world/task.h"

namespace distkv::gateway {

// The keyspace that a client is in who has chosen none.
inline constexpr base::ByteView kDefaultKeyspace = "default";

struct Keyspace {
    model::KeyspaceId id;
    std::string name;
    model::Level level = model::Level::kStrong;  // Of reads that name none.
};

// A walk through the keys of a keyspace. Every key that is there from the beginning to the end of
// the walk is in one of its pages at least once.
struct ScanFrom {
    std::uint64_t cursor = 0;  // 0: the beginning. A stranger may send any other number.
    std::size_t keys_max = 10;
    bool is_anywhere = false;  // It begins at a random place instead.
};
struct ScannedKey {
    base::Bytes key;
    std::uint8_t type = 0;  // crdt::Type
};
struct ScanPage {
    std::uint64_t next = 0;  // Where the next page begins; 0: there is none.
    std::vector<ScannedKey> keys;
    time::Hlc at;  // It shows nothing that was written later.
};

struct Region {
    model::RegionId id;
    std::string name;  // "us-east"
};

struct Member {
    base::NodeId id;
    std::string host;
    std::uint16_t port = 0;  // For RESP; where there is one, that for clients who choose nodes.
    std::string region;      // "us-east"
};
// Slots that the same members serve.
struct ServedSlots {
    model::SlotRange slots;
    std::vector<Member> members;  // Who leads stands first.
    bool led = false;             // False: nobody is known to lead.
};

// What INFO tells about this node.
struct NodeFacts {
    base::NodeId id;
    std::string version;
    std::uint64_t members = 0;
    std::vector<std::uint64_t> databases;  // Those of database.h that have a keyspace; ascending.
};

// What is not given stays as it is.
struct LimitChange {
    std::optional<std::uint64_t> bytes;
    std::optional<model::Eviction> eviction;

    [[nodiscard]] model::MemoryLimit of(model::MemoryLimit limit) const {
        return {bytes.value_or(limit.bytes), eviction.value_or(limit.eviction)};
    }
};

class Cluster {
public:
    Cluster() = default;
    virtual ~Cluster() = default;
    Cluster(const Cluster&) = delete;
    Cluster& operator=(const Cluster&) = delete;

    // The operations take effect together, in order, unless a watched key has changed. All keys are
    // in one partition: otherwise kInvalid with kCrossSlot. As many answers as operations, each of
    // the kind that its action has; none when a watched key changed.
    virtual world::Task<base::Result<model::Reply>> execute(
        model::Context context, std::vector<model::Op> ops,
        std::vector<model::Watched> watched) = 0;

    // The same for operations that only read. Returns nullopt if the answer would have to wait, or
    // would mean less than the context's level says.
    virtual std::optional<base::Result<model::Reply>> execute_now(
        const model::Context& context, std::span<const model::Op> ops) = 0;

    // The short way of most GETs. Returns nullopt if the key has to be read by execute_now().
    virtual std::optional<model::ValueView> get_now(const model::Context& /*context*/,
                                                    model::SlotId /*slot*/,
                                                    base::ByteView /*key*/) {
        return std::nullopt;
    }

    // Operations anywhere, each answering for itself: those of one partition take effect together
    // and in order, those of different ones independently. One result for each, in their order.
    // The level is that of reads which no write goes with. `ops` stand where they are until then.
    virtual world::Task<std::vector<base::Result<model::Done>>> execute_each(
        model::Context context, std::span<const model::Op> ops) = 0;

    // The versions that a key has had, up to that stamp (0: up to now), newest first.
    virtual world::Task<base::Result<model::PastPage>> versions(model::Context context,
                                                                base::Bytes key, time::Hlc until,
                                                                std::uint64_t versions_max) = 0;

    // The slots of each partition; none if there is no such keyspace.
    virtual std::vector<model::SlotRange> partitions(model::KeyspaceId keyspace) = 0;
    // Waits a while for events of one partition. After an error the caller may ask again.
    virtual world::Task<base::Result<model::EventPage>> listen(model::EventQuery query) = 0;

    // kInvalid: there is no such cursor.
    virtual world::Task<base::Result<ScanPage>> scan(model::KeyspaceId keyspace, ScanFrom from,
                                                     time::Budget budget) = 0;
    virtual world::Task<base::Result<model::KeyCount>> count_keys(model::KeyspaceId keyspace,
                                                                  time::Budget budget) = 0;
    // Removes every key that is there when it begins; answers when the last has gone.
    virtual world::Task<base::Result<time::Hlc>> flush(model::Context context) = 0;

    // kNotFound, or kRetry while that is not known. A database (database.h) is always found: the
    // id stands for its keyspace also when there is none yet.
    virtual base::Result<Keyspace> find_keyspace(base::ByteView name) = 0;

    // As this node knows it.
    virtual model::MemoryLimit limit_of(model::KeyspaceId keyspace) = 0;
    // On success, limit_of() shows the change or a later one.
    virtual world::Task<base::Result<void>> set_limit(model::KeyspaceId keyspace,
                                                      LimitChange change, time::Budget budget) = 0;
    // How many replicas are certain to have each acknowledged write; at least 1.
    virtual std::uint64_t copies_certain(model::KeyspaceId keyspace) = 0;

    // As this node knows it: in order of slots, without gaps or overlaps.
    virtual base::Result<std::vector<ServedSlots>> topology(model::KeyspaceId keyspace) = 0;
    // Who leads that slot, if it is another node, and clients may be sent there.
    virtual std::optional<Member> led_elsewhere(model::KeyspaceId keyspace, model::SlotId slot) = 0;
    virtual NodeFacts facts() = 0;

    // This node's copy, which may lag. It is cheap to ask, and holds until the caller waits.
    virtual const model::SharedSettings& settings() = 0;
    // As SharedSettings::change(). On success, settings() shows the changes or later ones. With no
    // changes it only brings the copy up to date.
    virtual world::Task<base::Result<void>> change_settings(
        std::vector<model::SettingChange> changes, time::Budget budget) = 0;

    // Returns the cluster's id; 0 while this node does not know it.
    virtual base::ClusterId id() = 0;
    // The time that stamps are judged by.
    virtual time::Hlc now() = 0;
    // What finished failovers may have lost. It is cheap to ask, and holds until the caller waits.
    virtual const Losses& losses() = 0;

    // "us-east"; empty: that is not known.
    virtual std::string region_of(base::NodeId node) = 0;
    // Finds a region by any of its names. kInvalid: there is none; the text lists those there are.
    virtual base::Result<Region> find_region(base::ByteView name) = 0;
    // Where clients with that address are; an id of 0: nobody has said.
    virtual Region region_of_client(base::ByteView address) = 0;
};

}  // namespace distkv::gateway
