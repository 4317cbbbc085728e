// The fields of a hash that have a lifetime, in the order of their expiry. The lifetime itself is
// in the field's cell. This is a second tree (index.h), derived from those cells. Its sort keys are
// the expiry in 8 bytes, and the field. See docs/decisions/0055-lifetimes-of-fields.md.
#pragma once

#include "commands/collections/index.h"

namespace distkv::commands {

class Lifetimes {
public:
    // A key's trees are distinguished by type. Strings need no tree, so this one uses their type.
    static constexpr crdt::Type kTree = crdt::Type::kString;

    Lifetimes(Workspace& keys, OpenKey& key) : keys_(keys), key_(key), tree_(keys, key, kTree) {}

    struct Move {
        std::uint64_t from_ms = 0;  // 0: no lifetime.
        std::uint64_t to_ms = 0;
    };
    // Makes the tree, the summary and the decoded header follow a write to an element.
    Result<void> follow(ByteView field, Move move);
    Result<crdt::ExpiringFields> summarize();

    // These two are about fields that have expired, and are still stored.
    Result<std::uint64_t> count_expired();
    Result<std::vector<Bytes>> expired(std::uint64_t count_max);

private:
    Workspace& keys_;
    OpenKey& key_;
    Index tree_;
};

}  // namespace distkv::commands
