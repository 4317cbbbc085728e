// This node's copy of the directory, as far as its replica of the directory's group has applied it.
//
// Within one life a copy only becomes newer. When the replica restarts (with the process, or after
// damage was found), it goes back to what it has flushed and catches up again: that is a new life.
//
// Each reactor has a copy. The first one tells the others of every change, in order.
#pragma once

#include "directory/state.h"
#include "multiraft/blob_machine.h"
#include "world/counterparts.h"
#include "world/signal.h"
#include "world/world.h"

namespace distkv::control {

// A read of the directory permits the homes that it names to answer for this long from its start.
// That outlasts an election of the directory between the farthest places on Earth: 4.2 s of silence
// and four round trips of 350 ms, beside the pauses between reads.
inline constexpr Duration kDirectoryPermission = std::chrono::seconds(8);

class DirectoryCopy {
public:
    explicit DirectoryCopy(World& world) : changed_(world.scheduler()), others_(world, *this) {}
    DirectoryCopy(const DirectoryCopy&) = delete;
    DirectoryCopy& operator=(const DirectoryCopy&) = delete;

    [[nodiscard]] const directory::State& state() const { return state_; }
    [[nodiscard]] std::uint64_t life() const { return life_; }

    // The level of the formats that all nodes can read, as known here (model/feature_level.h).
    [[nodiscard]] std::uint64_t feature_level() const {
        return std::max<std::uint64_t>(1, state_.cluster().feature_level);
    }
    [[nodiscard]] world::Signal::Wait changed() { return changed_.wait(); }

    // Returns the result of the command at this index; nullopt if too old, or not applied here.
    [[nodiscard]] std::optional<Result<directory::Answer>> answer_at(std::uint64_t index) const;

    // Notes that the copy has all that the directory had decided at that moment.
    void note_current(MonoTime at);
    [[nodiscard]] bool was_current_since(MonoTime at) const {
        return permits_until_ >= at + kDirectoryPermission;
    }
    [[nodiscard]] bool permits(GroupId home, std::uint64_t epoch, MonoTime now) const;

    // The first reactor calls this once all have a copy.
    void share();

    // These three are for DirectoryMachine only.
    void reset();
    void replace(directory::State state);
    void apply(std::uint64_t index, const directory::Command& command);

private:
    directory::State state_;
    std::uint64_t life_ = 1;
    MonoTime permits_until_ = MonoTime::min();
    std::map<std::uint64_t, Result<directory::Answer>> answers_;  // The last few, by index.
    world::Signal changed_;
    bool is_shared_ = false;
    world::Counterparts<DirectoryCopy> others_;
};

// The state machine of the directory's group: applies commands to the copy, in log order.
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
