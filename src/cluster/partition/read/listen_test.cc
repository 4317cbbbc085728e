// A listener gets the events after its stamp, or is told that some are missing.
#include "partition/leader_test.h"

namespace distkv::partition {
namespace {

using namespace test;

// Writes the key, and returns what a listener at stamp `after` hears.
Task<std::string> heard_of(Leader& leader, std::string key, Hlc& after) {
    co_await serve_op(leader, op_of("SADD " + key + " member"));
    const auto page = co_await leader.partitions.reads.listen(
        kGroup, {.keyspace = {1}, .policy_version = 1, .slot = {}, .after = after});
    std::string heard = page.value().has_gap ? "gap" : "";
    for (const model::Event& event : page->events) {
        heard += event.name;
    }
    after = page->until;
    co_return heard;
}

// The listener comes from another leader, so this replica has not kept the first change for it.
std::string heard_at_a_new_leader() {
    std::string heard;
    on_a_leader([&](Leader& leader) -> Task<void> {
        Hlc after = (co_await serve_op(leader, op_of("SET a 1"))).at;
        heard = co_await heard_of(leader, "b", after);
        heard += "," + co_await heard_of(leader, "c", after);
    });
    return heard;
}

TEST(Listen, TellsThatEventsAreMissing) {
    EXPECT_EQ(heard_at_a_new_leader(), "gap,c");
}

#if DISTKV_MUTANTS
TEST(ListenMutants, MissingEventsAreHidden) {
    const base::PlantedBug bug("listener_is_not_told_of_gaps");
    EXPECT_EQ(heard_at_a_new_leader(), ",c");
}
#endif

}  // namespace
}  // namespace distkv::partition
