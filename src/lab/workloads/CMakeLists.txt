distkv_module(workloads
  PUBLIC cluster_run.h workload.h support/checksums.h support/kv_history.h support/kv_users.h
    support/resp_client.h)
