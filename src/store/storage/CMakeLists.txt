distkv_module(storage LIBS xxhash
  PUBLIC batch.h buffer_pool.h change_set.h checksum.h engine.h folded_rows.h inspect.h key_load.h
    packed_state.h part.h scan.h threshold.h trim.h version_key.h version_walk.h)
