// Copies a keyspace out, and fills one (docs/decisions/0044-copies.md). Backups, restores, exports
// and imports need nothing else of a node.
#pragma once

#include "commands/copies/fill.h"
#include "commands/labels.h"
#include "service/cluster.h"
#include "world/world.h"

namespace distkv::service {

// The bound on an encoded CopyPage or commands::Fill. The largest value fits beside a usual batch.
inline constexpr std::size_t kCopyBytesMax = std::size_t{40} << 20;

// A page of a feed, with hidden keys and all elements as they are stored. The pages from
// "snapshot" on, applied in order, give the keyspace as of any mark or any later change's stamp.
struct CopyPage {
    std::vector<model::Change> changes;  // Those of the scan have kSnapshotEvent or kOmittedEvent.
    std::string cursor;                  // Where the next page begins.
    // No later page has a change at or below this stamp. Unset until the feed has passed every
    // write that the scan has seen.
    std::optional<Hlc> mark = {};
    std::uint64_t scanned_slots = 0;  // model::kSlots once the scan has ended.
    bool has_journal = false;         // Else the copy ends with the scan, and has no mark.
    Hlc now = {};                     // By the node's clock.
};

void fields(auto& f, base::Like<CopyPage> auto& page) {
    // A program of release 1.0 would take an omitted key for a deleted one, so it must fail there.
    const bool omits =
        std::ranges::contains(page.changes, commands::kOmittedEvent, &model::Change::event);
    f.version(omits ? 2 : 1, 2);
    f.list(page.changes, base::kUnbounded, "change");
    f.bytes(page.cursor, kCopyBytesMax);
    f.maybe(page.mark, "has a mark");
    f(page.scanned_slots, page.has_journal, page.now);
}

// `from` is "snapshot", "now", a cursor, or "scan" for a snapshot that uses no journal. It waits up
// to `patience` for the first change.
Task<Result<CopyPage>> read_copy(World& world, Cluster& cluster, model::Context context, Bytes from,
                                 Duration patience);

inline constexpr std::size_t kNamedKeysMax = 512;

struct NamedKeys {
    std::vector<Bytes> keys;
    Bytes from = {};  // Where the first key goes on, or empty.
};

void fields(auto& f, base::Like<NamedKeys> auto& named) {
    f.version(1);
    f.list(named.keys, kNamedKeysMax, "key", base::BytesUpTo{base::limits::kKeyBytesMax});
    f.bytes(named.from, 2 * base::limits::kElementBytesMax);
}

// Reads the named keys in order until the page is full, and returns at least one change. A missing
// key gives a change of type 0. If the page has a cursor, its last key continues there.
//
// The page's `now` is later than the reads. With no keys it is at least the newest stamp of every
// partition, even one that is ahead of this node's clock.
Task<Result<CopyPage>> read_named(Cluster& cluster, model::Context context, NamedKeys named);

// A *note* is a text that an import stores in its keyspace. Clients do not see it, and backups do
// not copy it. It can be written only while the keyspace accepts fills, and is removed when the
// keyspace is emptied.
Bytes key_of_note(ByteView name);
Task<Result<void>> put_note(Cluster& cluster, model::Context context, Bytes name, Bytes text);

// Returns the slots of each partition, and its *name*: the least number whose slot is there.
struct NamedPartition {
    model::SlotRange slots;
    Bytes name = {};
};
Result<std::vector<NamedPartition>> named_partitions(Cluster& cluster, KeyspaceId keyspace);

// Runs the steps, those of each key in their order. The keyspace must not have access=readwrite.
// After any error a part may have happened, and the same batch may be sent again.
Task<Result<void>> fill(World& world, Cluster& cluster, model::Context context,
                        commands::Fill batch);

// Returns the position that all partitions have reached. A fill may go on from there.
Task<Result<commands::FillCursor>> fill_cursor(Cluster& cluster, model::Context context);

// When each keyspace was last backed up. `distkv backup run` reports that, and a shared setting
// keeps it.

// It goes by the id, so a new keyspace of the same name has had no backup.
inline std::string backup_setting(KeyspaceId keyspace) {
    return std::string(model::kBackupPrefix) + std::to_string(keyspace.value);
}

// Returns the second, since 1970, before which a backup has all writes; 0 if there is no backup.
inline std::int64_t last_backup(const model::SharedSettings& settings, KeyspaceId keyspace) {
    return base::to_number<std::int64_t>(settings.text_of(backup_setting(keyspace))).value_or(0);
}

}  // namespace distkv::service
