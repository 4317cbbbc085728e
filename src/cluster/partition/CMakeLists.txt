distkv_module(partition UNITS 3 TEST_DEPS sim memory_engine history wire
  PUBLIC try_result.h partitions.h regions/following.h regions/loss.h state/entry.h txn/messages.h
    active/cell_walk.h read/own_journal.h upkeep/sum.h write/gone_keys.h write/ticks.h)
