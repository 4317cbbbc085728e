// What the workloads of the active keyspace share. clients/merges.cc creates it.
#pragma once

#include "workloads/support/transactions.h"

namespace distkv::workloads {

inline constexpr const char* kMergedKeyspace = "merged";
inline constexpr std::uint64_t kMergedDatabase = 17;
inline constexpr std::uint64_t kMergedPartitions = 2;
inline constexpr const char* kMergedUser = "shopper";  // The keyspace is its own.

inline bool changes_modes(const ClusterRun& run) {
    return run.active && run.seed % 3 == 2;
}

inline bool has_merged_journal(const ClusterRun& run) {
    return run.active && run.seed % 5 != 0;
}

// Nothing is written after this time, so that all that is dead can be collected.
inline Duration merges_end_at(const ClusterRun& run) {
    return run.length - std::min<Duration>(std::chrono::minutes(1), run.length * 3 / 8);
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

    // Connects to that server, and reaches the keyspace by its name, by its number, or as its user.
    // A large `server`, such as a random one, chooses among these too.
    Task<bool> enter(RespClient& client, std::uint64_t server, std::string_view greeting = "PING");
};

}  // namespace distkv::workloads
