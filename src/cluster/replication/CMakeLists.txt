distkv_module(replication LIBS zstd TEST_DEPS sim memory_engine PUBLIC packer.h replicator.h)
