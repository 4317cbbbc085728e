distkv_module(coordinator TEST_DEPS sim memory_engine PUBLIC coordinator.h)
