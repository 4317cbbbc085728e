distkv_module(write_buffer LIBS xxhash PUBLIC late_engine.h)
