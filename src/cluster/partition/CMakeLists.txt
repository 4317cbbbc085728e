distkv_module(partition TEST_DEPS sim memory_engine history wire
  PUBLIC partitions.h regions/following.h regions/loss.h state/entry.h upkeep/sum.h)
