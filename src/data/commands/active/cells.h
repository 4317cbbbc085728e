// The writes that the cells of a key still show, for a trace of an active keyspace.
#pragma once

#include "commands/table.h"
#include "model/version_vector.h"

namespace distkv::commands {

inline constexpr std::uint64_t kTracedElementsMax = 1000;

struct TracedCell {
    model::Dot dot;
    model::VersionVector seen;  // The writes that it has replaced.
    Bytes event;                // Like "set".
    Bytes element;              // These two may be cut short.
    Bytes value;
};
struct TracedCells {
    std::vector<TracedCell> all;
    bool lacks_elements = false;
};

model::Op read_cells(ByteView key);
Result<TracedCells> cells_in(const model::OpReply& reply);

}  // namespace distkv::commands
