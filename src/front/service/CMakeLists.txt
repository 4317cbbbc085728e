distkv_module(service
  PUBLIC cluster.h consistency.h counters.h database.h feeds.h regions.h server.h service.h
    session.h)
