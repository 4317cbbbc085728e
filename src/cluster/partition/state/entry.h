// The entries of a partition's group: the common header (model/entry_header.h), then
//
//     byte    kind
//     kind 2, configure: the group's new state (group_state.h)
//     kind 3, clear:     varint number below which the coordinator needs no answers, bytes answer
//     kind 4, audit:     nothing
//     kind 6, followed:  varint group, position before the first entry, position of the last,
//                        number of entries, then bytes of each: those of another branch's log
//     kind 7, copied:    varint group, position as of which it is copied, number of the piece,
//                        number of rows; of each row: byte 0 keys, 1 past, 2 journal,
//                        bytes name, bytes value; then bytes record, varint stamp, both empty or 0
//                        but in the last piece; varint attempt
//     kind 8, joined:    varint group, position; reigns (reigns.h); byte 1 has standbys, else 0
//     kind 9, closed:    varint stamp; byte 1 the home is silent, else 0
//     kind 10, taken back: bytes of each entry
//     kind 11, bundle:   bytes of each entry in it. They take effect one after the other, as if
//                        each stood in the log by itself. It has the writes of one pass.
//     kind 12, merged:   dot; version vector; byte 1 and the peering, or byte 0; one request as in
//                        kind 5
//     kind 13, recounted: varint position; counts (key_counts.h). It needs feature level 2.
//     kind 5, changes:   varint number of requests, at least 1, then of each:
//         its id: varint coordinator, incarnation, sequence
//         varint number below which the coordinator needs no answers
//         bytes name of the client, varint its region
//         bytes answer: a reply (model/request.h), or byte 0, byte code, bytes text: a failure;
//             none: only the leader has it (state/remembered.h)
//         what it adds to the counts of keys and to their size (key_counts.h), bytes change set
//         (storage/change_set.h)
//       then, if any request has one of these, of each: byte 1 skips the standbys + 2 is strong + 4
//         has messages + 8 has steps + 16 is guarded + 32 has a span + 64 has labels + 128 names
//         its decision; varint number of increments, of each: varint place, signed varint amount,
//         sum; varint number of summaries, bytes of each; the messages (model/event.h); the steps
//         (transactions.h); the span's two stamps; the labels, varint cause; the stamp of the
//         decision
//       then, if any request is a pipeline, of each: byte 1 it is, else 0. That needs level 2.
#pragma once

#include "commands/labels.h"
#include "model/context.h"
#include "model/entry_header.h"
#include "model/event.h"
#include "model/feature_level.h"
#include "model/request.h"
#include "partition/active/peering.h"
#include "partition/state/group_state.h"
#include "partition/state/key_counts.h"
#include "partition/state/reigns.h"
#include "partition/state/spans.h"
#include "partition/state/transactions.h"
#include "raft/entry.h"
#include "storage/change_set.h"

namespace distkv::partition {

// The size limit of a request's entry. Another region's branch wraps it in an entry of its own.
inline constexpr std::size_t kRequestEntryBytesMax =
    base::limits::kValueBytesMax + (std::size_t{512} << 10);

// What is needed, besides the change set, to list a write as an orphan and to take it back. Only
// keyspaces in several regions have hints.
struct Hints {
    // A cell holds only the total of all increments.
    struct Increment {
        std::uint64_t place = 0;  // Index into the keys of the change set.
        std::int64_t by = 0;
        std::int64_t sum = 0;

        bool operator==(const Increment&) const = default;
    };
    std::vector<Increment> increments;
    bool skips_standbys = false;  // The request is acknowledged without them.
    bool is_strong = false;       // It is acknowledged as one that survives the loss of a region.
    std::vector<crdt::Summary> summaries = {};  // What each summary of the change set replaces.
    bool is_guarded = false;                    // The request has an idempotency key or a fence.
    bool is_pipeline = false;  // As in model::Request, and no operation may write a second key.

