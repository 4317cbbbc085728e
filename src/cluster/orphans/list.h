// The orphans of one keyspace. They are ordinary keys of a second keyspace, "_orphans.<id>", which
// has the same regions. Each change waits until two regions have it.
//
//     <id>          the orphan (orphan.h)
//     value:<id>    its whole value, if that is long
//
// Resolved orphans stay, because another branch may list the same write much later.
#pragma once

#include "orphans/orphan.h"
#include "orphans/parts.h"

namespace distkv::orphans {

struct Listed : Orphan {
    KeyspaceId keyspace;
    model::Version version;  // The version of its entry in the list.
};

// Returns the keyspace whose orphans this one lists, if it is a list.
std::optional<KeyspaceId> listed_by(const directory::Keyspace& list);

class List {
public:
    static constexpr std::size_t kShortValueBytes = 1024;

    // Returns the lists in this node's copy of the directory, but for those pinned to other
    // regions. The parts must outlive the lists.
    static std::vector<List> all(const Parts& parts);
    // A new list gets its home where that branch has its home. If the branch is about to become the
    // home, changes must not be strong: no second region may be left.
    static Task<Result<List>> find_or_make(const Parts& parts, GroupId branch, bool is_strong);

    [[nodiscard]] KeyspaceId keyspace() const { return keyspace_; }
    [[nodiscard]] KeyspaceId own_keyspace() const { return own_; }

    // Leaves entries that exist as they are.
    Task<Result<void>> add(std::span<const Orphan> orphans) const;
    // Returns the orphans, oldest first.
    Task<Result<std::vector<Listed>>> read() const;
    Task<Result<Bytes>> whole_value(const Orphan& orphan) const;
    // Changes all entries or none. Returns false if one has changed since it was read.
    Task<Result<bool>> save(std::span<Listed> orphans) const;
    Task<Result<void>> remove(std::span<const Listed> orphans) const;

private:
    List(const Parts& parts, KeyspaceId keyspace, KeyspaceId own, bool is_strong = true)
        : parts_(&parts), keyspace_(keyspace), own_(own), is_strong_(is_strong) {}

    Task<Result<model::Reply>> ask(std::vector<model::Op> ops,
                                   std::vector<model::Watched> watched) const;
    Task<Result<void>> write_in_batches(std::vector<model::Op> ops) const;
    Task<Result<void>> read_into(std::span<const model::Op> gets, std::vector<Listed>& all) const;

    const Parts* parts_;
    KeyspaceId keyspace_;
    KeyspaceId own_;
    bool is_strong_;
};

// Returns the orphans of all keyspaces, resolved ones too.
Task<Result<std::vector<Listed>>> list_all(Parts parts);

}  // namespace distkv::orphans
