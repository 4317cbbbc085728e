// The base of workloads whose clients check replies against a model. A model does not know which
// writes a lossy failover has removed, so in a run with one only the findings from before it count
// (docs/decisions/0065-mixed-swarms.md).
//
// A client's machine may crash at any moment, so a client records each request before it sends it.
#pragma once

#include "workloads/support/resp_client.h"
#include "workloads/workload.h"

namespace distkv::workloads {

using Words = std::vector<std::string>;
using Replies = std::vector<Result<wire::RespValue>>;

Words split(std::string_view text, char separator = ' ');

enum class Outcome : std::uint8_t { kUnknown, kRefused, kAnswered };

// An error that blames the command, such as WRONGTYPE, is an answer.
Outcome outcome_of(const Result<wire::RespValue>& reply);

class Application : public Workload {
public:
    using Workload::Workload;
    void check() final;

protected:
    static constexpr Duration kTimeout = std::chrono::seconds(6);

    virtual void check_at_end(bool /*all_healed*/) {}
    // Whether the model may be wrong, because a failover has admitted a loss.
    [[nodiscard]] virtual bool is_excused() const { return bed_.has_lost_writes(); }

    // A run has either listeners or queues. Both would cost too much, and listeners keep all groups
    // from falling asleep.
    [[nodiscard]] bool has_listeners() const { return bed_.rng.fork("listeners").below(2) == 0; }

    // A node that starts alone cannot tell downtime from a wall clock that is ahead, and counts new
    // lifetimes from that clock (decision 61). So a brief one might last until the end of the run.
    [[nodiscard]] bool is_a_wall_ahead() const;

    // Returns whether every client has had the answer to its last write, or has given up.
    [[nodiscard]] bool is_settled() const { return bed_.now() > bed_.quiet_from() + kTimeout; }
    Task<void> until_settled(World& world) const;

    // Connects to server number `server`, modulo their count. Returns whether the server accepted
    // the whole greeting. If it did not, the client is left disconnected.
    Task<bool> connect(RespClient& client, std::uint64_t server, std::vector<Words> greeting = {});
    Task<Replies> ask(RespClient& client, std::vector<Words> requests, Duration timeout = kTimeout);

    void violate(std::string_view what);
    void count(const std::string& what, std::uint64_t more = 1) { counts_[what] += more; }

private:
    void note(std::vector<std::string>& findings, std::string_view what) const;

    std::vector<std::string> violations_;
    Duration first_violation_at_ = Duration::max();
    std::vector<std::string> damage_;  // Unreadable values. Not even a lossy failover allows them.
    std::map<std::string, std::uint64_t> counts_;
};

Task<void> pause(World& world, Duration longest);

}  // namespace distkv::workloads
