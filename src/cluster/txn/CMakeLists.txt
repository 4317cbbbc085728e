distkv_module(txn TEST_DEPS sim memory_engine PUBLIC driver.h snapshot.h)
