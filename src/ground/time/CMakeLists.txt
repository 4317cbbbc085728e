distkv_module(time)
