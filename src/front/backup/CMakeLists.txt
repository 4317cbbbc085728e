distkv_module(backup LIBS ${SODIUM_STATIC} zstd
  PUBLIC archive.h events.h manifest.h object_store.h restore.h run.h seal.h upkeep.h)
