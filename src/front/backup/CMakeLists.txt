distkv_module(backup LIBS ${SODIUM_STATIC} zstd
  PUBLIC archive.h events.h manifest.h place.h restore.h run.h seal.h teller.h upkeep.h)
