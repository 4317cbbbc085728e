distkv_module(service TEST_DEPS sim memory_cluster
  PUBLIC conflict_search.h
    audit_log.h cluster.h consistency.h counters.h database.h event_watch.h feed.h logins.h copies.h
    last_backup.h recording.h regions.h sagas.h server.h service.h session.h snapshot.h unchecked_bytes.h users.h views.h)
