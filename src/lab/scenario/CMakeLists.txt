distkv_module(scenario TEST_UNITS 2 TEST_SHARDS 8 TEST_DEPS backup
  PUBLIC cluster/run.h raft/run.h simulated_node.h)
