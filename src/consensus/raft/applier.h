// Hands committed entries to the owner, which applies them to its state machine.
//
// Each entry is handed out once and in order, and only when it is both committed and durable on
// this replica. So the state machine never runs ahead of the log from which a restart continues.
// Entries that are no longer in memory are fetched from the disk first. A snapshot may replace the
// log meanwhile, so what a fetch brings is compared with the log before it is used.
#pragma once

#include "raft/persistent_state.h"

namespace distkv::raft {

class Applier {
public:
    Applier(Context& context, const PersistentState& state, std::uint64_t applied)
        : context_(context), state_(state), applied_(applied), handed_(applied) {}

    [[nodiscard]] std::uint64_t applied() const { return applied_; }
    [[nodiscard]] std::uint64_t handed() const { return handed_; }

    // Hands out entries until Options::apply_bytes_max are waiting to be applied.
    void hand_out();
    void take(const Applied& applied);
    // Returns false if the entries cannot be used. A later tick then allows another fetch.
    bool take(Fetched& fetched);
    // The owner has installed a snapshot of the state at `index`.
    void skip_to(std::uint64_t index);

    void tick();
    [[nodiscard]] MonoTime next_tick() const { return fetch_again_; }

private:
    struct Handed {  // Entries handed to the owner to apply.
        std::uint64_t last = 0;
        std::size_t bytes = 0;
    };

    void hand_out(std::vector<Entry> entries);

    Context& context_;
    const PersistentState& state_;
    std::uint64_t applied_;
    std::uint64_t handed_;
    std::deque<Handed> handed_out_;
    std::size_t handed_bytes_ = 0;
    bool fetching_ = false;                   // Entries to apply are being read from the disk.
    MonoTime fetch_again_ = MonoTime::max();  // Set after a fetch has failed.
};

}  // namespace distkv::raft