    bool operator==(const Hints&) const = default;
};

// The result of evaluating a request.
struct Outcome {
    model::ProposalId request;
    std::uint64_t needs_from = 0;
    model::Client client;
    Bytes answer;
    KeyCounts adds;
    storage::ChangeSet set;
    Hints hints = {};
    std::vector<model::Event> messages = {};
    std::vector<TxnStep> steps = {};
    Span span = {};
    // Only a keyspace with a journal has these three (machine/journal.h).
    std::optional<std::vector<commands::Label>> labels = {};
    Hlc cause = {};       // As in model::Change.
    Hlc decided_at = {};  // Of a finish.

    // If not empty, this is the change set in its encoding, and `set` is empty.
    Bytes encoded_set = {};

    // Whether its changes are a transaction's. Their stamps are then below that of the entry.
    [[nodiscard]] bool commits() const { return !steps.empty() && steps.front().commits(); }
    // The rows of a finish carry the origin of the decider, which this partition may not have seen
    // before. Reads of the past go by `seen`, so this adds that origin to it.
    void raise_by_finish(model::VersionVector& seen) const;

    bool operator==(const Outcome&) const = default;
};

// The first fields of an Outcome, which are all that most requests have. It owns no bytes.
struct OutcomeView {
    model::ProposalId request;
    std::uint64_t needs_from = 0;
    struct {
        ByteView name;
        model::RegionId region;
    } client;
    ByteView answer;
    KeyCounts adds;
    ByteView set;  // Encoded, and not checked.
};

// These encode and decode Intent::changes. skim_outcome() leaves the change set in `encoded_set`,
// and does not check it.
Bytes encode(const Outcome& outcome);
Result<Outcome> decode_outcome(ByteView bytes, model::SpaceId space);
Result<Outcome> skim_outcome(ByteView bytes);

// One or more requests, each evaluated on top of those before it. They take effect together.
struct Changes {
    std::vector<Outcome> outcomes;

    bool operator==(const Changes&) const = default;
};

// Says how the reign of a home began. A branch that holds exactly what the home inherited goes on
// at position `since` of the home's log; in any other branch this changes nothing.
struct Joined {
    GroupId source;
    std::uint64_t since = 0;
    Reigns reigns;
    bool has_standbys = false;  // As in GroupState.

    void encode(base::Encoder& out) const;
    static Result<Joined> decode(base::Decoder& in);
    bool operator==(const Joined&) const = default;
};

struct Configure {
    GroupState state;

    bool operator==(const Configure&) const = default;
};

// Removes every key and its history. The header's proposal identifies the request.
struct Clear {
    std::uint64_t needs_from = 0;
    Bytes answer;

    bool operator==(const Clear&) const = default;
};

// Makes every replica checksum its state at this entry, so that replicas can be compared.
struct Audit {
    bool operator==(const Audit&) const = default;
};

// Entries that another region's branch has committed, at positions in (`after`, `until`] of its
// log. Empty ones stand for entries that do not concern keys. They take effect together with the
// new position in that log, or not at all if they do not begin where the last Followed ended.
struct Followed {
    GroupId source;
    std::uint64_t after = 0;
    std::uint64_t until = 0;
    std::vector<Bytes> entries;

    // Returns unbundle() of all entries, in their order.
    [[nodiscard]] Result<std::vector<ByteView>> unbundled() const;

    bool operator==(const Followed&) const = default;
};

// One piece of a full copy of another region's branch, as of a position of its log. It is for a
// branch that has nothing yet, or was away for longer than that log reaches back. The copy is built
// beside the existing rows, and replaces them with the last piece.
struct Copied {
    struct Row {
        enum class Of : std::uint8_t { kKeys, kPast, kJournal };
        Of of = Of::kKeys;
        Bytes name;  // Without the prefix that says whose row it is.
        Bytes value;

