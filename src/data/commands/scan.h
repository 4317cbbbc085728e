// The words of SCAN and its relatives, and the pages of HSCAN, SSCAN and ZSCAN.
//
// A small collection (collection.h) is one page, whatever the cursor says, as in Redis.
//
// Larger hashes and sets are ordered by a hash of each element, and a cursor is the hash at which
// to go on. A page never ends between equal hashes. So an element that is there from the first page
// to the last comes once, and a second time only if the collection becomes small meanwhile.
//
// A score and a member do not fit into a cursor. So the cursor of a sorted set is the number of the
// leaf of its index at which to go on. A leaf that splits keeps its lower half, and the scan begins
// anew if the leaf is gone. So a member that keeps its score all the time comes at least once.
#pragma once

#include "base/glob.h"
#include "commands/table.h"
#include "crdt/field.h"

namespace distkv::commands {

// Takes all 64 bits, as Redis does. DistKV's own cursors have 46 (model/scan.h).
Result<std::uint64_t> cursor_in(ByteView word);

struct ScanOptions {
    std::optional<std::size_t> count;  // Capped at what a page may hold.
    std::optional<base::Glob> pattern;
    std::optional<std::string> type;  // In lower case.
    bool only_names = false;          // NOVALUES, or NOSCORES.
};
// Reads the words after the cursor. `scanned` is kNone for a keyspace, which alone takes TYPE.
Result<ScanOptions> scan_options_in(wire::RespArguments words, crdt::Type scanned);

// Returns what it costs to match so many bytes, for Workspace::count_walked().
std::uint64_t elements_to_match(const base::Glob& pattern, std::uint64_t bytes);

// Answers "HSCAN key cursor ...", or the same of SSCAN or ZSCAN.
Result<void> scan_collection(Invocation& call, crdt::Type type);
template <crdt::Type kType>
Result<void> scan_of(Invocation& call) {
    return scan_collection(call, kType);
}

}  // namespace distkv::commands
