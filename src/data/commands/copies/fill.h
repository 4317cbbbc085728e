// A *fill* writes a numbered sequence of commands into a keyspace, each exactly once. Restores and
// imports are fills (docs/decisions/0044-copies.md).
//
// Each partition has a *cursor* in a hidden key: the run that fills it, and the position that it
// has reached. One request both runs the steps above the cursor and moves it. So a batch may be
// sent again, and one that arrives late does nothing. Steps run with the clock at zero, so that no
// key expires between two steps that build on each other.
#pragma once

#include "model/op.h"

namespace distkv::commands {

struct FillCursor {
    std::uint64_t run = 0;  // The restore or import chooses it. 0: no fill has begun.
    std::uint64_t position = 0;

    bool operator==(const FillCursor&) const = default;
};

struct Fill {
    // A command of table.h that writes the keys it names, or write_piece() of pieces.h. It must
    // mean the same at any time: PEXPIREAT, not EXPIRE.
    struct Step {
        std::uint64_t position = 0;
        std::vector<Bytes> words;
    };
    std::uint64_t run = 0;
    // These are all steps above `from` and up to `until`. Invariant: their positions ascend.
    std::uint64_t from = 0;
    std::uint64_t until = 0;
    std::vector<Step> steps = {};
};

void fields(auto& f, base::Like<Fill> auto& fill) {
    f.version(1);
    f(fill.run, fill.from, fill.until);
    std::uint64_t last = fill.from;
    f.list(fill.steps, base::limits::kRespArgumentsMax, "step", [&last](auto& f, auto& step) {
        f(step.position);
        f.list(step.words, base::limits::kRespArgumentsMax, "word",
               base::BytesUpTo{base::limits::kRequestBytesMax});
        f.check(std::exchange(last, step.position) < step.position, "positions must ascend");
    });
    f.check(fill.run != 0 && last <= fill.until, "a fill has a run, and ends after its steps");
}

// Returns the keys of a step, or kInvalid if a fill cannot run it.
Result<std::vector<ByteView>> keys_of(const Fill::Step& step);

// `name` is any key of the partition, and names its cursor. The reply is an error, or means OK.
Result<model::Op> fill_partition(ByteView name, const Fill& fill);
bool is_fill(const model::Op& op);  // The batch of a view counts too.

model::Op read_fill_cursor(ByteView name);
Result<FillCursor> fill_cursor_in(const model::OpReply& reply);

}  // namespace distkv::commands
