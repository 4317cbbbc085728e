distkv_module(load TEST_DEPS sim)
