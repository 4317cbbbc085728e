distkv_module(write_buffer LIBS xxhash)
