distkv_module(txn PUBLIC driver.h snapshot.h)
