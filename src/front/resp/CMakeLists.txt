distkv_module(resp TEST_DEPS memory_cluster sim os PUBLIC server.h)
