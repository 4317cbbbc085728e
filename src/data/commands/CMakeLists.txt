distkv_module(commands UNITS 2 LIBS xxhash
  PUBLIC blocking.h evaluate.h gate.h labels.h permit.h plan.h scan.h scripts.h source.h
    request.h replies.h table.h words.h workspace.h coordination/guard.h
    coordination/sagas.h coordination/sequences.h
    active/branch.h active/cells.h active/conflicts.h active/counters.h active/merge.h
    active/siblings.h
    copies/fill.h copies/pieces.h copies/stream_parts.h copies/view_part.h
    streams/archive.h streams/events.h)
