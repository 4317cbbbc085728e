// A test bench for a group of raft::Core objects, driven by lines of text. Nothing happens unless a
// line asks for it, so the same lines always give the same run. The lab provides each core's
// storage, state machine and network. docs/internals/raft-replay.md explains the language.
//
// All cores share one clock, which only `tick`, `wait` and `run` advance. Storage answers at once
// and entries are applied at once, unless a line holds them. Messages wait until a line delivers or
// drops them.
#pragma once

#include "base/rng.h"
#include "raft/core.h"
#include "raft/quorum_read.h"
#include "raft_lab/disk.h"
#include "raft_lab/letter.h"
#include "raft_lab/words.h"

namespace distkv::raft_lab {

inline constexpr std::size_t kLineBytesMax = 4096;
// These bound the work of one line. The line fails if it leaves more messages queued, or needs more
// deliveries.
inline constexpr std::size_t kLettersMax = 5000;
inline constexpr std::size_t kDeliveriesMax = 10'000;
inline constexpr std::uint64_t kTicksMax = 1000;
inline constexpr Duration kTick = std::chrono::milliseconds(10);

// The state of a core as the trace last showed it. The trace shows only changes.
struct Told {
    raft::Role role = raft::Role::kFollower;
    std::uint64_t term = 0;
    raft::ReplicaId vote;
    raft::ReplicaId leader;
    std::uint64_t commit = 0;
    raft::Position cut;
    std::vector<std::uint64_t> terms;
    std::uint64_t membership_index = 0;
    bool repairing = false;
    bool asleep = false;
    std::uint64_t ceiling = 0;
};

struct Reading {
    std::optional<std::uint64_t> index;      // The index to apply before answering, once known.
    std::optional<raft::QuorumRead> quorum;  // Only for a read that asks no leader.
};

struct Replica {
    Disk disk;
    std::optional<raft::Core> core;  // nullopt while the replica is down.
    bool lost_disk = false;
    bool holds_storage = false;
    bool holds_apply = false;
    std::uint64_t applied = 0;
    std::deque<raft::Entry> to_apply;
    std::map<std::uint64_t, Reading> reads;  // By ticket.
    Told told;
};

class Lab {
public:
    Lab();

    // Runs one line. An error says what was wrong and what would be right.
    Result<void> run(std::string_view line);

    // Returns what has happened since the last call, one event per line.
    std::vector<std::string> take_trace();

    // Returns one JSON object per core: that of status.h, or {"id":2,"role":"down"}.
    [[nodiscard]] std::vector<std::string> describe() const;

    // Returns whether the line is blank or only a comment.
    static bool says_nothing(std::string_view line);

    static std::vector<std::string_view> verb_names();

private:
    using Done = Result<void>;
    struct Verb;
    static std::span<const Verb> verbs();

    // lab.cc: runs the cores and carries out their effects
    void start(raft::ReplicaId id, const raft::Membership& membership);
    void boot(raft::ReplicaId id);
    void step(raft::ReplicaId id, raft::Input input);
    void drain(raft::ReplicaId id);
    void obey(raft::ReplicaId id, raft::Effects effects);
    void store(raft::ReplicaId id, std::vector<raft::Persist> persists);
    void write_oldest(raft::ReplicaId id);
    void apply_waiting(raft::ReplicaId id);
    void send_snapshot(raft::ReplicaId from, raft::ReplicaId to);
    Result<Replica*> up(raft::ReplicaId id);
    Result<Replica*> known(raft::ReplicaId id);
    Result<Replica*> next_up(Words& words, raft::ReplicaId& id);
    [[nodiscard]] std::string names() const;

    // told.cc: writes the trace
    void tell(std::string line);
    void tell(raft::ReplicaId id, const std::string& line);
    void tell_changes(raft::ReplicaId id);
    void tell_role(raft::ReplicaId id, const Told& now);
    void tell_log(raft::ReplicaId id, const Told& now);
    void tell_rest(raft::ReplicaId id, const Told& now);

    // group.cc: settings and membership
    Done cores(Words& words);
    Done voters(Words& words);
    Done set(Words& words);
    Done change(Words& words);
    Done begin(const raft::Membership& membership);

    // network.cc
    void send(raft::ReplicaId from, raft::ReplicaId to, Letter letter);
    void arrive(std::uint64_t number, bool keep);
    void arrive_at(raft::ReplicaId to, const Letter& letter);
    void lose(const Letter& letter);
    Done deliver(Words& words);
    Done copy(Words& words);
    Done drop(Words& words);
    Done deliver_all();
    Done partition(Words& words);
    Done cut(Words& words);
    Done heal(Words& words);
    Done mail(Words& words);
    Result<std::vector<std::uint64_t>> choose(Words& words, bool only_open);
    [[nodiscard]] std::optional<std::uint64_t> next_of_election() const;
    [[nodiscard]] bool is_cut(raft::ReplicaId from, raft::ReplicaId to) const;

    // crash.cc: storage and its faults
    Done hold(Words& words);
    Done persist(Words& words);
    Done refuse(Words& words);
    Done release(Words& words);
    Done again(Words& words);
    Done hold_apply(Words& words);
    Done apply(Words& words);
    Done crash(Words& words);
    Done restart(Words& words);
    Done compact(Words& words);
    Done damage(Words& words);
    Done lose_disk(Words& words);

    // ask.cc: what clients and owners ask for
    Done tick(Words& words);
    Done wait(Words& words);
    Done run_for(Words& words);
    Done campaign(Words& words);
    Done elect(Words& words);
    Done propose(Words& words);
    Done transfer(Words& words);
    Done ceiling(Words& words);
    Done forget(Words& words);
    Done sleep(Words& words);
    Done wake(Words& words);
    Done contact(Words& words);

    // reading.cc
    Done read(Words& words);
    void begin_quorum_read(raft::ReplicaId id, std::uint64_t ticket);
    void take_quorum_say(raft::ReplicaId id, raft::ReplicaId from, const QuorumSay& say);
    void take_read_ready(raft::ReplicaId id, const raft::ReadReady& ready);
    void finish_reads(raft::ReplicaId id);

    raft::Options options_;
    base::Rng rng_;
    MonoTime now_{std::chrono::seconds(10)};
    std::map<raft::ReplicaId, Replica> replicas_;
    std::deque<Letter> net_;
    std::set<std::pair<raft::ReplicaId, raft::ReplicaId>> cut_;
    std::uint64_t next_letter_ = 1;
    std::uint64_t next_ticket_ = 1;
    std::vector<std::string> trace_;
    bool nested_ = false;  // A message is being delivered, so trace lines are indented.
};

}  // namespace distkv::raft_lab
