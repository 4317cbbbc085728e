distkv_module(clock TEST_DEPS sim)
