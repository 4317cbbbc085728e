// The state machine of the directory's group: applies commands to the copy, in log order.
#pragma once

#include "control/directory_copy.h"
#include "multiraft/blob_machine.h"

namespace distkv::control {

class DirectoryMachine : public multiraft::BlobMachine {
public:
    DirectoryMachine(World& world, std::string path, DirectoryCopy& copy, std::uint64_t level_known)
        : BlobMachine(world, std::move(path)), copy_(copy), level_known_(level_known) {}

    // kInvalid, kCorrupt: this node does not know a command. Skipping it would make this copy
    // differ from all others, so the node cannot go on.
    Result<void> apply(std::span<const raft::Entry> entries, const multiraft::Mark& after) override;

protected:
    void clear() override { copy_.reset(); }
    void apply_one(const raft::Entry& entry) override;
    [[nodiscard]] Bytes encode() const override { return copy_.state().encode(); }
    Result<void> decode(ByteView state) override;

private:
    DirectoryCopy& copy_;
    std::uint64_t level_known_;
};

}  // namespace distkv::control
