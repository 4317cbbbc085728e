// A hash, set, sorted set, list or stream in a workspace: elements with values, in the order of
// their *sort keys*. Every call takes logarithmic time, plus the time for what it returns.
//
//     type          element                      value     sort key
//     hash          field                        value     see field_order.h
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

#include <optional>
#include <span>
#include <vector>

#include "commands/workspace.h"

namespace distkv::commands {

// Four bytes. Hashes and sets are ordered by them, so that a number can be the cursor of a scan.
base::Bytes hash_prefix(std::uint32_t hash);
std::uint32_t hash_of_element(base::ByteView element);
// Eight bytes that sort as the scores do.
base::Bytes score_prefix(double score);
base::Bytes expiry_prefix(std::uint64_t ms);
base::ByteView element_of(crdt::Type type, base::ByteView sort_key);

// The bounds of a *small* collection. Redis keeps one of this size in a compact form, whose order
// clients have come to rely on.
inline constexpr std::uint64_t kSmallElementsMax = 512;
inline constexpr std::uint64_t kSmallBytesMax = std::uint64_t{64} << 10;

struct Item {
    base::Bytes element;
    base::Bytes value;             // Only items() reads it.
    double score = 0;              // In a sorted set.
    std::uint64_t expires_ms = 0;  // In a hash; read with the value. 0: it stays.
};

inline constexpr std::uint64_t kFieldExpiryMsMax = (std::uint64_t{1} << 46) - 1;  // As Redis.
// Returns 0 unless the part is a hash's field with a lifetime.
std::uint64_t expiry_of_field(const OpenKey& key, const Part& part);

class Collection {
public:
    // A missing key is an empty collection. Returns kInvalid (WRONGTYPE) for another type.
    static base::Result<Collection> open(Workspace& keys, base::ByteView key, crdt::Type type);

    [[nodiscard]] std::uint64_t size() const;
    [[nodiscard]] bool empty() const { return size() == 0; }
    [[nodiscard]] bool is_small() const;

    base::Result<model::MaybeBytes> get(base::ByteView element);
    base::Result<std::optional<Item>> find(base::ByteView field);
    base::Result<std::optional<double>> score(base::ByteView member);
    // Call it for each of many elements before reading them: they then come from the disk together.
    void want(base::ByteView element);

    // Returns how many elements have a lower sort key. Any bytes may be asked for.
    base::Result<std::uint64_t> rank(base::ByteView sort_key);
    // The rank must exist. The result is valid until the collection changes.
    base::Result<base::ByteView> element_at(std::uint64_t rank);
    // Return up to `count` elements from that rank on, ascending: without values, and with them.
    base::Result<std::vector<Item>> elements(std::uint64_t from, std::uint64_t count);
    base::Result<std::vector<Item>> items(std::uint64_t from, std::uint64_t count);

    // These three are about the expired fields that still have a rank.
    base::Result<std::uint64_t> count_expired();
    base::Result<std::vector<std::uint64_t>> ranks_of_expired();  // Ascending.
    [[nodiscard]] std::vector<Item> without_expired(std::vector<Item> items) const;

    // These return whether the size has changed. If something is not in memory they spoil the
    // workspace and return false, so that a loop over many elements finds all that is missing.
    base::Result<bool> put(base::ByteView element, base::ByteView value = {},
                           std::uint64_t expires_ms = 0);
    base::Result<bool> put_score(base::ByteView member, double score);  // Not NaN.
    base::Result<bool> remove(base::ByteView element);

    // Removes the items of a list or sorted set that have the ranks from that one on. They may come
    // in any order.
    base::Result<void> remove_ranks(std::uint64_t from, std::span<const Item> items);

    // Returns how many existed. If any did, notifies of the event, and of the key's deletion if
    // they were the last.
    base::Result<std::int64_t> remove_each(std::span<const base::ByteView> elements, char kind,
                                           base::ByteView event);

    // Writes a list position or a stream's id that was just made, without loading it. Each new
    // attempt would make another one, and miss that. No value may be stored there, even hidden.
    base::Result<void> put_fresh(base::ByteView position, base::ByteView value);

    // The caller must have checked that the field is an integer and the sum fits, or that the new
    // score is not NaN.
    base::Result<void> add(base::ByteView field, std::int64_t by);
    base::Result<void> add_score(base::ByteView member, double by);
    base::Result<base::Bytes> add_fraction(base::ByteView field, double by);  // Returns the sum.

    // ---- For merges and sweeps, which also reach a type that a greater one hides

    Collection(Workspace& keys, OpenKey& key, crdt::Type type);

    // How the index and the summary count an element.
    struct Counted {
        model::MaybeBytes sort_key;  // nullopt: not at all. Empty for a field of a hash.
        std::uint64_t bytes = 0;
        std::uint64_t expires_ms = 0;
    };
    [[nodiscard]] Counted counted(const Part& part, base::ByteView element) const;
    // Makes both agree with the element's cells. Returns whether the size has changed. Without
    // `reorders`, the caller has changed the index already.
    base::Result<bool> recount(const Part& part, base::ByteView element, const Counted& before,
                               bool reorders = true);
    // Counts an element that shows, unless the index has it.
    base::Result<void> keep(base::ByteView element);
    // Removes a field that has expired.
    base::Result<void> reap(base::ByteView field);

private:
    [[nodiscard]] model::MaybeBytes value_in(const Part& part, base::ByteView element) const;
    template <class MakeEffects>
    base::Result<bool> change(base::ByteView element, const MakeEffects& make);
    template <class MakeEffects>
    base::Result<bool> write_cells(base::ByteView element, const MakeEffects& make,
                                   bool reorders = true);
    [[nodiscard]] bool has_passed(std::uint64_t expires_ms) const;

    Workspace* keys_;
    OpenKey* key_;
    crdt::Type type_;
    crdt::Tag tag_;
    bool existed_;
};

}  // namespace distkv::commands
