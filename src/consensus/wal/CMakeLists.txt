distkv_module(wal OPTIMISE_TESTS TEST_DEPS sim os PUBLIC log.h record.h segments.h)
