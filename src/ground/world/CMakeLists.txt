distkv_module(world)
