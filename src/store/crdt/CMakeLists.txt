distkv_module(crdt OPTIMISE_TESTS
  PUBLIC cell.h elements.h field.h header.h key_state.h liveness.h merge.h
    position.h writer.h types/hyperloglog.h types/string.h
    types/bounded_counter.h types/siblings.h)
