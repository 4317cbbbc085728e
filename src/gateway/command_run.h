// Commands of one client that were sent one behind the other, without waiting for replies. They fly
// to their partitions together, so a pipeline costs one round of replication and not one for each
// command. Reads among them that need not wait are answered while the others are collected; their
// replies stand here until those before them are said.
//
// What a client can see of it: operations on one key, and on keys with the same {hash tag}, take
// effect in the order in which they were sent; others at once, in no order. Replies come in theirs.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "gateway/command.h"
#include "gateway/connection.h"
#include "gateway/service.h"

namespace distkv::gateway {

class CommandRun {
public:
    // Only commands of a single operation: others may answer for several keys, or none.
    static bool takes(const Plan& plan) { return plan.ops.size() == 1; }

    // Takes the plan's operation, which is to fly. Only while the run is not full.
    void add(Plan& plan);
    // Whether an operation is to fly that this one must not overtake.
    [[nodiscard]] bool holds_back(const model::Op& op) const;
    [[nodiscard]] bool holds_back(model::SlotId slot) const;
    // Where the reply to a command goes that was answered meanwhile.
    [[nodiscard]] base::Bytes& answered() { return answered_; }

    [[nodiscard]] bool is_empty() const { return ops_.empty(); }
    [[nodiscard]] bool is_full() const;
    [[nodiscard]] std::span<const model::Op> ops() const { return ops_; }

    // Has them done, and learns what came of each, as the client does.
    world::Task<void> carry_out(Service& service, model::Context context, Connection& client);

    // Writes the reply to the next command that flew. Returns the replies that come behind it; or
    // nullopt if all are said, and the run is empty.
    std::optional<base::ByteView> say_next(wire::RespWriter& out);

private:
    world::Task<void> fly(Service& service, model::Context context);

    // Of each operation.
    struct Waiting {
        model::SlotId slot;
        commands::SayAnswers say;
        std::size_t answered_from;  // The replies behind its own, in `answered_`.
    };

    std::vector<model::Op> ops_;
    std::vector<Waiting> waiting_;
    std::vector<base::Result<model::Done>> done_;
    base::Bytes answered_;
    bool has_wide_ = false;
    std::size_t said_ = 0;
    std::size_t bytes_ = 0;   // Of the operations.
    std::size_t values_ = 0;  // Operations that may answer with a whole value.
};

}  // namespace distkv::gateway
