// A hash, set, sorted set, list or stream in a workspace: elements with values, in the order of
// their *sort keys*. Every call takes logarithmic time, plus the time for what it returns.
//
//     type          element                      value     sort key
//     hash          field                        value     see FieldOrder
//     set           member                       empty     hash_prefix(), member
//     sorted set    member                       a score   score_prefix(), member
//     list          position (crdt/position.h)   value     the element
//     stream        what the stream chooses      value     the element
//
// Writes become the cells of `crdt`: set, added, or removed as observed. The key exists while it
// has elements. A collection holds no state, so several may be open on one key, for one command.
//
// A hash's field may have a lifetime (lifetimes.h). Once it has expired it is missing for all calls
// that name it. But until it is reaped it has a rank, and counts in size().
#pragma once

#include "commands/table.h"
#include "commands/workspace.h"
#include "crdt/field.h"

namespace distkv::commands {

// Four bytes. Hashes and sets are ordered by them, so that a number can be the cursor of a scan.
Bytes hash_prefix(std::uint32_t hash);
std::uint32_t hash_of_element(ByteView element);
// Eight bytes that sort as the scores do.
Bytes score_prefix(double score);
double score_of_prefix(ByteView sort_key);
Bytes expiry_prefix(std::uint64_t ms);
ByteView element_of(crdt::Type type, ByteView sort_key);

// The bounds of a *small* collection. Redis keeps one of this size in a compact form, whose order
// clients have come to rely on.
inline constexpr std::uint64_t kSmallElementsMax = 512;
inline constexpr std::uint64_t kSmallBytesMax = std::uint64_t{64} << 10;

struct Item {
    Bytes element;
    Bytes value;                   // Only items() reads it.
    double score = 0;              // In a sorted set.
    std::uint64_t expires_ms = 0;  // In a hash; read with the value. 0: it stays.
};

inline constexpr std::uint64_t kFieldExpiryMsMax = (std::uint64_t{1} << 46) - 1;  // As Redis.
// Returns 0 unless the part is a hash's field with a lifetime.
std::uint64_t expiry_of_field(const OpenKey& key, const Part& part);

class Collection {
public:
    // A missing key is an empty collection. Returns kInvalid (WRONGTYPE) for another type.
    static Result<Collection> open(Workspace& keys, ByteView key, crdt::Type type);

    [[nodiscard]] std::uint64_t size() const;
    [[nodiscard]] bool empty() const { return size() == 0; }
    [[nodiscard]] bool is_small() const;

    Result<model::MaybeBytes> get(ByteView element);
    Result<std::optional<Item>> find(ByteView field);
    Result<std::optional<double>> score(ByteView member);
    // Starts loading an element. Call it for each of many elements before reading any, so that they
    // come from the disk in one round.
    void want(ByteView element);

    // Returns how many elements have a lower sort key. Any bytes may be asked for.
    Result<std::uint64_t> rank(ByteView sort_key);
    // The rank must exist. The result is valid until the collection changes.
    Result<ByteView> element_at(std::uint64_t rank);
    // Return up to `count` elements from that rank on, ascending: without values, and with them.
    Result<std::vector<Item>> elements(std::uint64_t from, std::uint64_t count);
    Result<std::vector<Item>> items(std::uint64_t from, std::uint64_t count);

    // These three are about the expired fields that still have a rank.
    Result<std::uint64_t> count_expired();
    Result<std::vector<std::uint64_t>> ranks_of_expired();  // Ascending.
    [[nodiscard]] std::vector<Item> without_expired(std::vector<Item> items) const;

    // These return whether the size has changed. If something is not in memory they spoil the
    // workspace and return false, so that a loop over many elements finds all that is missing.
    Result<bool> put(ByteView element, ByteView value = {}, std::uint64_t expires_ms = 0);
    Result<bool> put_score(ByteView member, double score);  // Not NaN.
    Result<bool> remove(ByteView element);

    // Removes the items of a list or sorted set that have the ranks from that one on. They may come
    // in any order.
    Result<void> remove_ranks(std::uint64_t from, std::span<const Item> items);

    // Returns how many existed. If any did, notifies of the event, and of the key's deletion if
    // they were the last.
    Result<std::int64_t> remove_each(std::span<const ByteView> elements, char kind, ByteView event);

    // Writes an element under a newly made list position or stream id, without loading it first. A
    // load could never succeed: each retry would make another position, which again is not in
    // memory. No cell may exist under that name, not even a hidden one.
    Result<void> put_fresh(ByteView position, ByteView value);

    // The caller must have checked that the field is an integer and the sum fits, or that the new
    // score is not NaN.
    Result<void> add(ByteView field, std::int64_t by);
    Result<void> add_score(ByteView member, double by);
    Result<Bytes> add_fraction(ByteView field, double by);  // Returns the sum.

    // ---- For merges and sweeps, which also reach a type that a greater one hides

    Collection(Workspace& keys, OpenKey& key, crdt::Type type);

    // How the index and the summary count an element.
    struct Counted {
        model::MaybeBytes sort_key;  // nullopt: not at all. Empty for a field of a hash.
        std::uint64_t bytes = 0;
        std::uint64_t expires_ms = 0;
    };
    [[nodiscard]] Counted counted(const Part& part, ByteView element) const;
    // Updates the index and the summary from the element's cells. Returns whether the size has
    // changed. If `reorders` is false, the caller has already updated the index.
    Result<bool> recount(const Part& part, ByteView element, const Counted& before,
                         bool reorders = true);
    // Adds an element that has survived a deletion to the index, unless it is there already.
    Result<void> keep(ByteView element);
    // Removes a field that has expired.
    Result<void> reap(ByteView field);

private:
    [[nodiscard]] model::MaybeBytes value_in(const Part& part, ByteView element) const;
    template <class MakeEffects>
    Result<bool> change(ByteView element, const MakeEffects& make);
    template <class MakeEffects>
    Result<bool> write_cells(ByteView element, const MakeEffects& make, bool reorders = true);
    [[nodiscard]] bool has_passed(std::uint64_t expires_ms) const;

    Workspace* keys_;
    OpenKey* key_;
    crdt::Type type_;
    crdt::Tag tag_;
    bool existed_;
};

// Random elements of a collection, for HRANDFIELD, SRANDMEMBER, ZRANDMEMBER and SPOP. All elements
// are equally likely, and each pick takes logarithmic time.

// Reads the count of HRANDFIELD or SRANDMEMBER.
Result<std::int64_t> pick_count_in(ByteView word);

// Picks from the key of the command. A positive count asks for different elements, as far as there
// are so many. A negative count asks for exactly so many, which may repeat.
Result<std::vector<Bytes>> pick(Invocation& call, crdt::Type type, std::int64_t count);

// Answers one element of the command's key, or null.
Result<void> say_one_pick(Invocation& call, crdt::Type type);

using Members = std::vector<Bytes>;
// Sorts the members of a set by value if they are few and all are integers, as Redis answers them.
void sort_if_integers(Members& members);

}  // namespace distkv::commands
