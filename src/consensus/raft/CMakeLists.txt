distkv_module(raft OPTIMISE_TESTS TEST_DEPS raft_lab
  PUBLIC core.h effects.h entry.h membership.h message.h quorum_read.h)
