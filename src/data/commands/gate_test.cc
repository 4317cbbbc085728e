#include "commands/gate.h"

#include <gtest/gtest.h>

namespace distkv::commands {
namespace {

TEST(Gate, AdmitsByCaller) {
    const std::tuple<Caller, std::vector<ByteView>, ByteView> kTable[] = {
        {Caller::kClient, {"GeT", "a"}, "get"},
        {Caller::kClient, {"XINFO", "Groups", "s"}, "xinfo|groups"},
        {Caller::kClient, {"xinfo|groups", "x", "s"}, "ERR unknown command"},
        {Caller::kClient, {"XINFO", "nothing"}, "ERR unknown subcommand 'nothing'. Try XINFO"},
        {Caller::kClient, {"GET"}, "ERR wrong number of arguments for 'get'"},
        {Caller::kSubscriber, {"PING"}, "ping"},
        {Caller::kSubscriber, {"GET", "a"}, "ERR Can't execute 'get'"},
        {Caller::kScript, {"SET", "a", "1"}, "set"},
        {Caller::kScript, {"EVAL", "sha", "0", "code"}, "ERR This Redis command is not allowed"},
        {Caller::kReadOnlyScript, {"SET", "a", "1"}, "ERR Write commands are not allowed"},
    };
    for (const auto& [caller, words, expected] : kTable) {
        const auto row = admit(table(), words, caller);
        const ByteView got = row ? (*row)->name : ByteView(row.error().detail);
        EXPECT_TRUE(got.starts_with(expected)) << got;
    }
}

}  // namespace
}  // namespace distkv::commands
