distkv_module(raft_lab)
