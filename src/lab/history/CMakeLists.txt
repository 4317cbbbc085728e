distkv_module(history)
