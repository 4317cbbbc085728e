// A directory that is checked after every command. It must be consistent. It must also equal a twin
// that was encoded and decoded after the previous command.
#pragma once

#include "directory/state.h"

namespace distkv::directory::test {

using Snapshot = std::shared_ptr<const State>;

class History {
public:
    History();

    // Applies a command that changes something twice. The second time must change nothing.
    Result<Answer> apply(const Command& command);

    [[nodiscard]] const State& now() const { return *versions_.back(); }

    // Returns all states so far, starting with the empty one.
    [[nodiscard]] const std::vector<Snapshot>& versions() const { return versions_; }
    [[nodiscard]] std::size_t newest() const { return versions_.size() - 1; }

    [[nodiscard]] const std::vector<std::string>& violations() const { return violations_; }
    void complain(const std::string& what);

private:
    struct Given {
        GroupId group;
        NodeId node;
        bool gone = false;
        bool is_sound_voter = false;
        bool erased = false;
    };

    void watch(const Command& command);
    void watch_replicas(const Contents& contents);
    void watch_partitions(const Contents& contents);
    void take(ReplicaId id, const Given& now, std::set<ReplicaId>& seen);

    State state_;
    State twin_;
    std::vector<Snapshot> versions_;
    std::map<ReplicaId, Given> given_;
    std::map<GroupId, Branch> latest_;
    std::vector<std::string> violations_;
};

// ---- Directories for tests ------------------------------------------------------------------

MemberInfo info_of(std::uint64_t number, std::uint64_t feature_level = 3);
Incarnation incarnation_of(std::uint64_t number);
Hlc at(std::uint64_t number);
Join join_of(std::uint64_t number, std::string region = "home");

// Founds a cluster with node 1 and a default keyspace.
Bootstrap bootstrap_of(std::uint64_t partitions, std::uint64_t replication_factor);

// Returns a cluster with that many active nodes, each in a rack of its own.
State cluster_of(std::uint64_t nodes, std::uint64_t partitions = 1,
                 std::uint64_t replication_factor = 3);

// ---- What tests expect of a command ---------------------------------------------------------

// It succeeds, and leaves the directory consistent.
Answer done(State& state, const Command& command);
// It succeeds, and changes nothing.
void unchanged(State& state, const Command& command);
// It changes something, and nothing when it is repeated.
void done_once(State& state, const Command& command);
// It is refused with `text` in its error, and changes nothing.
void refused(State& state, const Command& command, Errc code, std::string_view text);

}  // namespace distkv::directory::test
