// Runs `distkv check kv` against a server that is known to be correct, and against no server.
#include "cli/bench/check_kv.h"

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include "cli/servers_test.h"
#include "cli/verb_test.h"

namespace distkv::cli {
namespace {

TEST(CheckKv, FindsNothingWrongWithRedis) {
    const auto server = PeerServer::redis();
    const Ran ran = run_line("check kv --for 3s --json" + server->at());
    EXPECT_EQ(ran.code, Exit::kFine) << ran.out << ran.err;
    const auto answer = boost::json::parse(ran.last_line()).as_object();
    EXPECT_GT(answer.at("acknowledged").as_int64(), 100);
    EXPECT_GT(answer.at("judged").as_int64(), 100);
    EXPECT_TRUE(answer.at("violations").as_array().empty()) << ran.out;
}

TEST(CheckKv, SaysWhenNobodyAnswers) {
    const Ran ran = run_line("check kv --for 1s --endpoints 127.0.0.1:" + free_port());
    EXPECT_EQ(ran.code, Exit::kRefused);
    EXPECT_TRUE(ran.err.contains("no node answered")) << ran.err;
}

}  // namespace
}  // namespace distkv::cli
