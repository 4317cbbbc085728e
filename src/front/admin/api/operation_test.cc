#include "admin/api/operation.h"

#include <gtest/gtest.h>

#include "admin/api/failover.h"
#include "admin/api/orphans.h"

namespace distkv::admin {
namespace {

TEST(Operation, AFieldTravelsInThePathTheQueryOrTheBody) {
    const HttpQuestion run = question_for(kRunFailover, {"a/b", "shop", true}, "host:1");
    EXPECT_EQ(run.target, "/v1/regions/a%2Fb/failover?keyspace=shop&forced=true");
    EXPECT_EQ(run.body, "");
    EXPECT_EQ(question_for(kAddRegion, {.name = "fra"}, "host:1").body, R"({"name":"fra"})");
}

TEST(Operation, AMissingOrMistypedMemberIsAnError) {
    const auto error = [](std::string body) {
        const auto lag = answer_in(kReplicationLag, {.status = 200, .body = std::move(body)});
        return lag ? "" : lag.error().detail;
    };
    EXPECT_EQ(error(R"({"keyspaces":[],"from_a_newer_node":1})"), "");
    EXPECT_EQ(error("{}"), "unexpected answer to GET /v1/lag: keyspaces: is required");
    EXPECT_TRUE(error(R"({"keyspaces":null})").ends_with("keyspaces: must be a list"));
    EXPECT_TRUE(error(R"({"keyspaces":[{"keyspace":7}]})").ends_with("keyspace: must be a string"));
}

TEST(Operation, NullAndMissingStayApart) {
    for (const char* const text :
         {R"({"rpo_ms":null,"rpo_writes":2})",
          R"({"rpo_ms":1,"rpo_writes":2,"rpo_cut_off_ms":3,"rpo_cut_off_writes":null})"}) {
        EXPECT_EQ(to_json(from_json<RpoInfo>(text).value()).line(), text);
    }
    EXPECT_FALSE(from_json<RpoInfo>(R"({"rpo_ms":1,"rpo_writes":2,"rpo_cut_off_ms":3})"));
    EXPECT_EQ(schema_of<RpoInfo>().find("required")->line(), R"(["rpo_ms","rpo_writes"])");
    OrphanInfo increment;
    increment.by.emplace();
    EXPECT_TRUE(from_json<OrphanInfo>(to_json(increment).line()).value().by == increment.by);
}

}  // namespace
}  // namespace distkv::admin
