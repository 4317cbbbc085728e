// Pipelined commands of one client. They go to their partitions together, so a pipeline costs one
// round of replication and not one per command. The GETs from memory among them are answered
// while the others are collected; their replies are held here until all earlier replies are
// written.
//
// What a client sees: its writes and messages take effect in the order in which they were sent.
// Reads, and a run of one write command, keep their order only within a {hash tag}. The coordinator
// sees to that (coordinator/execute_each.cc). Replies always keep their order. So does everything
// at the levels prefix and causal, where a write to another slot begins a new pipeline.
//
// A pipeline may take several *rounds* (model::Done::is_left). Reads that need not wait for its
// writes go first, each stage has a round, and a partition ends a request when it has done enough.
// The replies so far are written after each round. So a pipeline of large values holds about one of
// them for each partition, and not all.
#pragma once

#include "resp/command.h"
#include "resp/connection.h"
#include "resp/service.h"

namespace distkv::resp {

class Pipeline {
public:
    // Whether the plan can join a pipeline, which pairs each command with exactly one operation.
    static bool takes(const Plan& plan) { return plan.ops.size() == 1; }

    // Moves the plan's operation into the pipeline. The pipeline must not be full.
    void add(Plan& plan, const Command& command, Statistics::Calls& calls);
    // Whether the pipeline has an operation that a GET in this slot must not overtake.
    [[nodiscard]] bool holds_back(SlotId slot) const;
    // For the levels prefix and causal: whether the pipeline would still be a single request, or
    // the reads of a single snapshot, with this operation added.
    [[nodiscard]] bool keeps_order_with(const model::Op& op) const;
    // The buffer for the replies to commands that were answered meanwhile.
    [[nodiscard]] Bytes& answered() { return answered_; }

    [[nodiscard]] bool is_empty() const { return ops_.empty(); }
    [[nodiscard]] bool is_full() const;
    [[nodiscard]] bool needs_round() const;
    [[nodiscard]] std::span<const model::Op> ops() const { return ops_; }

    [[nodiscard]] std::size_t bytes() const { return bytes_; }

    // Runs a round, and adds each result to the client's session. Without a context, the
    // operations of that round fail.
    Task<void> run(RespService& service, Result<model::Context> context, Connection& client);

    // Writes the reply to the next command of the pipeline. Returns nullopt if that needs another
    // round, or if all are written. The pipeline is then empty.
    struct Said {
        const Command& command;
        ByteView behind;  // The held replies that follow it.
    };
    std::optional<Said> say_next(wire::RespWriter& out);

private:
    // One per operation.
    struct Waiting {
        SlotId slot;
        commands::SayAnswers say;
        const Command* command;
        Statistics::Calls* calls;   // Of its command.
        std::size_t answered_from;  // Where the replies after its own begin in `answered_`.
        // Its request was refused as a whole, perhaps for another operation.
        bool runs_alone = false;
    };

    [[nodiscard]] bool has_written() const;
    [[nodiscard]] std::vector<std::size_t> next_round() const;
    void give_up_after(std::size_t failed);

    std::vector<model::Op> ops_;
    std::vector<Waiting> waiting_;
    std::vector<Result<model::Done>> done_;  // One per operation, from the first round on.
    Bytes answered_;
    bool has_wide_ = false;
    bool goes_in_stages_ = false;  // It has been refused as one transaction.
    std::size_t said_ = 0;
    std::size_t bytes_ = 0;  // The size of the operations.
};

}  // namespace distkv::resp
