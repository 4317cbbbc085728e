// What one log entry does to the store: cells of keys, and what its evaluator counted about them.
// It is made where a command is evaluated or a stream merged; all replicas apply it blindly.
//
//     byte    version, 2
//     of each key:
//       varint slot, bytes key
//       byte   1: bytes of its new summary follow, empty if the summary goes; else 0
//       bytes  of each cell: its name, then bytes cell (crdt/cell.h)
//       bytes  of each superseded version: its name
//
// A name leaves out what it shares with those before it in its list:
//
//     byte    tag
//     byte    bits 0 to 1: its dot is 0 the last one, 1 the one before that, 2 new;
//             bits 2 to 7: how many bytes of the last element it begins with
//     bytes   the rest of its element
//     dot     if it is new
#pragma once

#include "crdt/merge.h"
#include "model/key_name.h"
#include "storage/engine.h"

namespace distkv::storage {

// A version of a cell.
struct RowName {
    crdt::Field field;
    model::Dot dot;

    bool operator==(const RowName&) const = default;
};

struct KeyChange {
    model::KeyName name;
    crdt::Effects effects;
    std::optional<crdt::Summary> summary;  // Set if it changed. An empty one is removed.
    // Versions that the present no longer needs (trim.h); a cell of `effects` may be among them.
    std::vector<RowName> superseded;

    bool operator==(const KeyChange&) const = default;
};

struct ChangeSet {
    std::vector<KeyChange> keys;

    bool operator==(const ChangeSet&) const = default;
};

// The encoding omits the space of the keys: each replica keeps them in its own.
inline constexpr ByteView kChangeSetHead = "\2";
void encode_change_set(const ChangeSet& changes, base::Encoder& out);
Bytes encode_change_set(const ChangeSet& changes);
Result<ChangeSet> decode_change_set(ByteView bytes,
                                    model::SpaceId space);  // Checks every cell.

// A KeyChange within an encoded set. Replicas apply it from there, and build no cells.
struct EncodedChange {
    SlotId slot;
    ByteView key;
    std::optional<ByteView> summary;
    ByteView cells;
    ByteView superseded;
};
// Adds the changes of an encoded set. Their summaries, cells and names are not checked yet.
Result<void> split_change_set(ByteView bytes, std::vector<EncodedChange>& into);
void encode_change(const EncodedChange& change, base::Encoder& out);

// Encodes changes while they are made, so that no KeyChange need be built. It can be used again
// after each end() and clear().
class ChangeEncoder {
public:
    void add(const crdt::Effect& effect);
    void supersede(crdt::Tag tag, ByteView element, const model::Dot& dot) {
        superseded_.add_name(tag, element, dot);
    }
    void add(std::span<const crdt::Effect> effects, std::span<const RowName> superseded);
    [[nodiscard]] std::size_t cells() const { return cells_.count; }
    [[nodiscard]] std::size_t bytes() const {
        return cells_.out.view().size() + superseded_.out.view().size();
    }

    // Appends the change to a set. `summary` is null unless it has changed.
    void end(const model::KeyName& name, const crdt::Summary* summary, base::Encoder& set);
    void clear();

private:
    struct List {
        void add_name(crdt::Tag tag, ByteView element, const model::Dot& dot);

        base::Encoder out;
        std::size_t count = 0;
        std::array<char, 63> shareable{};  // The beginning of the last element.
        std::size_t shareable_bytes = 0;
        model::Dot last;
        model::Dot earlier;
    };
    List cells_;
    List superseded_;
    base::Encoder summary_;
};

// Reads `cells` or `superseded` of an EncodedChange.
class RowReader {
public:
    explicit RowReader(ByteView list) : in_(list) {}

    [[nodiscard]] bool has_more() const { return !in_.rest().empty(); }
    Result<void> next_name();
    Result<ByteView> next_cell();  // Reads its name too.
    [[nodiscard]] const RowName& name() const { return name_; }

private:
    base::Decoder in_;
    RowName name_;
    model::Dot earlier_;  // The last dot that differs from that of `name_`.
};

// Checks all of the change, and adds its rows if there is a batch. That keeps the past: superseded
// versions stay until they are removed later.
Result<void> add_to(Batch* batch, model::SpaceId space, const EncodedChange& change);
// Checks the same, and adds nothing. `after_row` may pause, and an error from it ends the check.
Result<void> check_in_steps(const EncodedChange& change,
                            const std::function<Result<void>()>& after_row);

// Adds a set folded, if it has too many rows for the batch. Else returns false. The set must have
// been checked before it was proposed: a row that cannot be made stops the whole engine's writes.
bool add_folded(Batch& batch, model::SpaceId space, ByteView set,
                std::span<const EncodedChange> its_changes);

// Encodes the names of the superseded versions (no bytes if there are none), and removes versions
// by any number of such encodings.
//
//     varint slot, bytes key, bytes names
void encode_superseded(const EncodedChange& change, base::Encoder& out);
Result<void> remove_superseded(ByteView names, model::SpaceId space, Batch& batch);

// ---- Folded rows

// Rows of a batch that are not made yet, because making them would hold the reactor (decision 56).
// The engine makes them on another thread. Until then, a read of their keys "would block".
class FoldedRows {
public:
    // Adds the rows that the bytes stand for. Any thread may call it, more than once.
    using Unfold = std::function<Result<void>(ByteView bytes, Batch& into)>;

    // All rows belong to the keys of these changes.
    FoldedRows(model::SpaceId space, std::span<const EncodedChange> changes, Bytes bytes,
               Unfold unfold);

    // Whether some row may lie in the range, which is as storage::Range.
    [[nodiscard]] bool touches(ByteView from, ByteView until) const;
    [[nodiscard]] std::size_t bytes() const { return bytes_.size(); }
    Result<void> add_to(Batch& batch) const { return unfold_(bytes_, batch); }

private:
    Range span_;                       // From the first key to behind the last.
    std::vector<std::uint64_t> keys_;  // The hashes of their prefixes, in order.
    Bytes bytes_;
    Unfold unfold_;
};

}  // namespace distkv::storage
