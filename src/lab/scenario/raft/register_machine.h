// The state machine of simulated groups: a map of registers, simple enough to check. It keeps a
// running checksum of all applied entries, so that two states at the same mark can be compared.
#pragma once

#include "history/linearizability.h"
#include "multiraft/blob_machine.h"

namespace distkv::scenario {

struct RegisterCommand {
    history::OpKind kind = history::OpKind::kWrite;
    std::uint64_t key = 0;
    history::Value from{};
    history::Value to{};
};

Bytes encode(const RegisterCommand& command);
Result<RegisterCommand> decode_command(ByteView bytes);

class RegisterMachine : public multiraft::BlobMachine {
public:
    struct Watch {
        // An entry was applied, and gave this sum.
        std::function<void(const raft::Entry& entry, std::uint32_t sum)> applied;
        // Returns whether the machine accepts entries now. If not, the host must offer them again.
        std::function<bool()> has_room;
        // A whole state was read from a file, or from a snapshot.
        std::function<void(const multiraft::Mark& mark, std::uint32_t sum)> loaded;
    };
    RegisterMachine(World& world, std::string path, Watch watch)
        : BlobMachine(world, std::move(path)), world_(world), watch_(std::move(watch)) {}

    Task<Result<multiraft::Mark>> open() override;
    Result<void> apply(std::span<const raft::Entry> entries, const multiraft::Mark& after) override;
    Task<Result<void>> load(multiraft::Source& source, const multiraft::Mark& mark) override;

    [[nodiscard]] history::Value get(std::uint64_t key) const;

    // Returns whether the compare-and-set at this index succeeded. Returns nullopt if the index is
    // too old, or this replica did not apply it itself.
    [[nodiscard]] std::optional<bool> swapped(std::uint64_t index) const;

protected:
    void clear() override;
    void apply_one(const raft::Entry& entry) override;
    [[nodiscard]] Bytes encode() const override;
    Result<void> decode(ByteView state) override;

private:
    World& world_;
    Watch watch_;
    std::map<std::uint64_t, std::uint64_t> registers_;
    std::uint32_t sum_ = 0;
    std::map<std::uint64_t, bool> swapped_;  // Not part of the state.
};

}  // namespace distkv::scenario
