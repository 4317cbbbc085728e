distkv_module(resp TEST_SHARDS 2 TEST_DEPS memory_cluster sim os
  PUBLIC command_table.h rights.h server.h session.h)
