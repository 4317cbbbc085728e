distkv_module(clock TEST_DEPS sim PUBLIC ceiling_file.h durable_clock.h)
