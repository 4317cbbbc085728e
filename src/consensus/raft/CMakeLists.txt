distkv_module(raft OPTIMISE_TESTS
  PUBLIC core.h effects.h entry.h membership.h message.h quorum_read.h)
