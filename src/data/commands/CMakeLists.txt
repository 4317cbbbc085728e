distkv_module(commands)
