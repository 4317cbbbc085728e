distkv_module(raft_lab UNOPTIMISED . PUBLIC script.h status.h)
