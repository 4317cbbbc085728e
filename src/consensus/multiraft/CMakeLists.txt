distkv_module(multiraft TEST_DEPS sim)
