// What a feed reads from the journal of one partition. See docs/decisions/0043-the-journal.md.
#pragma once

#include "model/context.h"
#include "model/hidden.h"
#include "model/key_name.h"
#include "time/hlc.h"

namespace distkv::model {

// What one request has left in one key. It tells the result and not the command, so a consumer may
// apply it twice.
struct Change {
    // As commands/collections/collection.h has it. commands/copies/pieces.h says it for clients.
    struct Element {
        Bytes name;
        std::optional<Bytes> value;    // nullopt: it is removed.
        std::uint64_t expires_ms = 0;  // Of a hash's field. 0: it stays.

        bool operator==(const Element&) const = default;
    };

    Hlc at;  // All changes of a transaction have the stamp of its decision.
    SlotId slot;
    Bytes key = {};    // It may be hidden.
    Bytes event = {};  // Those of Redis's notifications, with blanks between: "set expire".
    Bytes client = {};
    std::uint8_t type = 0;            // The crdt::Type afterwards.
    bool is_whole = false;            // The key holds nothing but this value, or these elements.
    std::optional<Bytes> value = {};  // Of a type without elements, if that has changed.
    std::vector<Element> elements = {};
    std::optional<std::uint64_t> expires_ms = {};
    // If not 0, FLUSHDB has removed all keys from `slot` up to this one, and there is no `key`.
    SlotId flushed_until = {};
    // Only changes from a journal have these three.
    RegionId client_region = {};  // 0 if not known.
    RegionId home = {};           // The region that has stamped it. 0 for a merge.
    Hlc cause = {};               // The latest write that the client's session had made or seen.

    [[nodiscard]] bool is_flush() const { return flushed_until != SlotId{}; }
    // An active region merges a backlog in many entries, and serves no client meanwhile. So the
    // moments from `at` until before `cause` show a state that never was, such as half a MULTI.
    // A change that says so comes first, and changes no key.
    [[nodiscard]] bool begins_backlog() const { return hidden_kind(key) == Hidden::kBacklog; }
    [[nodiscard]] std::size_t bytes() const;  // About what it takes in memory.

    void encode(base::Encoder& out) const;
    static Result<Change> decode(base::Decoder& in);
    bool operator==(const Change&) const = default;
};

inline constexpr std::size_t kJournalPageBytesMax = std::size_t{256} << 10;

struct JournalQuery {
    Context context;  // Only the keyspace is encoded. The level is always prefix.
    std::uint64_t policy_version = 0;
    std::uint64_t epoch = 0;  // See Request::epoch.
    SlotId slot;
    Hlc after;
    std::uint64_t bytes_max = kJournalPageBytesMax;
    bool insists = false;           // The page has its first change, however large that is.
    std::optional<Bytes> key = {};  // If set, the page has only its changes, and flushes.

    bool operator==(const JournalQuery&) const = default;
};

struct JournalPage {
    // The page has all changes above the query's stamp and up to this one, and no more will come.
    // It is below the query's stamp if the safe time is.
    Hlc until;
    bool has_more = false;             // Else `until` is the safe time.
    Hlc newest = {};                   // The last write of the replica.
    std::vector<Change> changes = {};  // By stamp, slot and key.
    // Only from an active branch: the stamp of its last entry up to the query's stamp, or 0, and
    // then those of the page's entries. They let a feed notice a journal that has been rewritten.
    std::vector<Hlc> entries = {};

    bool operator==(const JournalPage&) const = default;
};

Bytes encode(const JournalQuery& query);
Result<JournalQuery> decode_journal_query(ByteView bytes);
Bytes encode(const JournalPage& page);
Result<JournalPage> decode_journal_page(ByteView bytes);

}  // namespace distkv::model
