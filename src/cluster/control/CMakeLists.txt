distkv_module(control TEST_DEPS sim memory_engine)
