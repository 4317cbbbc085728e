distkv_module(storage_late LIBS xxhash)
