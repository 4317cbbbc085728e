// What lists and sorted sets have in common: ranges of ranks, walks in pages, and pops at both
// ends.
#pragma once

#include "commands/collections/collection.h"

namespace distkv::commands {

enum class End : std::uint8_t { kFirst, kLast };

// Elements that follow each other in a collection.
struct Ranks {
    std::uint64_t from = 0;
    std::uint64_t count = 0;

    // Cuts up to `most` ranks off at that end, and returns them.
    Ranks take(End end, std::uint64_t most);
    [[nodiscard]] Ranks first(std::uint64_t most) const {
        return Ranks(*this).take(End::kFirst, most);
    }
    [[nodiscard]] Ranks last(std::uint64_t most) const {
        return Ranks(*this).take(End::kLast, most);
    }
};

// A range as a client writes it: both ends are included, and -1 is the last element.
struct Indexes {
    std::int64_t first = 0;
    std::int64_t last = -1;

    static Result<Indexes> in(ByteView first, ByteView last);
    [[nodiscard]] Ranks among(std::uint64_t size) const;
};

// Returns the items of these ranks, beginning at that end.
Result<std::vector<Item>> read_from(End end, Collection& collection, Ranks ranks);

// Reads ranks in pages that grow, so that a search which ends early has loaded little.
class Walk {
public:
    Walk(Collection collection, Ranks ranks, End from = End::kFirst)
        : collection_(collection), rest_(ranks), from_(from) {}

    [[nodiscard]] bool is_over() const { return rest_.count == 0; }
    Result<std::vector<Item>> next_page();

private:
    Collection collection_;
    Ranks rest_;
    End from_;
    std::uint64_t page_size_ = 4;
};

// Reads a number that is at least `least`. Any other word is refused with `error`.
Result<std::uint64_t> count_in(ByteView word, std::int64_t least, ByteView error);
inline constexpr ByteView kNotPositive = "ERR value is out of range, must be positive";

std::uint64_t magnitude_of(std::int64_t number);

struct Popped {
    ByteView key;
    std::vector<Item> items;  // Empty if there was nothing to pop.
};

// One of the two types, with the words that Redis has for it.
struct Ordered {
    crdt::Type type;
    char event_kind;
    std::array<ByteView, 2> ends;
    std::array<ByteView, 2> pop_events;

    Result<Collection> open(Invocation& call, ByteView key) const;
    [[nodiscard]] Result<End> end_in(ByteView word) const;

    // Notifies of the event, and of the key's deletion if that was its last element.
    Result<void> notify_of_removal(Invocation& call, ByteView event, ByteView key) const;
    // Removing all elements deletes the key, which costs the same whatever its size.
    Result<void> remove(Invocation& call, ByteView key, Ranks ranks) const;

    // Pops up to `count` elements of the first of the keys that has some.
    Result<Popped> pop(Invocation& call, wire::RespArguments keys, End end,
                       std::uint64_t count) const;
    // The next two read the command's words. If they find nothing they write the reply, too.
    // BLPOP and the like: key... timeout
    Result<Popped> pop_or_wait(Invocation& call, End end) const;
    // LMPOP and the like: [timeout] numkeys key... end [COUNT count]
    Result<Popped> pop_many(Invocation& call, bool blocks) const;
};

}  // namespace distkv::commands
