// Helpers for tests that save and load a whole partition: pieces in memory, and a node to run on.
#pragma once

#include <gtest/gtest.h>

#include "multiraft/machine.h"
#include "sim/one_node.h"

namespace distkv::partition::test {

// Stores the pieces that are written, and returns them when read.
class Pieces : public multiraft::Sink, public multiraft::Source {
public:
    Task<Result<void>> write(Bytes piece) override {
        pieces.push_back(std::move(piece));
        co_return Result<void>();
    }

    Task<Result<Bytes>> read(std::size_t bytes_max) override {
        if (breaks_off_after && bytes_read >= *breaks_off_after) {
            co_return fail(Errc::kRetry, "the source has gone");
        }
        if (pieces.empty() && endless) {
            pieces.emplace_back(bytes_max, 'x');
        }
        Bytes piece;
        if (!pieces.empty()) {
            piece = pieces.front().substr(0, bytes_max);
            pieces.front().erase(0, bytes_max);
            if (pieces.front().empty()) {
                pieces.pop_front();
            }
        }
        bytes_read += piece.size();
        co_return piece;
    }

    [[nodiscard]] Bytes whole() const {
        Bytes all;
        for (const Bytes& piece : pieces) {
            all += piece;
        }
        return all;
    }

    void cut(const Bytes& bytes, std::size_t size) {
        pieces.clear();
        for (std::size_t from = 0; from < bytes.size(); from += size) {
            pieces.push_back(bytes.substr(from, size));
        }
    }

    std::deque<Bytes> pieces;
    bool endless = false;
    std::optional<std::size_t> breaks_off_after;  // In bytes.
    std::size_t bytes_read = 0;
};

inline void on_one_node(const sim::Program& program) {
    EXPECT_TRUE(sim::run_on_one_node(program));
}

}  // namespace distkv::partition::test
