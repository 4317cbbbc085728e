// How a pipeline keeps the order of its writes over several partitions (decision 72).
//
// A *stage* is a part of a pipeline that can go to its partitions at once. Either its writes are
// all in one partition, which keeps their order. Or they are a *run* of one command, each perhaps
// with its EXPIRE. A run keeps its order only within a slot, so that bulk loads stay fast. Reads do
// the same, and so never end a stage.
//
// Stages go in turn, and need no locks. The session stamps each above the one before. A pipeline
// with many stages is one transaction instead, which takes two round trips however long it is.
#pragma once

#include "model/key_name.h"
#include "model/op.h"

namespace distkv::coordinator {

// Where an operation goes.
struct OpTarget {
    GroupId home;  // 0 if the directory knows none. The request then says why.
    std::size_t op = 0;
    SlotId slot;
    bool writes = false;
};

// Whether it may use a partition besides that of its key. Such an operation is a stage by itself.
bool may_leave(const model::Op& op);

// Returns the index after the stage that begins at `from`. Each operation has its place, in order.
std::size_t end_of_stage(std::span<const model::Op> ops, std::span<const OpTarget> places,
                         std::size_t from);

}  // namespace distkv::coordinator
