distkv_module(scenario TEST_UNITS 2 TEST_SHARDS 8 PUBLIC cluster/run.h raft/run.h simulated_node.h)
