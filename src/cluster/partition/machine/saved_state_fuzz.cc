// Reads arbitrary bytes as a saved partition. However they are split into pieces, they give the
// same rows or are refused.
#include "partition/machine/saved_state.h"

#include "world/scheduler.h"
#include "world/scope.h"

namespace {

using namespace distkv;

class Cut : public multiraft::Source {
public:
    Cut(ByteView bytes, std::size_t piece_bytes) : left_(bytes), piece_bytes_(piece_bytes) {}

    Task<Result<Bytes>> read(std::size_t bytes_max) override {
        const std::size_t size = std::min({left_.size(), piece_bytes_, bytes_max});
        Bytes piece(left_.substr(0, size));
        left_.remove_prefix(size);
        co_return piece;
    }

private:
    ByteView left_;
    std::size_t piece_bytes_;
};

class Whole : public multiraft::Sink {
public:
    Task<Result<void>> write(Bytes piece) override {
        bytes += piece;
        co_return Result<void>();
    }
    Bytes bytes;
};

struct Read {
    std::vector<Bytes> rows;
    bool refused = false;
    bool operator==(const Read&) const = default;
};

Task<void> read(Cut& source, Read& came) {
    partition::PieceReader in(source);
    for (;;) {
        auto row = co_await in.next();
        came.refused = !row.has_value();
        if (!row || !*row) {
            co_return;
        }
        came.rows.push_back(**row);
    }
}

Task<void> write(const std::vector<Bytes>& rows, Whole& whole) {
    partition::PieceWriter out(whole);
    for (const Bytes& row : rows) {
        CHECK((co_await out.add(row)).has_value());
    }
    CHECK((co_await out.finish()).has_value());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    if (size == 0) {
        return 0;
    }
    const ByteView bytes(reinterpret_cast<const char*>(data + 1), size - 1);
    Read at_once;
    Read in_pieces;
    world::Scheduler scheduler;
    Cut one(bytes, bytes.size());
    Cut many(bytes, 1 + std::size_t{data[0]});
    world::Scope scope(scheduler);
    scope.spawn("at once", read(one, at_once));
    scope.spawn("in pieces", read(many, in_pieces));
    while (scheduler.run_one()) {
    }
    CHECK(scope.size() == 0);
    CHECK(at_once == in_pieces);
    Whole whole;
    scope.spawn("write", write(at_once.rows, whole));
    while (scheduler.run_one()) {
    }
    CHECK(bytes.starts_with(whole.bytes));
    CHECK(at_once.refused == (whole.bytes.size() < bytes.size()));
    return 0;
}
