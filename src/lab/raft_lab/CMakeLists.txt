distkv_module(raft_lab UNOPTIMISED . PUBLIC status.h script.h status.h)
