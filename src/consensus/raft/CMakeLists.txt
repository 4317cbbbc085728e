distkv_module(raft OPTIMISE_TESTS)
