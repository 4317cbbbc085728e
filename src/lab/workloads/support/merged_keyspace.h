// What the workloads of the active keyspace share. clients/merges.cc creates it.
#pragma once

#include "workloads/support/transactions.h"

namespace distkv::workloads {

inline constexpr const char* kMergedKeyspace = "merged";

inline bool changes_modes(const ClusterRun& run) {
    return run.active && run.seed % 3 == 2;
}

// Nothing is written after this time, so that all that is dead can be collected.
inline time::Duration merges_end_at(const ClusterRun& run) {
    return run.length - std::min<time::Duration>(std::chrono::minutes(1), run.length * 3 / 8);
}

// Returns all cells and summaries of a replica, by key.
using KeyStates = std::map<Bytes, crdt::KeyState>;
Task<Result<KeyStates>> all_keys_of(partition::Store& store, partition::GroupState state);

class MergingApplication : public Application {
public:
    using Application::Application;

protected:
    [[nodiscard]] bool is_excused() const final { return false; }
    [[nodiscard]] bool has_ended() const { return bed_.now() > merges_end_at(run_); }

    Task<bool> enter(RespClient& client, std::uint64_t server, std::string_view greeting = "PING") {
        return connect(client, server, {{"SELECT", kMergedKeyspace}, split(greeting)});
    }
};

}  // namespace distkv::workloads
