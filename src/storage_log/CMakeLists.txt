distkv_module(storage_log OPTIMISE_TESTS TEST_DEPS sim os)
