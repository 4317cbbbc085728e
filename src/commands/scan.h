// The words of SCAN and its relatives, and the pages of HSCAN and SSCAN.
//
// Hashes and sets are ordered by a hash of each element, and a cursor is the hash at which to go
// on. A page never ends between equal hashes. So an element that is there from the first page to
// the last comes exactly once, whatever else is written meanwhile.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "commands/table.h"
#include "crdt/field.h"

namespace distkv::commands {

// Cursors use all 64 bits, so these are not RESP's integers.
base::Result<std::uint64_t> cursor_in(base::ByteView word);

struct ScanOptions {
    std::optional<std::size_t> count;  // Cut to what a page may hold.
    std::optional<base::ByteView> pattern;
    std::optional<std::string> type;  // In small letters.
};
// Reads the words behind the cursor. Only the scan of a keyspace takes TYPE.
base::Result<ScanOptions> scan_options_in(wire::RespArguments words, bool takes_type);

// Answers "HSCAN key cursor ..." or "SSCAN key cursor ...".
base::Result<void> scan_collection(Invocation& call, crdt::Type type);

}  // namespace distkv::commands