        bool operator==(const Row&) const = default;
    };
    GroupId source;
    std::uint64_t index = 0;
    std::uint64_t attempt = 0;  // Pieces of different attempts must not be combined.
    std::uint64_t number = 0;
    std::vector<Row> rows;
    Bytes record;   // The source's record. Only the last piece has it.
    Hlc past_from;  // Where the readable past begins. Only the last piece has it.

    bool operator==(const Copied&) const = default;
};

// Says that the branch has every write of its home up to that stamp. It moves the firm stamp (Cuts
// in record.h).
struct Closed {
    Hlc until;
    bool is_last = false;  // Its home is silent.

    bool operator==(const Closed&) const = default;
};

// The latest writes of a branch as they stood in the home's log, newest first. Each is undone if it
// is the newest write at that point, and not firm (Cuts).
struct TakenBack {
    std::vector<Bytes> entries;

    bool operator==(const TakenBack&) const = default;
};

// What the leader of an active branch has done for no client: it has merged a peer's write or a
// part of its backlog, or collected dead cells. The header has a stamp of model::kLocalOrigin.
struct Merged {
    model::Dot write = {};  // If not zero, it travels on. The header has its dependencies.
    model::VersionVector adds_to_seen = {};
    std::optional<Peering> peering = {};  // Set if that changes.
    Outcome outcome = {};

    bool operator==(const Merged&) const = default;
};

// Removes the rows and the counts of the slots that a group has given up. Each group counts for
// itself. It changes nothing unless Uncounted::since is still the same.
struct Recounted {
    std::uint64_t since = 0;
    KeyCounts surplus;  // Those of the other slots, which this group no longer writes to.

    bool operator==(const Recounted&) const = default;
};

struct Entry {
    model::EntryHeader header;
    std::variant<Changes, Configure, Clear, Audit, Followed, Copied, Joined, Closed, TakenBack,
                 Merged, Recounted>
        what;

    // Whether a cut must keep the entry. Only ordinary writes can be undone, and a strong one was
    // acknowledged as surviving the loss of a region.
    [[nodiscard]] bool is_firm() const;

    bool operator==(const Entry&) const = default;
};

// With `views`, an entry is written or read without a copy of its requests. Its outcomes then hold
// only the fields that a view lacks. If no request has any of those, Changes has no outcomes.
void encode(const Entry& entry, base::Encoder& out, std::span<const OutcomeView> views = {});
Bytes encode(const Entry& entry);

// A bundle is this head, then Encoder::bytes() of each entry.
inline constexpr ByteView kBundleHead{"\1\1\0\13", 4};
inline constexpr std::size_t kFewRequests = 8;  // Most bundles have no more.
// Returns the entries of a bundle, none for empty bytes, and any other entry as it is.
Result<std::vector<ByteView>> unbundle(ByteView bytes);

// The decoded keys get `space`, the space of the partition that the entry is for.
Result<Entry> decode_entry(ByteView bytes, model::SpaceId space);
// The same with views, which point into `bytes`. It overwrites `into`, and reuses its memory.
struct Skimmed {
    Entry entry;
    std::vector<OutcomeView> views;
};
Result<void> skim_entry(ByteView bytes, Skimmed& into);

// Decodes a Followed entry from a branch's log. Returns nullopt if the entry is of another kind, or
// follows a group other than `source`, where positions mean something else. Without a `source`, any
// group will do.
Result<std::optional<Followed>> followed_in(const raft::Entry& entry,
                                            std::optional<GroupId> source = std::nullopt);

// For an entry of an active branch: returns the write that it has for peers; zero if it has none.
Result<model::Dot> write_in(ByteView bytes);

// Whether the bytes are a Configure or Joined entry. These are small, and a failover needs them.
bool is_steering(ByteView bytes);

// Encodes the field `answer`: the reply, or the failure.
Bytes encode_answer(const Result<model::Reply>& answer);
Result<model::Reply> decode_answer(ByteView bytes);
bool is_failure(ByteView answer);

}  // namespace distkv::partition
