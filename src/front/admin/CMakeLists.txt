# What nodes tell each other all the time, and what clients poll, stays optimised.
distkv_module(admin TEST_DEPS node sim memory_engine
  UNOPTIMISED api keyspaces routes secrets status
  OPTIMISED routes/health_checks.cc status/availability.cc status/region_report.cc
    status/region_watch.cc status/safety.cc status/own_facts.cc
  PUBLIC api/backups.h api/cluster.h api/conflicts.h api/failover.h api/keyspaces.h api/nodes.h
    api/operation.h api/orphans.h api/regions.h api/requests.h api/residency.h api/secrets.h
    api/transactions.h api/views.h calls.h http_call.h keyspaces/history_text.h
    keyspaces/less_protection.h keyspaces/new_keyspace.h
    routes/health_checks.h routes/routes.h secrets/trust.h status/backups_due.h
    status/cluster_status.h status/held_keys.h status/region_watch.h status/safety.h tls_facts.h)
