// A machine with a small state, such as the directory. The state lives in
// memory and in one file, which each flush replaces as a whole.
#pragma once

#include "multiraft/machine.h"
#include "world/world.h"

namespace distkv::multiraft {

class BlobMachine : public Machine {
public:
    BlobMachine(World& world, std::string path) : world_(world), path_(std::move(path)) {}

    Task<Result<Mark>> open() override;
    Result<void> apply(std::span<const raft::Entry> entries, const Mark& after) override;
    Task<Result<Mark>> flush() override;
    Task<Result<Mark>> save(Sink& sink) override;
    Task<Result<void>> load(Source& source, const Mark& mark) override;
    Task<Result<void>> destroy() override;

    [[nodiscard]] const Mark& mark() const { return mark_; }

protected:
    virtual void clear() = 0;
    virtual void apply_one(const raft::Entry& entry) = 0;  // Gets only kNormal entries.
    [[nodiscard]] virtual Bytes encode() const = 0;
    virtual Result<void> decode(ByteView state) = 0;  // Called after clear().

private:
    [[nodiscard]] Bytes encode_whole() const;
    // If `said` is not null, the mark in the file must equal it.
    Result<void> decode_whole(ByteView file, const Mark* said);

    World& world_;
    std::string path_;
    Mark mark_;
};

}  // namespace distkv::multiraft
