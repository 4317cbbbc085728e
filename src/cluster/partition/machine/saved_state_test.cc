#include "partition/machine/saved_state.h"

#include <gtest/gtest.h>

#include "partition/machine/pieces_test.h"

namespace distkv::partition {
namespace {

using test::Pieces;

// Reads all rows from these pieces. `outcome` gets the error that ends the reading, if any.
Task<void> read_all(Pieces& pieces, std::vector<Bytes>& rows, Result<void>& outcome) {
    PieceReader in(pieces);
    for (;;) {
        auto row = co_await in.next();
        if (!row) {
            outcome = std::unexpected(row.error());
            co_return;
        }
        if (!*row) {
            co_return;
        }
        rows.push_back(**row);
    }
}

TEST(SavedState, ComesTogetherAgainFromPiecesOfEverySize) {
    const std::vector<Bytes> written = {
        "", "a", Bytes(127, 'b'), Bytes(128, 'c'), "", Bytes(300, 'd')};
    test::on_one_node([&](World&) -> Task<void> {
        Bytes whole;
        {
            Pieces pieces;
            PieceWriter out(pieces);
            for (const Bytes& row : written) {
                EXPECT_TRUE((co_await out.add(row)).has_value());
            }
            EXPECT_EQ(pieces.pieces.size(), 0U) << "it is not worth a piece yet";
            EXPECT_TRUE((co_await out.finish()).has_value());
            EXPECT_EQ(pieces.pieces.size(), 1U);
            whole = pieces.whole();
        }
        for (std::size_t size = 1; size <= whole.size(); ++size) {
            Pieces pieces;
            pieces.cut(whole, size);
            std::vector<Bytes> rows;
            Result<void> outcome;
            co_await read_all(pieces, rows, outcome);
            EXPECT_TRUE(outcome.has_value()) << size;
            EXPECT_EQ(rows, written) << size;
        }
    });
}

TEST(SavedState, PassesPiecesOnAsTheyFill) {
    test::on_one_node([&](World&) -> Task<void> {
        Pieces pieces;
        PieceWriter out(pieces);
        for (int i = 0; i < 3; ++i) {
            EXPECT_TRUE((co_await out.add(Bytes(std::size_t{100} << 10, 'x'))).has_value());
        }
        EXPECT_EQ(pieces.pieces.size(), 3U);
        EXPECT_TRUE((co_await out.finish()).has_value());
        EXPECT_EQ(pieces.pieces.size(), 3U) << "no piece is empty: that would be the end";
    });
}

TEST(SavedState, AnEndInTheMiddleIsCorrupt) {
    base::Encoder out;
    out.bytes("abc");
    out.bytes(Bytes(200, 'x'));
    const Bytes whole(out.view());
    test::on_one_node([&](World&) -> Task<void> {
        for (std::size_t size = 0; size < whole.size(); ++size) {
            Pieces pieces;
            pieces.cut(whole.substr(0, size), 7);
            std::vector<Bytes> rows;
            Result<void> outcome;
            co_await read_all(pieces, rows, outcome);
            const bool between = size == 0 || size == 4;
            EXPECT_EQ(outcome.has_value(), between) << size;
            if (!outcome) {
                EXPECT_EQ(to_string(outcome.error()),
                          "corrupt: a snapshot ends in the middle of a row");
            }
            EXPECT_EQ(rows.size(), size < 4 ? 0U : 1U);
        }
    });
}

TEST(SavedState, ALengthBeyondTheLimitIsNotWaitedForForever) {
    test::on_one_node([&](World&) -> Task<void> {
        Pieces pieces;
        base::Encoder out;
        out.varint(base::limits::kFrameBytesMax + 1);
        pieces.pieces.emplace_back(out.view());
        pieces.endless = true;
        std::vector<Bytes> rows;
        Result<void> outcome;
        co_await read_all(pieces, rows, outcome);
        EXPECT_FALSE(outcome.has_value());
        if (!outcome) {
            EXPECT_EQ(outcome.error().code, Errc::kCorrupt);
            EXPECT_TRUE(outcome.error().detail.contains("at most")) << outcome.error().detail;
        }
        EXPECT_LT(pieces.bytes_read, 2 * base::limits::kFrameBytesMax);
    });
}

}  // namespace
}  // namespace distkv::partition
