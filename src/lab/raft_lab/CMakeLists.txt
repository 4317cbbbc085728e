distkv_module(raft_lab PUBLIC script.h)
