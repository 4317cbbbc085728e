distkv_module(directory)
