distkv_module(node LIBS tomlplusplus::tomlplusplus TEST_DEPS sim memory_engine)
