distkv_module(service
  PUBLIC conflict_search.h
    audit_log.h cluster.h consistency.h counters.h database.h feeds.h logins.h regions.h
    sagas.h server.h service.h session.h snapshot.h users.h)
