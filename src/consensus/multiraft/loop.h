// The loop steps the cores and carries out their effects. A pass takes the groups that have work,
// and ends with one append to the shared log and one frame for each peer.
//
// A core hears of a write only when it is durable or has failed, and before anything else is
// written. Every input that may wake a core or change its role must go through the loop.
#pragma once

#include <queue>

#include "multiraft/frame.h"
#include "multiraft/fwd.h"
#include "multiraft/group_view.h"
#include "wal/log.h"

namespace distkv::multiraft {

// Counts and logs won elections: a line for each group, or one line for all if there are many, as
// after the death of a node that led hundreds.
class Elections {
public:
    struct PerGroup {
        std::uint64_t led_term = 0;  // The term in which this replica leads; 0: it does not.
        std::optional<MonoTime> leaderless_since;
    };

    explicit Elections(Context& host) : host_(host) {}

    void after_step(Group& group);
    // Writes the lines that are due. Call it regularly.
    void report();

private:
    struct Won {
        MonoTime at{};
        GroupId group;
        std::uint64_t term = 0;
        Duration took{};
    };

    Context& host_;
    std::vector<Won> unreported_;
};

// Reads durable entries, committed or not.
Task<Result<std::vector<raft::Entry>>> read_entries(wal::Log& log, GroupId id, raft::Fetch what);

class Loop {
public:
    struct PerGroup {
        bool is_ready = false;                // It is in `ready_`.
        MonoTime timer_at = MonoTime::max();  // Its only valid entry in `timers_`.
        std::size_t writes_in_flight = 0;
        // The Note::kPromises values that were last handed to the log; nullopt if it refused them.
        std::optional<Hlc> ceiling_written;
        std::optional<raft::Position> repair_written;
        std::vector<raft::Entry> to_apply;  // Committed entries that follow Group::applied.
        MonoTime apply_again{};  // The machine had no room, and is left alone until then.
    };

    Loop(Context& host, Elections& elections, Sleep& sleep, Snapshots& snapshots,
         Retention& retention, Replicas& replicas);

    // Runs until end() or fail().
    Task<Result<void>> run();
    void end();
    void fail(Error why);

    // Takes on a new group, whose log holds `state`.
    void add(Group& group, const raft::HardState& state);

    // These give a core an input. The next pass carries out its effects.
    void step(Group& group, raft::Input input);
    void take(world::Address from, GroupMessage& item);
    // These do the same for a caller, and so also keep the group awake.
    void request(Group& group, raft::Input input);
    Result<raft::Position> propose(Group& group, raft::Body body);

    // Has the next pass look at the group.
    void make_ready(Group& group);

    // Hands records to the log that no core waits for.
    void write(std::vector<wal::Record> records);

    [[nodiscard]] world::Signal& leads_more() { return leads_more_; }

private:
    struct Write {  // A raft::Persist that waits for the log's answer.
        GroupId group;
        std::uint64_t life = 0;
        std::uint64_t sequence = 0;
        raft::Position last{};
        bool installs = false;
    };
    struct Batch {
        void add(wal::Record record);

        std::vector<wal::Record> records{};
        std::vector<Write> writes{};
        std::size_t bytes = 0;
    };
    struct Completed {
        std::vector<Write> writes;
        Result<void> outcome;
    };
    using Timer = std::pair<MonoTime, GroupId>;

    // Inputs and timers.
    Task<Result<void>> wait_for_work();
    void after_step(Group& group);
    void set_timer(Group& group);
    void fire_timers();
    [[nodiscard]] bool trim_to_room(const Group& group, raft::Message& message) const;
    void refuse_future(world::Address from, const Group& group, raft::Message& message);

    // Effects.
    void pass();
    void drain(Group& group, Batch& batch);
    void obey(Group& group, raft::Effects effects, Batch& batch);
    void persist(Group& group, const raft::Persist& persist, Batch& batch);
    void submit(Batch& batch);
    void take_completed();
    void apply(Group& group);
    Task<void> fetch(Group& group, raft::Fetch what);

    Context& host_;
    Elections& elections_;
    Sleep& sleep_;
    Snapshots& snapshots_;
    Retention& retention_;
    Replicas& replicas_;
    std::deque<GroupId> ready_;
    std::priority_queue<Timer, std::vector<Timer>, std::greater<>> timers_;
    std::deque<Completed> completed_;  // The log's answers that the cores have not heard yet.
    MonoTime warn_again_{};
    bool ended_ = false;
    std::optional<Error> failed_;
    world::Signal work_;
    world::Signal leads_more_;
};

}  // namespace distkv::multiraft
