distkv_module(scenario TEST_SHARDS 8)
