#include "commands/request.h"

#include <gtest/gtest.h>

namespace distkv::commands {
namespace {

// No key is at hand.
struct ColdKeys : WholeKeys {
    ColdKeys()
        : WholeKeys([this](ByteView key) -> Result<const crdt::KeyState*> {
              missed.emplace(key);
              return fail(Errc::kRetry, "not in memory");
          }) {}
    [[nodiscard]] bool is_complete() const override { return missed.empty(); }

    std::set<Bytes> missed;
};

TEST(EvaluatedRequest, AsksForAllItsColdKeysInOneAttempt) {
    model::Request request;
    for (int n = 0; n < 1000; ++n) {
        request.ops.push_back({std::to_string(n), model::Get{}});
    }
    ColdKeys source;
    Workspace keys(source);
    model::Reply reply;
    EXPECT_TRUE(evaluate(keys, request, 1, reply));
    EXPECT_EQ(source.missed.size(), 1000U);
    EXPECT_TRUE(reply.answers.empty());
}

}  // namespace
}  // namespace distkv::commands
