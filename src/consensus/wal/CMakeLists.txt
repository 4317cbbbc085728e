distkv_module(wal OPTIMISE_TESTS TEST_DEPS sim os)
