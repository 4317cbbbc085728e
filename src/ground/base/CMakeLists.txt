distkv_module(base)
