#include "node/access/audit_file.h"

#include <gtest/gtest.h>

#include "sim/one_node.h"
#include "world/scope.h"

namespace distkv::node {
namespace {

using service::AuditEntry;

TEST(AuditFile, AFloodPushesOutOnlyTheEntriesOfItsOwnUser) {
    EXPECT_TRUE(sim::run_on_one_node([](World& world) -> Task<void> {
        service::AuditLog log(world);
        world::Scope writing(world.scheduler());
        writing.spawn("audit_file", write_audit_file(world, log));
        co_await world.sleep_for(1s);
        log.note({AuditEntry::kAct, "ann", "host:1", "flushall", "before"});
        const std::string junk(1000, '\1');
        for (int round = 0; round < 20; ++round) {
            co_await world.sleep_for(1s);
            for (int i = 0; i < 300; ++i) {
                log.note({AuditEntry::kAct, "../eve", "host:2", "script|flush", junk});
                log.note({AuditEntry::kRefusal, "../eve", "host:2", "key", std::to_string(i)});
            }
        }
        log.note({AuditEntry::kAct, "ann", "host:1", "flushall", "meanwhile"});
        log.note({AuditEntry::kRefusal, "ann", "host:1", "key", "refused"});
        co_await world.sleep_for(2s);
        log.note({AuditEntry::kAct, "../eve", "host:2", "flushall", "afterwards"});
        co_await world.sleep_for(2s);

        EXPECT_EQ(std::ranges::count(log.latest(AuditEntry::kAct), "ann", &AuditEntry::user), 2);
        const auto shared = co_await world.disk().read_all("audit.log", 32 << 20);
        for (const char* object : {"before", "meanwhile", "refused"}) {
            EXPECT_TRUE(shared.value_or("").contains(object)) << object;
        }
        const auto own = co_await world.disk().read_all("audit-act-%2e%2e%2feve.log", 32 << 20);
        EXPECT_TRUE(own.value_or("").contains("afterwards"));
    }));
}

}  // namespace
}  // namespace distkv::node
