distkv_module(service TEST_DEPS sim memory_cluster
  PUBLIC audit_log.h cluster.h conflict_search.h consistency.h copies.h counters.h
    event_watch.h feed.h logins.h sagas.h server.h service.h users.h views.h)
