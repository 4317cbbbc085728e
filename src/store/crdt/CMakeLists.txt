distkv_module(crdt OPTIMISE_TESTS LIBS xxhash)
