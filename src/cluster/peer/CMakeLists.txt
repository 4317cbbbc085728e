distkv_module(peer TEST_DEPS sim PUBLIC calls.h)
