// A feed: the changes of a keyspace in one order, causes first (decision 43). It merges the
// journals of the partitions by stamp, up to the least of their safe times. All that a consumer
// needs to go on, at any node, is in its cursor.
//
// In an active keyspace each region has a journal of its own, and a feed follows one (decision 77).
#pragma once

#include "commands/copies/pieces.h"
#include "commands/labels.h"
#include "service/cluster.h"
#include "world/world.h"

namespace distkv::service {

inline constexpr std::size_t kFeedCountUsual = 100;
inline constexpr std::size_t kFeedCountMax = 5000;  // Each call asks all partitions anew.
inline constexpr std::uint64_t kFeedWaitMsMax = 10'000;
inline constexpr ByteView kSnapshotEvent = "snapshot";
using commands::kOmittedEvent;
// For one call to a partition. It is longer than a failover without loss.
inline constexpr Duration kFeedStepTimeout = std::chrono::seconds(5);
inline constexpr Duration kFeedLooksEvery = std::chrono::milliseconds(50);

// Where the scan of a snapshot goes on.
struct FeedScan {
    model::ScanPlace place;
    Bytes key = {};  // If `piece` is not empty, the rest of this key comes first.
    Bytes piece = {};

    bool operator==(const FeedScan&) const = default;
};

// Cursors are shown in base::hex(). Returns nullopt for any other text.
std::optional<Bytes> from_hex(ByteView text);

struct FeedCursor {
    // A position names no partition, so it stays valid when partitions split.
    struct Position {
        Hlc at;
        SlotId slot = {};
        std::uint64_t number = 0;  // Among the changes of that stamp and slot, by key.

        // Returns the position that follows all changes up to that stamp.
        static Position after(Hlc mark) { return {{std::max(mark.word, mark.word + 1)}}; }
        auto operator<=>(const Position&) const = default;
    };
    // A checksum of the journal that a feed has read in an active region. Such a region may go back
    // to an old disk, or be dropped and added again, and no failover records that. So the cursor
    // itself must detect that the journal is no longer the same. The trail is the sum, over the
    // partitions, of the stamp of each one's last entry before the cursor's position.
    struct Trail {
        // A feed of other slots asks other partitions, and has another sum.
        model::SlotRange slots;
        std::uint64_t sum = 0;

        bool operator==(const Trail&) const = default;
    };
    // A second trail, for the writes that a snapshot has shown beyond the cursor's position. The
    // first trail would not notice their loss. It is the same sum, taken at the last of those
    // writes over all partitions of the keyspace.
    struct Ahead {
        Hlc until;
        std::uint64_t sum = 0;

        auto operator<=>(const Ahead&) const = default;
    };
    base::ClusterId cluster;
    KeyspaceId keyspace;
    std::uint64_t checked = 0;  // The revision of the last loss that it was checked against.
    // The consumer has all changes before this. 0: a snapshot has not begun, or has no journal.
    Position next = {};
    std::optional<FeedScan> scan = {};  // Set until a snapshot has read all keys.
    Hlc scanned_until = {};           // The latest write that the snapshot or a backlog has shown.
    bool has_journal = true;          // Only a copy can do without.
    model::RegionId region = {};      // Not 0 if it follows that region of an active keyspace.
    std::optional<Trail> trail = {};  // Only with a region, and once all partitions have answered.
    std::optional<Ahead> ahead = {};  // Only with a region, and until the position has passed it.

    [[nodiscard]] Hlc passed() const { return {std::max<std::uint64_t>(next.at.word, 1) - 1}; }
    // The stamp that the trail is for. The consumer may have only some of its changes.
    [[nodiscard]] Hlc reached() const { return next.number > 0 ? next.at : passed(); }
    // Returns the stamp as of which the consumer has a consistent state: no change at or below it
    // will follow, and the snapshot has shown no later write.
    [[nodiscard]] std::optional<Hlc> mark() const {
        return scan || !has_journal || passed() < scanned_until ? std::nullopt
                                                                : std::optional(passed());
    }
    // Sets the second trail, unless the position has passed it, so that the first one covers it.
    void keep_ahead(std::optional<Ahead> second) {
        ahead = second && trail && second->until <= passed() ? std::nullopt : second;
    }
    // Whether a feed that goes on from here would say LOST.
    [[nodiscard]] bool is_lost(const model::Losses& losses, ByteView keyspace_name) const;

