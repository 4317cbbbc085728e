distkv_module(replication LIBS zstd TEST_DEPS sim memory_engine coordinator
  PUBLIC packer.h replicator.h)
