distkv_module(partition UNITS 3 TEST_DEPS sim memory_engine history wire
  PUBLIC partitions.h regions/following.h state/loss.h state/entry.h txn/messages.h
    active/cell_walk.h machine/sum.h machine/applied_keys.h state/spans.h)
