distkv_module(workloads)
