distkv_module(coordinator TEST_DEPS sim memory_engine
  PUBLIC backoff.h border.h coordinator.h heat.h)
