// The commands on keys, one row each. Sessions dispatch by these rows and tell clients about them;
// partitions and scripts evaluate by them. A command is done in one of two ways:
//
//     MakePlan   its words become actions on single keys (plan.h), which HTTP uses too
//     Run        its words travel to the partition as a model::Call, and a function runs there
#pragma once

#include "commands/blocking.h"
#include "commands/plan.h"

namespace distkv::commands {

class Workspace;

// One command while it runs. The words have the row's arity.
struct Invocation {
    Workspace& keys;
    wire::RespArguments words;
    wire::RespWriter& out;
    // A blocking command that finds nothing sets this, and replies as if it had timed out.
    std::optional<Wait> wait = {};
    bool has_waited = false;  // This member and the next two are copied from the model::Call.
    std::span<const model::Audience> audiences = {};
    ByteView rights = {};
};
// Writes one reply, or returns kInvalid with Redis's text before it has changed anything. It may be
// run again from the start, so it must have no effect outside the workspace.
using Run = Result<void> (*)(Invocation& call);

// Subcommands have rows of their own, "client|id".
struct Container {};

namespace flag {
inline constexpr unsigned kWrite = 1;     // It may change a key.
inline constexpr unsigned kReadonly = 2;  // It reads keys, and changes none.
inline constexpr unsigned kDenyOom = 4;   // It may need room, so it is refused when there is none.
inline constexpr unsigned kFast = 8;  // As Redis marks it, for COMMAND and the ACL category @fast.
inline constexpr unsigned kNoMulti = 16;    // Refused inside of a transaction.
inline constexpr unsigned kNotQueued = 32;  // Executed at once inside a transaction.
inline constexpr unsigned kAdmin = 64;
inline constexpr unsigned kBlocking = 128;
inline constexpr unsigned kNoScript = 256;
inline constexpr unsigned kAnyKeys = 512;  // It may touch keys that its words do not name.
// Its keys are the names of hidden keys (model/hidden.h). No other command may open those.
inline constexpr unsigned kHidden = 1024;
inline constexpr unsigned kActiveOnly = 2048;  // A primary keyspace refuses it.
inline constexpr unsigned kInternal = 4096;    // Only nodes send it. Clients do not know its name.
}  // namespace flag

// Positions of the words that are keys; the last may be counted from the end (-1). 0: none.
struct KeyWords {
    int first = 0;
    int last = 0;
    int step = 0;  // The distance between keys, also among the words that `find` returns.
    // Returns further keys, whose positions depend on the words; none if the words are wrong.
    wire::RespArguments (*find)(wire::RespArguments words) = nullptr;

    [[nodiscard]] std::vector<ByteView> in(wire::RespArguments words) const;
};
inline constexpr KeyWords kNoKeys{};
inline constexpr KeyWords kOneKey{.first = 1, .last = 1, .step = 1};
inline constexpr KeyWords kTwoKeys{.first = 1, .last = 2, .step = 1};
inline constexpr KeyWords kManyKeys{.first = 1, .last = -1, .step = 1};
inline constexpr KeyWords kPairs{.first = 1, .last = -1, .step = 2};
inline constexpr KeyWords kKeyOfSubcommand{.first = 2, .last = 2, .step = 1};
inline constexpr KeyWords kKeysThenTimeout{.first = 1, .last = -2, .step = 1};

// For `find`: the first or the second argument says how many keys follow it.
wire::RespArguments keys_counted_by_first(wire::RespArguments words);
wire::RespArguments keys_counted_by_second(wire::RespArguments words);

template <class How>
struct Row {
    ByteView name;     // In lower case.
    int arity;         // Counts all words; negative means at least that many.
    unsigned flags;    // Those of the namespace `flag`.
    KeyWords keys;     // Which words are keys: kOneKey, or one of its neighbours above.
    ByteView group;    // As Redis's documentation groups commands.
    ByteView since;    // The version of Redis that added it; "-" for a command of DistKV.
    ByteView summary;  // One sentence, for COMMAND DOCS and the reference page.
    How how;

    [[nodiscard]] bool takes(std::size_t words) const {
        return arity >= 0 ? words == static_cast<std::size_t>(arity)
                          : words >= static_cast<std::size_t>(-arity);
    }
};
using Command = Row<std::variant<Container, MakePlan, Run>>;

inline constexpr std::size_t kNameBytesMax = 32;

// Rows in the order of their names, and a hash table that finds them, ignoring case.
template <class Each>
class Table {
public:
    explicit Table(std::vector<Each> rows) : rows_(std::move(rows)) {
        std::ranges::sort(rows_, {}, &Each::name);
        for (const Each& row : rows_) {
            places_[place_of(row.name)] = &row;
        }
    }
    Table(const Table&) = delete;
    Table& operator=(const Table&) = delete;

    [[nodiscard]] std::span<const Each> all() const { return rows_; }
    [[nodiscard]] const Each* find(ByteView name) const {
        return name.size() > kNameBytesMax ? nullptr : places_[place_of(name)];
    }
    // Returns the row that the words ask for, a subcommand where there are some; else null.
    [[nodiscard]] const Each* row_for(wire::RespArguments words) const {
        const Each* const row = words.empty() ? nullptr : find(words[0]);
        if (row == nullptr || row->name.contains('|')) {
            return nullptr;
        }
        return words.size() < 2 || subcommands_of(*row).empty()
                   ? row
                   : find(Bytes(row->name) + "|" + Bytes(words[1].substr(0, kNameBytesMax)));
    }
    [[nodiscard]] std::span<const Each> subcommands_of(const Each& row) const {
        const std::size_t bar = row.name.size();
        const Each* last = &row + 1;
        while (last != std::to_address(rows_.end()) && last->name.size() > bar &&
               last->name[bar] == '|' && last->name.starts_with(row.name)) {
            ++last;
        }
        return {&row + 1, last};
    }

private:
    [[nodiscard]] std::size_t place_of(ByteView name) const {
        const auto small = [](char c) {
            return c >= 'A' && c <= 'Z' ? static_cast<char>(c | ' ') : c;
        };
        std::size_t hash = 0;
        for (const char each : name) {
            hash = (hash * 31) + static_cast<unsigned char>(small(each));
        }
        for (;; ++hash) {
            const Each* const row = places_[hash % places_.size()];
            if (row == nullptr || std::ranges::equal(name, row->name, {}, small)) {
                return hash % places_.size();
            }
        }
    }

    std::vector<Each> rows_;
    std::array<const Each*, 2048> places_{};  // Redis has fewer than 400 commands.
};

const Table<Command>& table();

// For the words of a model::Call, which have passed the gate (gate.h).
inline const Command* row_for(wire::RespArguments words) {
    return table().row_for(words);
}
std::unexpected<Error> wrong_arity(ByteView name);
// Redis's error for a subcommand whose arity fits its row, but whose options do not.
std::unexpected<Error> wrong_subcommand_words(wire::RespArguments words);

// Returns the operation that runs these words at the partition of their first key.
model::Op call_of(wire::RespArguments words, unsigned flags, const KeyWords& keys,
                  wire::RespVersion version);

// Returns the keys that the operation names. A script may use others too.
std::vector<ByteView> keys_named_by(const model::Op& op);

}  // namespace distkv::commands
