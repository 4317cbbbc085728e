distkv_module(service)
