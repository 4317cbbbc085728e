// What a leader has proposed and not yet applied: the keys as they will be. A command looks here
// before it looks in the store, so that commands need not wait for each other.
//
// An overlay belongs to one term of one leader. When the term ends, it is unknown which entries
// will commit, and the overlay is dropped.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "crdt/key_state.h"
#include "model/entry_header.h"
#include "model/key_name.h"

namespace distkv::partition {

class Overlay {
public:
    Overlay();
    ~Overlay();
    Overlay(Overlay&& other) noexcept;
    Overlay& operator=(Overlay&& other) noexcept;

    // Returns the core of a key, or one element, by its prefix in the store; nullopt if it is not
    // pending. The cells are packed (storage/packed_state.h), and valid until the next change.
    [[nodiscard]] std::optional<base::ByteView> find(base::ByteView prefix) const;
    void put(std::uint64_t index, base::ByteView prefix, const crdt::KeyState& cells);
    void put(std::uint64_t index, base::ByteView prefix, const crdt::Effect& only_cell);

    // Returns every pending key, with its core.
    using Cores = std::vector<std::pair<model::KeyName, crdt::KeyState>>;
    [[nodiscard]] base::Result<Cores> cores() const;

    // Records a pending request, so that a retry of it waits for it.
    void put(std::uint64_t index, const model::ProposalId& id);
    [[nodiscard]] std::optional<std::uint64_t> find(const model::ProposalId& id) const;

    // All entries up to this one are in the store now.
    void applied(std::uint64_t index);

    [[nodiscard]] bool empty() const;

private:
    struct Tables;
    std::unique_ptr<Tables> tables_;  // Hidden here because its hash maps are slow to compile.
};

}  // namespace distkv::partition
