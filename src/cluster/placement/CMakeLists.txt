distkv_module(placement)
