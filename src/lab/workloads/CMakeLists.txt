distkv_module(workloads UNITS 2
  PUBLIC cluster_run.h workload.h support/checksums.h support/kv_history.h support/kv_users.h
    support/own_replica.h support/resp_client.h)
