distkv_module(storage LIBS xxhash)