    void encode(base::Encoder& out) const;
    static Result<FeedCursor> decode(base::Decoder& in);
    [[nodiscard]] std::string text() const;
    static std::optional<FeedCursor> parse(ByteView text);
};

// The combined effect of the failovers that a cursor has not been checked against.
struct FeedLoss {
    std::uint64_t revision = 0;
    Hlc kept_until = time::kHlcMax;
    bool spoils_scan = false;
    bool drops_region = false;
    std::string_view ends_journal = {};  // If not empty, why the cursor's journal is gone.
};

// Returns the piece that commands::read_piece() has read, and gets its value if it lacks that.
// Raises `newest` to the last write that the piece may show.
Task<Result<commands::Piece>> piece_of_read(Cluster& cluster, model::Context context, Bytes key,
                                            const Result<model::Done>& read, Hlc& newest);

class Feed {
public:
    struct Options {
        model::Context context;  // Its keyspace, its client, and what its session has seen.
        std::function<bool(ByteView key)> shows = nullptr;  // Null: all.
        Bytes pattern = "*";  // Only for noticing children that match; filtering is up to `shows`.
        model::SlotRange slots = {{0}, {model::kSlots}};
        bool is_copy = false;  // It shows hidden keys, and its snapshot needs no journal.
    };
    struct Item {
        model::Change change;
        FeedCursor after;
    };

    Feed(World& world, Cluster& cluster, Options options)
        : world_(world), cluster_(cluster), options_(std::move(options)) {}

    // `from` is "now", "snapshot", a moment (time/text.h) or a cursor. Call it first.
    Task<Result<void>> open(ByteView from);

    // Returns at most `count` changes, and waits up to `patience` for the first. It may return none
    // earlier, if it has passed over many. With kSessionLost, the cursor has gone back to the last
    // stamp that a failover has kept, or to a new snapshot. After any error the feed can go on.
    Task<Result<std::vector<Item>>> next(std::size_t count, Duration patience);

    [[nodiscard]] const FeedCursor& cursor() const { return cursor_; }

private:
    struct Source {
        model::SlotRange slots;
        Hlc until = {};  // Its changes up to this stamp have been shown, or are in `waiting`.
        std::deque<std::pair<FeedCursor::Position, model::Change>> waiting = {};
        std::uint64_t bytes_max = 0;  // For its next page.
        bool is_at_end = false;       // Its last page has reached the safe time.
        // The stamps of its entries, from the last one before the cursor on, for the trail.
        std::deque<Hlc> entries = {};
    };
    // What one call of next() gathers.
    struct Batch {
        std::size_t count;
        std::size_t reply_bytes_max;  // 0: any.
        std::vector<Item> items = {};
        std::size_t bytes = 0;
        std::size_t work = 0;

        void add(model::Change change, const FeedCursor& after);
        [[nodiscard]] bool is_full() const;
        // Makes the batch full if a reply might not hold a further change of that size.
        bool ends_before(std::size_t change_bytes);
    };

    Task<Result<std::vector<Item>>> gather(std::size_t count, Duration patience);
    Task<Result<Hlc>> find_now();
    Result<FeedLoss> unchecked_loss();
    Result<void> take(FeedLoss loss);
    void choose_region(const Journal& journal);
    void begin_snapshot();
    Task<Result<void>> begin_now();
    std::optional<FeedCursor::Trail> trail();
    void rewind();
    [[nodiscard]] bool list_sources();
    [[nodiscard]] bool shows(ByteView key) const;
    void show_siblings(model::Change& change) const;
    bool merge_round(Batch& batch, bool is_new_round);
    void merge(Batch& batch);
    Task<Result<void>> fill(Batch& batch);
    void take(Source& source, model::JournalPage page);
    [[nodiscard]] model::JournalQuery query_for(const Source& source) const;
    Task<Result<std::vector<model::JournalPage>>> ask(std::vector<model::JournalQuery> queries);

    // feed_scan.cc
    [[nodiscard]] model::Context context_of_scan() const;
    Task<Result<void>> scan_on(Batch& batch);
    Task<Result<void>> take_piece(Bytes key, const Result<model::Done>& read, Batch& batch);
    Task<Result<FeedCursor::Ahead>> trail_at(Hlc until);
    Task<Result<void>> check_ahead();

    World& world_;
    Cluster& cluster_;
    Options options_;
    FeedCursor cursor_;
    model::Mode mode_ = model::Mode::kPrimary;
    std::vector<Source> sources_;
    bool has_lost_trail_ = false;
};

}  // namespace distkv::service
