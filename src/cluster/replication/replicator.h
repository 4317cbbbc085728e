// Replication between regions. Sends the committed entries of the homes that this node leads to
// their branches, in log order, and passes the entries from other regions to the branches led here.
//
//     home's leader ── batch: entries, "that is all", echo of your clock ──► branch's leader
//                   ◄── receipt: taken over up to, expected next, my clock ──  one entry of its log
//
// A branch that has nothing yet, or was away for longer than the log reaches back, first gets a
// full copy, piece by piece.
//
// Nothing is durable here. After a crash or a change of leader on either side, the home asks the
// branch for its position, and replication continues from there. Duplicates change nothing.
//
// A branch's data is as old as the last reading of its own clock that came back with "that is all".
// So no two clocks are compared.
//
// Each receipt is also checked against the home's own log (history.h).
#pragma once

#include "replication/active/exchange.h"
#include "replication/anti_entropy.h"
#include "replication/batch.h"
#include "replication/history.h"
#include "replication/relay.h"
#include "time/hlc.h"
#include "world/scope.h"

namespace distkv::replication {

// Where the log of a home stood at past moments. It tells how many writes lie above a stamp, and
// how old they are at most, without asking a wall clock.
class PositionHistory {
public:
    struct Step {
        MonoTime at{};
        std::uint64_t index = 0;  // Applied by then.
        Hlc newest;
    };

    // Old steps thin out, so the size is bounded.
    void add(const Step& step);
    // Returns the last step that had no write above the stamp.
    [[nodiscard]] std::optional<Step> before(Hlc stamp) const;

private:
    std::vector<Step> steps_;
};

// The receiving end: passes what homes send to the branches that are led here (receive.cc).
class Receiver {
public:
    Receiver(const Parts& parts, Packer& packer);  // Both must outlive it.

private:
    Task<Result<Bytes>> serve(Bytes batch);
    Task<Result<partition::BranchStatus>> take_part(Part part, Moment echo);
    [[nodiscard]] NotTaken not_taken(GroupId group) const;
    Task<Result<Bytes>> serve_copy(Bytes piece);

    const Parts& parts_;
    Packer& packer_;
};

class Replicator {
public:
    explicit Replicator(Parts parts);

    // Runs until it is cancelled. Also runs the relay for branches whose home is silent (relay.h).
    Task<void> run();

    // Returns the progress of a branch whose home is led here; nullopt for any other.
    [[nodiscard]] std::optional<partition::Progress> progress_of(GroupId follower) const;
    // The same, as if the branch had taken back its writes above `cut`; nullopt if that is unknown.
    [[nodiscard]] std::optional<partition::Progress> progress_of(GroupId follower, Hlc cut) const;

    [[nodiscard]] const Exchange& exchange() const { return exchange_; }
    [[nodiscard]] AntiEntropy& anti_entropy() { return anti_entropy_; }

private:
    // Replication to one branch, since this node became the leader of its home.
    struct Target {
        GroupId source;
        std::uint64_t term = 0;
        std::uint64_t life = 0;
        std::uint64_t epoch = 0;
        MonoTime current_at{};  // See partition::Progress.
        bool caught_up = false;
        Hlc closed;
        bool is_standby = false;
        // A twin gets the log as a branch does, but its receipts acknowledge no write.
        bool is_twin = false;
        MonoTime heard_at{};  // Of its last receipt that agreed with the log, or its copy.
        Hlc acknowledged;     // As last sent to the branch.
        NodeId leader;        // The branch's leader; 0: not known.
        NodeId refused;       // A node that denies leading the branch, though others say it does.
        NodeId led_by;        // The leader that `refused` named instead.
        std::optional<std::uint64_t> has;    // The branch's durable position, as last reported.
        std::optional<std::uint64_t> taken;  // The entries after this must stay in the log.
        std::optional<std::uint64_t> sent;  // Sent up to here. nullopt: ask first. 0: needs a copy.
        bool asks = false;                  // It is being asked for its position.
        bool copies = false;                // A copy is being sent.
        // After a copy, the log is kept whatever it costs while the branch lags by no more entries
        // than this. It is 0 once the branch has caught up, or has fallen further behind.
        std::uint64_t pinned_lag_max = 0;
        std::uint64_t round = 0;  // Grows when `sent` is reset, which voids the parts in flight.
        MonoTime again{};         // Send nothing before this time.
        MonoTime said_at{};       // When the last part was sent.
    };
    struct Window {  // The traffic to one node.
        int in_flight = 0;
        std::size_t bytes = 0;  // Bytes in flight.
        MonoTime sent_at{};
        Moment said;
        MonoTime heard_at{};  // When `said` arrived.
    };
    struct Sent {  // A part in flight, remembered for its receipt.
        NodeId to;
        GroupId group;
        GroupId source;
        std::uint64_t until = 0;
        std::uint64_t round = 0;
        std::uint64_t epoch = 0;
        MonoTime at{};
        std::optional<Hlc> last;  // Set if nothing more was committed then: the last write.
        Hlc closed;
    };

    Task<bool> round();
    void wake();
    [[nodiscard]] std::map<world::Address, std::vector<GroupId>> due();
    void find_leader(GroupId follower, Target& target) const;
    struct Packed {
        ReplicationBatch batch;
        std::vector<Sent> sent;  // One for each part.
        std::size_t bytes = 0;
    };
    Task<std::vector<Packed>> pack(world::Address at, const std::vector<GroupId>& followers);
    Task<std::optional<Part>> next_part(GroupId follower, std::size_t bytes_max);
    [[nodiscard]] std::optional<Hlc> add_promises(Part& part);
    Task<void> deliver(world::Address at, Packed packed);
    void take(const Sent& sent, const Taken& taken);
    void note_progress(const Sent& sent, const partition::BranchStatus& standing, Target& target);
    void rewind(const Sent& sent, const NotTaken& why, Target& target);
    void keep_logs();

    void begin_copies();
    Task<void> copy(GroupId follower, Target began);
    Task<Result<std::uint64_t>> copy_all(GroupId follower, const Target& began);
    Task<Result<void>> send(Piece piece);

    Parts parts_;
    std::map<GroupId, Target> targets_;             // By the group that follows.
    std::map<GroupId, PositionHistory> histories_;  // By the home.
    std::map<world::Address, Window> windows_;
    int copying_ = 0;
    HistoryCheck history_;
    Packer packer_;
    Receiver receiver_{parts_, packer_};
    Relay relay_;
    Exchange exchange_{parts_};
    AntiEntropy anti_entropy_{parts_};
    world::Scope under_way_;  // Declared last, so its tasks end before the members they use.
};

}  // namespace distkv::replication
