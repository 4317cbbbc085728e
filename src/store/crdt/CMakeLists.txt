distkv_module(crdt OPTIMISE_TESTS
  PUBLIC cell.h counted.h elements.h expiry.h field.h header.h key_state.h liveness.h merge.h
    position.h summary.h void_cell.h writer.h types/hyperloglog.h types/sketch.h types/string.h
    types/bounded_counter.h types/flag.h types/sibling_values.h types/siblings.h)
