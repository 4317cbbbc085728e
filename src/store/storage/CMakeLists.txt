distkv_module(storage LIBS xxhash
  PUBLIC buffer_pool.h change_set.h checksum.h engine.h inspect.h
    packed_state.h scan.h trim.h version_key.h key_load.h)
