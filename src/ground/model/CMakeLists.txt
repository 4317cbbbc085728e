distkv_module(model)
