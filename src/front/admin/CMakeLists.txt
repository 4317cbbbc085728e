distkv_module(admin TEST_DEPS node sim memory_engine)
