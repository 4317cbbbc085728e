distkv_module(write_buffer LIBS xxhash PUBLIC buffered_engine.h)
